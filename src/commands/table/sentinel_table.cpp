#include "orrery/commands/sentinel_table.h"

#include <initializer_list>

#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr Command SentinelSubcommand(std::string_view name, std::string_view argument,
                                     std::string_view summary) {
  return Command(name, argument.empty() ? 2 : 3, kAdmin)
      .Syntax(argument)
      .Docs("sentinel", "2.8.4", "O(N) with N nodes", summary);
}

constexpr CommandSpec kSentinelSubcommands[] = {
    SentinelSubcommand("ckquorum", "master-name", "Whether this node reaches enough others to name a master"),
    SentinelSubcommand("failover", "master-name", "Gives the clients of this name other masters")
        .Handling(kPlansFromCatalog),
    SentinelSubcommand("get-master-addr-by-name", "master-name", "The host and port of your master"),
    SentinelSubcommand("get-primary-addr-by-name", "master-name", "The same as GET-MASTER-ADDR-BY-NAME"),
    Command::Help().Docs("sentinel", "6.2.0", "O(1)", "Lists the subcommands of SENTINEL"),
    SentinelSubcommand("master", "master-name", "Describes your master"),
    SentinelSubcommand("masters", "", "Describes your master for each name"),
    SentinelSubcommand("myid", "", "This node's id"),
    SentinelSubcommand("primaries", "", "The same as MASTERS"),
    SentinelSubcommand("primary", "master-name", "The same as MASTER"),
    SentinelSubcommand("replicas", "master-name", "An empty list, because every node is a master"),
    SentinelSubcommand("reset", "pattern:p", "Counts the names that match, and changes nothing"),
    SentinelSubcommand("sentinels", "master-name", "Describes the other Sentinels"),
    SentinelSubcommand("slaves", "master-name", "The same as REPLICAS"),
};

std::vector<CommandSpec> CopiesOf(std::initializer_list<std::string_view> full_names) {
  std::vector<CommandSpec> specs;
  const CommandSpec* parent = nullptr;
  for (const std::string_view name : full_names)
    specs.push_back(*CommandTable::Get().FindFull(name, &parent));
  return specs;
}

}  // namespace

const CommandTable& SentinelTable() {
  static const std::vector<CommandSpec> shared =
      CopiesOf({"auth", "hello", "info", "ping", "psubscribe", "punsubscribe", "quit", "role", "subscribe",
                "unsubscribe"});
  // None of these can affect the clients of other faces.
  static const std::vector<CommandSpec> of_client =
      CopiesOf({"client|capa", "client|getname", "client|help", "client|id", "client|info", "client|kill",
                "client|list", "client|no-evict", "client|reply", "client|setinfo", "client|setname"});
  static const CommandSpec containers[] = {
      Container("client", "connection", "2.4.0", "Manages connections", of_client),
      Container("sentinel", "sentinel", "2.8.4", "Tells clients which node to use", kSentinelSubcommands),
  };
  static const CommandTable table({shared, containers});
  return table;
}

}  // namespace orrery::commands
