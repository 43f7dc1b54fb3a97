#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr CommandSpec kAclSubcommands[] = {
    Command("cat", -2, kNoscript | kAnytime)
        .Syntax("[categoryname]")
        .Docs("server", "6.0.0", "O(N) with N commands", "Lists the categories, or the commands in one"),
    Command("deluser", -3, kOperator)
        .Handling(kPlansFromCatalog)
        .Syntax("username...")
        .Tips(kToAllNodes)
        .Docs("server", "6.0.0", "O(N) with N users", "Deletes users and closes their clients, on all nodes"),
    Command("dryrun", -4, kOperator)
        .Syntax("username command [arg]...")
        .Docs("server", "7.0.0", "O(N) with N rules", "Tells whether a user may make a call"),
    Command("genpass", -2, kNoscript | kAnytime)
        .Syntax("[bits:i]")
        .Docs("server", "6.0.0", "O(1)", "Makes a random password"),
    Command("getuser", 3, kOperator)
        .Syntax("username")
        .Docs("server", "6.0.0", "O(N) with N rules", "A user's flags, password hashes and rights"),
    Command::Help().Docs("server", "6.0.0", "O(1)", "Lists the subcommands of ACL"),
    Command("list", 2, kOperator).Docs("server", "6.0.0", "O(N) with N users", "The rules of all users"),
    Command("load", 2, kOperator)
        .Handling(kPlansFromCatalog)
        .Docs("server", "6.0.0", "O(N) with N users",
              "Replaces the cluster's users with those in the aclfile"),
    Command("log", -2, kOperator)
        .Syntax("[operation=count:i|RESET]")
        .Docs("server", "6.0.0", "O(N) with N entries", "The logins and commands that this node has refused"),
    Command("save", 2, kOperator)
        .Handling(kPlansFromCatalog)
        .Tips(kToAllNodes)
        .Docs("server", "6.0.0", "O(N) with N users", "Writes all users into this node's aclfile"),
    Command("setuser", -3, kOperator)
        .Handling(kPlansFromCatalog)
        .Syntax("username [rule]...")
        .Tips(kToAllNodes)
        .Docs("server", "6.0.0", "O(N) with N rules", "Creates or changes a user, on all nodes"),
    Command("users", 2, kOperator).Docs("server", "6.0.0", "O(N) with N users", "The names of all users"),
    Command("whoami", 2, kNoscript | kAnytime).Docs("server", "6.0.0", "O(1)", "The user of this connection"),
};

}  // namespace

std::span<const CommandSpec> AclCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Container("acl", "server", "6.0.0", "Commands about users and their rights", kAclSubcommands),
  };
  return kSpecs;
}

}  // namespace orrery::commands
