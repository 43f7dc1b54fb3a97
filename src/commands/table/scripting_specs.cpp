#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr std::string_view kToAnyShard = "request_policy:all_shards response_policy:one_succeeded";

constexpr CommandSpec kScriptSubcommands[] = {
    Command("debug", 3, kNoscript)
        .Syntax("(mode=YES|SYNC|NO)")
        .Docs("scripting", "3.2.0", "O(1)", "Refused: there is no Lua debugger"),
    Command("exists", -3, kNoscript)
        .Syntax("sha1...")
        .Tips("request_policy:all_shards response_policy:agg_logical_and")
        .Docs("scripting", "2.6.0", "O(N) with N digests", "Tells which of the scripts EVALSHA would find"),
    Command("flush", -2, kNoscript)
        .Syntax("[async=ASYNC|SYNC]")
        .Tips(kToAllNodes)
        .Docs("scripting", "2.6.0", "O(N) with N scripts", "Removes all scripts from all nodes"),
    Command::Help().Docs("scripting", "5.0.0", "O(1)", "Lists the subcommands of SCRIPT"),
    Command("kill", 2, kNoscript | kAllowBusy)
        .Tips(kToAnyShard)
        .Docs("scripting", "2.6.0", "O(1)", "Ends this node's busy scripts and drops their changes"),
    Command("load", 3, kNoscript | kStale)
        .Is(Role::kScriptLoad)
        .Syntax("script")
        .Tips(kToAllNodes)
        .Docs("scripting", "2.6.0", "O(N) with N bytes of source", "Stores a script on all nodes"),
    Command("show", 3, kNoscript | kStale)
        .Syntax("sha1")
        .Docs("scripting", "8.0.0", "O(N) with N bytes of source", "The source of a script"),
};

constexpr CommandSpec kFunctionSubcommands[] = {
    Command("delete", 3, kWrite | kNoscript)
        .Is(Role::kLibraryChange)
        .Handling(kPlansFromCatalog)
        .Syntax("library-name")
        .Tips(kToAllShards)
        .Docs("scripting", "7.0.0", "O(N) with N functions", "Removes a library from all nodes"),
    Command("dump", 2, kNoscript)
        .Docs("scripting", "7.0.0", "O(N) with N bytes of source",
              "Serializes all libraries for FUNCTION RESTORE"),
    Command("flush", -2, kWrite | kNoscript)
        .Is(Role::kLibraryChange)
        .Handling(kPlansFromCatalog)
        .Syntax("[async=ASYNC|SYNC]")
        .Tips(kToAllShards)
        .Docs("scripting", "7.0.0", "O(N) with N functions", "Removes all libraries from all nodes"),
    Command::Help().Docs("scripting", "7.0.0", "O(1)", "Lists the subcommands of FUNCTION"),
    Command("kill", 2, kNoscript | kAllowBusy)
        .Tips(kToAnyShard)
        .Docs("scripting", "7.0.0", "O(1)", "Ends this node's busy functions and drops their changes"),
    Command("list", -2, kNoscript)
        .Syntax("[LIBRARYNAME library-name-pattern] [WITHCODE]")
        .Tips(kUnordered)
        .Docs("scripting", "7.0.0", "O(N) with N functions", "Lists the libraries and their functions"),
    Command("load", -3, kWrite | kDenyOom | kNoscript)
        .Is(Role::kLibraryChange)
        .Handling(kPlansFromCatalog)
        .Syntax("[REPLACE] function-code")
        .Tips(kToAllShards)
        .Docs("scripting", "7.0.0", "O(N) with N bytes of source", "Stores a library on all nodes"),
    Command("restore", -3, kWrite | kDenyOom | kNoscript)
        .Is(Role::kLibraryChange)
        .Handling(kPlansFromCatalog)
        .Syntax("serialized-value [policy=FLUSH|APPEND|REPLACE]")
        .Tips(kToAllShards)
        .Docs("scripting", "7.0.0", "O(N) with N bytes of source", "Loads the libraries of a FUNCTION DUMP"),
    Command("stats", 2, kNoscript | kAllowBusy)
        .Tips(kReportPerShard)
        .Docs("scripting", "7.0.0", "O(1)",
              "Shows this node's longest-running function and counts the libraries"),
};

/// access: kReadonly or kMayReplicate.
constexpr CommandSpec ScriptCall(std::string_view name, uint32_t access, std::string_view syntax,
                                 std::string_view since, std::string_view summary) {
  return Command(name, -3, access | kNoscript | kStale | kSkipMonitor | kNoMandatoryKeys)
      .Handling(kNeedsCatalog | kNeedsBus)  // any script may publish
      .Keys(kCountedKeysOnly, access == kReadonly ? "RO access" : "RW access update")
      .KeyCountAt(2)
      .Syntax(syntax)
      .Docs("scripting", since, "Depends on the script.", summary);
}

}  // namespace

std::span<const CommandSpec> ScriptingCommands() {
  constexpr std::string_view kBySource = "script numkeys:i [key]... [arg]...";
  constexpr std::string_view kByDigest = "sha1 numkeys:i [key]... [arg]...";
  constexpr std::string_view kByName = "function numkeys:i [key]... [arg]...";
  static constexpr CommandSpec kCommands[] = {
      ScriptCall("eval", kMayReplicate, kBySource, "2.6.0", "Runs a Lua script as one transaction"),
      ScriptCall("eval_ro", kReadonly, kBySource, "7.0.0", "Runs a Lua script that may only read"),
      ScriptCall("evalsha", kMayReplicate, kByDigest, "2.6.0", "Runs a stored script as one transaction"),
      ScriptCall("evalsha_ro", kReadonly, kByDigest, "7.0.0", "Runs a stored script that may only read"),
      ScriptCall("fcall", kMayReplicate, kByName, "7.0.0", "Runs a function as one transaction"),
      ScriptCall("fcall_ro", kReadonly, kByName, "7.0.0", "Runs a function that may only read"),
      Container("function", "scripting", "7.0.0", "Manages libraries of Lua functions", kFunctionSubcommands)
          .Handling(kNeedsCatalog),
      Container("script", "scripting", "2.6.0", "Manages Lua scripts", kScriptSubcommands)
          .Handling(kNeedsCatalog),
  };
  return kCommands;
}

}  // namespace orrery::commands
