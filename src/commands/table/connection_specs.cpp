#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr uint32_t kPlain = kNoscript | kAnytime;
constexpr uint32_t kBeforeAuth = kNoscript | kAnytime | kFast | kNoAuth | kAllowBusy;

constexpr CommandSpec kClientSubcommands[] = {
    Command("caching", 3, kPlain)
        .Is(Role::kClientCaching)
        .Syntax("(mode=YES|NO)")
        .Docs("connection", "6.0.0", "O(1)", "Says whether the next command's keys are tracked"),
    Command("capa", -3, kPlain | kAllowBusy)
        .Syntax("capability...")
        .Docs("connection", "8.0.0", "O(1)", "Records what the client's library can handle"),
    Command("getname", 2, kPlain).Docs("connection", "2.6.9", "O(1)", "The name of this connection"),
    Command("getredir", 2, kPlain)
        .Docs("connection", "6.0.0", "O(1)", "The client that gets this one's invalidations"),
    Command::Help().Docs("connection", "5.0.0", "O(1)", "Lists the subcommands of CLIENT"),
    Command("id", 2, kPlain).Docs("connection", "5.0.0", "O(1)", "This connection's id"),
    Command("info", 2, kPlain)
        .Tips(kNondeterministic)
        .Docs("connection", "6.2.0", "O(1)", "What the node knows of this connection"),
    Command("kill", -3, kOperator)
        .Is(Role::kClientKill)
        .Syntax("(filter=ip:port|(new-format=[ID client-id:i]|[TYPE "
                "(normal_master_slave_pubsub=NORMAL|MASTER|SLAVE|REPLICA|PUBSUB)]|[USER username]|[ADDR "
                "ip:port]|[LADDR ip:port]|[SKIPME yes/no])...)")
        .Docs("connection", "2.4.0", "O(N) with N connections", "Closes connections that match a filter"),
    Command("list", -2, kOperator)
        .Syntax("[TYPE (normal_master_replica_pubsub=NORMAL|MASTER|REPLICA|PUBSUB)] [ID (id=client-id:i...)]")
        .Tips(kNondeterministic)
        .Docs("connection", "2.4.0", "O(N) with N connections", "Lists the connections of this node"),
    Command("no-evict", 3, kOperator)
        .Syntax("(enabled=ON|OFF)")
        .Docs("connection", "7.0.0", "O(1)", "Exempts this connection from client eviction"),
    Command("no-touch", 3, kPlain)
        .Syntax("(enabled=ON|OFF)")
        .Docs("connection", "7.2.0", "O(1)",
              "Lets this connection read without counting as a use of the key"),
    Command("pause", -3, kOperator)
        .Syntax("timeout:i [mode=WRITE|ALL]")
        .Docs("connection", "2.9.50", "O(1)", "Holds commands back for some time"),
    Command("quorum", -2, kPlain)
        .Syntax("[R read-quorum:i] [W write-quorum:i]")
        .Docs("connection", "7.0.0", "O(1)", "Sets or shows R and W of this connection"),
    Command("reply", 3, kPlain)
        .Syntax("(on_off_skip=ON|OFF|SKIP)")
        .Docs("connection", "3.2.0", "O(1)", "Switches replies on this connection on or off"),
    Command("setinfo", 4, kPlain)
        .Syntax("(attr=LIB-NAME libname|LIB-VER libver)")
        .Tips(kToAllNodes)
        .Docs("connection", "7.2.0", "O(1)", "Records the name or version of the client's library"),
    Command("setname", 3, kPlain)
        .Syntax("connection-name")
        .Tips(kToAllNodes)
        .Docs("connection", "2.6.9", "O(1)", "Names this connection"),
    Command("tracking", -3, kPlain)
        .Handling(kNeedsBus)
        .Syntax(
            "(status=ON|OFF) [REDIRECT client-id:i] [PREFIX prefix....] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]")
        .Docs("connection", "6.0.0", "O(1)", "Turns invalidations for a client-side cache on or off"),
    Command("trackinginfo", 2, kPlain)
        .Docs("connection", "6.2.0", "O(1)", "The tracking options of this connection"),
    Command("unblock", -3, kOperator)
        .Syntax("client-id:i [timeout_error=TIMEOUT|ERROR]")
        .Docs("connection", "5.0.0", "O(1)", "Interrupts another client's blocking command"),
    Command("unpause", 2, kOperator)
        .Docs("connection", "6.2.0", "O(N) with N connections that wait", "Ends CLIENT PAUSE"),
};

}  // namespace

std::span<const CommandSpec> ConnectionCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("auth", -2, kBeforeAuth)
          .Syntax("[username] password")
          .Docs("connection", "1.0.0", "O(1)", "Authenticates this connection"),
      Container("client", "connection", "2.4.0", "Commands about connections", kClientSubcommands)
          .Handling(kKeepsCachingChoice),
      Command("echo", 2, kAnytime | kFast)
          .Syntax("message")
          .Docs("connection", "1.0.0", "O(1)", "Sends the message back"),
      Command("hello", -1, kBeforeAuth)
          .Is(Role::kHello)
          .Syntax("[arguments=protover:i [AUTH (username_password=username password)] [SETNAME clientname]]")
          .Docs("connection", "6.0.0", "O(1)",
                "Chooses the protocol, and may authenticate and name the connection"),
      Command("ping", -1, kFast)
          .Handling(kAllowedForSubscribers)
          .Syntax("[message]")
          .Tips(kToAllShards)
          .Docs("connection", "1.0.0", "O(1)", "Checks that the node responds"),
      Command("quit", -1, kBeforeAuth)
          .Handling(kNeverQueued | kAllowedForSubscribers)
          .Docs("connection", "1.0.0", "O(1)", "Closes this connection"),
      Command("reset", 1, kBeforeAuth)
          .Handling(kNeverQueued | kAllowedForSubscribers | kMonitoredAtItsEnd)
          .Docs("connection", "6.2.0", "O(1)", "Restores this connection's initial state"),
      Command("select", 2, kAnytime | kFast)
          .Is(Role::kSelect)
          .Syntax("index:i")
          .Docs("connection", "1.0.0", "O(1)", "Chooses the database of this connection"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
