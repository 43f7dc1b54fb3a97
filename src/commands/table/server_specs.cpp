#include "commands/table/command_families.h"
#include "commands/table/spec_builder.h"

namespace orrery::commands {
namespace {

constexpr CommandSpec kCommandSubcommands[] = {
    Command("count", 2, kAnytime)
        .Categories("connection")
        .Docs("server", "2.8.13", "O(1)", "The number of commands"),
    Command("docs", -2, kAnytime)
        .Syntax("[command-name]...")
        .Categories("connection")
        .Tips(kUnordered)
        .Docs("server", "7.0.0", "O(N) with N commands asked for", "Describes commands and their arguments"),
    Command("getkeys", -4, kAnytime)
        .Syntax("command [arg]...")
        .Categories("connection")
        .Docs("server", "2.8.13", "O(N) with N arguments", "The keys among a command's arguments"),
    Command("getkeysandflags", -4, kAnytime)
        .Syntax("command [arg]...")
        .Categories("connection")
        .Docs("server", "7.0.0", "O(N) with N arguments",
              "The keys among a command's arguments, and how it accesses them"),
    Command::Help()
        .Categories("connection")
        .Docs("server", "5.0.0", "O(1)", "Lists the subcommands of COMMAND"),
    Command("info", -2, kAnytime)
        .Syntax("[command-name]...")
        .Categories("connection")
        .Tips(kUnordered)
        .Docs("server", "2.8.13", "O(N) with N commands asked for",
              "Arity, flags and key positions of commands"),
    Command("list", -2, kAnytime)
        .Syntax("[FILTERBY (filterby=MODULE module-name|ACLCAT category|PATTERN pattern:p)]")
        .Categories("connection")
        .Tips(kUnordered)
        .Docs("server", "7.0.0", "O(N) with N commands", "The names of commands"),
};

constexpr CommandSpec kConfigSubcommands[] = {
    Command("get", -3, kOperator)
        .Syntax("(parameter=parameter)...")
        .Docs("server", "2.0.0", "O(N) with N settings asked for", "Shows settings"),
    Command::Help().Docs("server", "5.0.0", "O(1)", "Lists the subcommands of CONFIG"),
    Command("resetstat", 2, kOperator)
        .Tips(kToAllNodes)
        .Docs("server", "2.0.0", "O(1)", "Sets the counters of INFO to zero"),
    Command("rewrite", 2, kOperator)
        .Tips(kToAllNodes)
        .Docs("server", "2.8.0", "O(1)", "Writes the settings into their file"),
    Command("set", -4, kOperator)
        .Handling(kPlansFromCatalog)
        .Syntax("(parameter_value=parameter value)...")
        .Tips(kToAllNodes)
        .Docs("server", "2.0.0", "O(N) with N settings", "Changes settings, all or none"),
};

constexpr CommandSpec kHotKeysSubcommands[] = {
    Command("get", 2, kAdmin | kNoscript)
        .Tips("nondeterministic_output request_policy:special response_policy:special")
        .Docs("server", "8.6.0", "O(1)", "The keys on which this node's clients spent most time and bytes"),
    Command::Help().Docs("server", "8.6.1", "O(1)", "Lists the subcommands of HOTKEYS"),
    Command("reset", 2, kAdmin | kNoscript)
        .Tips("request_policy:special")
        .Docs("server", "8.6.0", "O(1)", "Forgets the hot keys"),
    Command("start", -2, kAdmin | kNoscript)
        .Syntax("METRICS (metrics=count:i [CPU] [NET]) [COUNT k:i] [DURATION seconds:i] [SAMPLE ratio:i] "
                "[SLOTS (slots=count:i slot:i...)]")
        .Tips("request_policy:special")
        .Docs("server", "8.6.0", "O(1)", "Begins to look for hot keys"),
    Command("stop", 2, kAdmin | kNoscript)
        .Tips("request_policy:special")
        .Docs("server", "8.6.0", "O(1)", "Stops looking for hot keys, and keeps the result"),
};

constexpr CommandSpec kLatencySubcommands[] = {
    Command("doctor", 2, kOperator)
        .Tips(kReportPerNode)
        .Docs("server", "2.8.13", "O(1)", "Explains what was slow, in words"),
    Command("graph", 3, kOperator)
        .Syntax("event")
        .Tips(kReportPerNode)
        .Docs("server", "2.8.13", "O(1)", "Draws the latest latency spikes of an event"),
    Command::Help().Docs("server", "2.8.13", "O(1)", "Lists the subcommands of LATENCY"),
    Command("histogram", -2, kOperator)
        .Syntax("[command]...")
        .Tips(kReportPerNode)
        .Docs("server", "7.0.0", "O(N) with N commands", "How long commands took, as cumulative counts"),
    Command("history", 3, kOperator)
        .Syntax("event")
        .Tips(kReportPerNode)
        .Docs("server", "2.8.13", "O(1)", "The latest latency spikes of an event"),
    Command("latest", 2, kOperator)
        .Tips(kReportPerNode)
        .Docs("server", "2.8.13", "O(1)", "The last latency spike of every event"),
    Command("reset", -2, kOperator)
        .Syntax("[event]...")
        .Tips("request_policy:all_nodes response_policy:agg_sum")
        .Docs("server", "2.8.13", "O(1)", "Clears the recorded latency spikes"),
};

constexpr CommandSpec kMemorySubcommands[] = {
    Command("doctor", 2, 0)
        .Tips(kReportPerShard)
        .Docs("server", "4.0.0", "O(1)", "Explains the use of memory, in words"),
    Command::Help().Docs("server", "4.0.0", "O(1)", "Lists the subcommands of MEMORY"),
    Command("malloc-stats", 2, 0)
        .Tips(kReportPerShard)
        .Docs("server", "4.0.0", "Depends on the allocator", "The allocator's own report"),
    Command("purge", 2, 0)
        .Tips(kToAllShards)
        .Docs("server", "4.0.0", "Depends on the allocator", "Gives unused memory back"),
    Command("stats", 2, 0).Tips(kReportPerShard).Docs("server", "4.0.0", "O(1)", "How memory is used"),
    Command("usage", -3, kReadonly, MemoryUsage)
        .Keys({2, 2, 1}, "RO")
        .LeavesKeysIdle()
        .Syntax("key [SAMPLES count:i]")
        .Categories("-")
        .Docs("server", "4.0.0", "O(1)", "Bytes that a key takes on the disk, before compression"),
};

constexpr CommandSpec kSlowlogSubcommands[] = {
    Command("get", -2, kAdmin | kAnytime)
        .Syntax("[count:i]")
        .Tips("request_policy:all_nodes nondeterministic_output")
        .Docs("server", "2.2.12", "O(N) with N entries", "The latest slow commands"),
    Command::Help().Docs("server", "6.2.0", "O(1)", "Lists the subcommands of SLOWLOG"),
    Command("len", 2, kAdmin | kAnytime)
        .Tips("request_policy:all_nodes response_policy:agg_sum nondeterministic_output")
        .Docs("server", "2.2.12", "O(1)", "How many slow commands are kept"),
    Command("reset", 2, kAdmin | kAnytime)
        .Tips(kToAllNodes)
        .Docs("server", "2.2.12", "O(N) with N entries", "Clears the slow log"),
};

constexpr CommandSpec kCommandlogSubcommands[] = {
    Command("get", 4, kAdmin | kAnytime)
        .Syntax("count:i (type=SLOW|LARGE-REQUEST|LARGE-REPLY)")
        .Tips("request_policy:all_nodes nondeterministic_output")
        .Docs("server", "8.1.0", "O(N) with N entries", "The latest slow or large commands"),
    Command::Help().Docs("server", "8.1.0", "O(1)", "Lists the subcommands of COMMANDLOG"),
    Command("len", 3, kAdmin | kAnytime)
        .Syntax("(type=SLOW|LARGE-REQUEST|LARGE-REPLY)")
        .Tips("request_policy:all_nodes response_policy:agg_sum nondeterministic_output")
        .Docs("server", "8.1.0", "O(1)", "How many commands a log has"),
    Command("reset", 3, kAdmin | kAnytime)
        .Syntax("(type=SLOW|LARGE-REQUEST|LARGE-REPLY)")
        .Tips(kToAllNodes)
        .Docs("server", "8.1.0", "O(N) with N entries", "Clears a log"),
};

constexpr CommandSpec kModuleSubcommands[] = {
    Command::Help().Docs("server", "5.0.0", "O(1)", "Lists the subcommands of MODULE"),
    Command("list", 2, kAdmin | kNoscript)
        .Tips(kUnordered)
        .Docs("server", "4.0.0", "O(1)", "An empty list, because Orrery has no modules"),
};

}  // namespace

std::span<const CommandSpec> ServerCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("bgrewriteaof", 1, kAdmin | kNoscript | kNoAsyncLoading)
          .Docs("server", "1.0.0", "O(N) with N bytes on the node's disk",
                "Compacts the node's store in the background"),
      Command("bgsave", -1, kAdmin | kNoscript | kNoAsyncLoading)
          .Syntax("[SCHEDULE]")
          .Docs("server", "1.0.0", "O(N) with N files",
                "Makes a checkpoint of the node's store in the background"),
      Command("command", -1, kAnytime)
          .Subcommands(kCommandSubcommands)
          .Categories("connection")
          .Tips(kUnordered)
          .Docs("server", "2.8.13", "O(N) with N commands", "Everything about every command"),
      Container("commandlog", "server", "8.1.0", "Commands about the logs of slow and large commands",
                kCommandlogSubcommands),
      Container("config", "server", "2.0.0", "Commands about settings", kConfigSubcommands),
      Command("debug", -2, kOperator)
          .Is(Role::kDebug)
          .SystemCommand()
          .Docs("server", "1.0.0", "Depends on the subcommand.", "Injects failures, for tests"),
      Container("hotkeys", "server", "8.6.0", "Commands about the most used keys", kHotKeysSubcommands),
      Command("info", -1, kAnytime)
          .Syntax("[section]...")
          .Categories("dangerous")
          .Tips(kReportPerShard)
          .Docs("server", "1.0.0", "O(1)", "State and counters of the node"),
      Command("lastsave", 1, kAnytime | kFast)
          .Categories("admin dangerous")
          .Tips(kNondeterministic)
          .Docs("server", "1.0.0", "O(1)", "When the last checkpoint was made"),
      Container("latency", "server", "2.8.13", "Commands about latency spikes", kLatencySubcommands),
      Command("lolwut", -1, kReadonly | kFast)
          .Syntax("[VERSION version:i]")
          .Docs("server", "5.0.0", "O(N) with N nodes", "Draws the ring"),
      Container("memory", "server", "4.0.0", "Commands about memory", kMemorySubcommands),
      Command("migrate", -6, kWrite | kMovableKeys | kNoscript | kNoMulti)
          .Is(Role::kMigrate)
          .Keys({3, 3, 1}, "RW access delete")
          .Syntax(R"(host port:i (key-selector=key|"") destination-db:i timeout:i [COPY] [REPLACE] )"
                  "[authentication=AUTH password|AUTH2 (auth2=username password)] [KEYS key:k1]...")
          .Categories("keyspace dangerous")
          .Tips(kNondeterministic)
          .Docs("generic", "2.6.0", "O(N) with N bytes in the keys",
                "Moves or copies keys to another server"),
      Container("module", "server", "4.0.0", "Commands about modules", kModuleSubcommands),
      Command("replicaof", -3, kAdmin | kNoscript | kStale | kNoAsyncLoading)
          .Syntax("(args=(host-port=host port:i)|(no-one=NO ONE))")
          .Docs("server", "5.0.0", "O(1)", "Makes the cluster follow another server, or stop following it"),
      Command("role", 1, kNoscript | kAnytime | kFast)
          .Categories("admin dangerous")
          .Docs("server", "2.8.12", "O(1)", "Whether the cluster follows another server"),
      Command("psync", -3, kAdmin | kNoscript | kNoAsyncLoading | kNoMulti)
          .Reaches(Reach::kAllData)
          .Handling(kNeedsCatalog)
          .Syntax("replicationid offset:i")
          .Docs("server", "2.8.0", "O(N) with N bytes in the cluster",
                "Sends a replica one snapshot of the whole cluster"),
      Command("replconf", -1, kOperator | kAllowBusy)
          .SystemCommand()
          .Docs("server", "3.0.0", "O(1)", "Sets options for SYNC and PSYNC"),
      Command("sync", 1, kAdmin | kNoscript | kNoAsyncLoading | kNoMulti)
          .Reaches(Reach::kAllData)
          .Handling(kNeedsCatalog)
          .Docs("server", "1.0.0", "O(N) with N bytes in the cluster",
                "Sends an RDB file of the whole cluster"),
      Command("save", 1, kAdmin | kNoscript | kNoAsyncLoading | kNoMulti)
          .Docs("server", "1.0.0", "O(N) with N files", "Makes a checkpoint of the node's store"),
      Command("shutdown", -1, kOperator | kNoMulti | kAllowBusy)
          .Syntax("[nosave_save=NOSAVE|SAVE] [NOW] [FORCE] [ABORT]")
          .Docs("server", "1.0.0", "O(N) with N unsynced bytes",
                "Finishes what is in flight, syncs the disk, and stops the node"),
      Command("slaveof", -3, kAdmin | kNoscript | kStale | kNoAsyncLoading)
          .Syntax("(args=(host-port=host port:i)|(no-one=NO ONE))")
          .Deprecated("5.0.0", "`REPLICAOF`")
          .Docs("server", "1.0.0", "O(1)", "The old name of REPLICAOF"),
      Container("slowlog", "server", "2.2.12", "Commands about the slow log", kSlowlogSubcommands),
      Command("time", 1, kAnytime | kFast)
          .Is(Role::kTime)
          .Tips(kNondeterministic)
          .Docs("server", "2.6.0", "O(1)", "The node's wall clock"),
      Command("wait", 3, 0)
          .Syntax("numreplicas:i timeout:i")
          .Categories("connection")
          .Tips("request_policy:all_shards response_policy:agg_min")
          .Docs("generic", "3.0.0", "O(1)",
                "Waits until replicas have this connection's writes, and returns their number"),
      Command("waitaof", 4, kNoscript)
          .Syntax("numlocal:i numreplicas:i timeout:i")
          .Categories("connection")
          .Tips("request_policy:all_shards response_policy:agg_min")
          .Docs("generic", "7.2.0", "O(1)", "Waits until replicas have this connection's writes on disk"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
