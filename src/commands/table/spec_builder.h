#pragma once

#include <span>
#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// Flags of commands that also run while the node is loading or stale.
inline constexpr uint32_t kAnytime = kLoading | kStale;
inline constexpr uint32_t kOperator = kAdmin | kNoscript | kAnytime;

inline constexpr KeyRange kFirstKey{1, 1, 1};
inline constexpr KeyRange kTwoKeys{1, 2, 1};
inline constexpr KeyRange kAllKeys{1, -1, 1};
/// For a command whose keys all follow a numkeys argument.
inline constexpr KeyRange kCountedKeysOnly{};

/// Common values of CommandSpec::tips.
inline constexpr std::string_view kNondeterministic = "nondeterministic_output";
inline constexpr std::string_view kUnordered = "nondeterministic_output_order";
inline constexpr std::string_view kSumOverShards = "request_policy:multi_shard response_policy:agg_sum";
inline constexpr std::string_view kReportPerNode =
    "nondeterministic_output request_policy:all_nodes response_policy:special";
inline constexpr std::string_view kToAllNodes = "request_policy:all_nodes response_policy:all_succeeded";
inline constexpr std::string_view kToAllShards = "request_policy:all_shards response_policy:all_succeeded";
inline constexpr std::string_view kReportPerShard =
    "nondeterministic_output request_policy:all_shards response_policy:special";

/// Builds one row of a command table at compile time. CommandSpec documents the fields.
///
///     Command("strlen", 2, kReadonly | kFast, StrLen)
///         .Keys(kFirstKey, "RO")
///         .Syntax("key")
///         .Docs("string", "2.2.0", "O(1)", "The length of a string")
class Command {
 public:
  /// A command that the server module answers.
  constexpr Command(std::string_view name, int arity, uint32_t flags) {
    spec_.name = name;
    spec_.arity = arity;
    spec_.flags = flags;
  }
  /// A command that runs at a slot's coordinator. By default it reads first, and is retried only if it does
  /// not write.
  constexpr Command(std::string_view name, int arity, uint32_t flags, Handler handler)
      : Command(name, arity, flags) {
    const bool writes = (flags & kWrite) != 0;
    spec_.routing = RoutingPolicy::kOneKey;
    spec_.handler = handler;
    spec_.traits = {.reads = true, .writes = writes, .idempotent = !writes};
    spec_.counts_lookups = (flags & kReadonly) != 0;
  }
  /// A command that the entry node runs by querying slots or nodes.
  constexpr Command(std::string_view name, int arity, uint32_t flags, ClusterHandler handler)
      : Command(name, arity, flags) {
    spec_.routing = RoutingPolicy::kCluster;
    spec_.cluster_handler = handler;
  }

  /// The subcommand HELP.
  static constexpr Command Help() {
    Command help("help", 2, kAnytime);
    help.spec_.is_help = true;
    return help;
  }

  constexpr operator CommandSpec() const { return spec_; }  // NOLINT(google-explicit-constructor)

  constexpr Command& Subcommands(std::span<const CommandSpec> subcommands) {
    spec_.subcommands = subcommands;
    return *this;
  }
  constexpr Command& Handling(uint16_t flags) {
    spec_.handling = flags;
    return *this;
  }
  constexpr Command& Is(Role role) {
    spec_.role = role;
    return *this;
  }
  constexpr Command& Reaches(Reach reach) {
    spec_.reach = reach;
    return *this;
  }

  // ---- keys ----

  constexpr Command& Keys(KeyRange range, std::string_view key_flags) {
    spec_.keys = range;
    spec_.key_flags = key_flags;
    return *this;
  }
  constexpr Command& ElementsFrom(uint8_t arg, uint8_t step = 1) {
    spec_.elements = {.first = arg, .step = step};
    return *this;
  }
  constexpr Command& ReadsAllElements() {
    spec_.elements.is_whole_key = true;
    return *this;
  }
  constexpr Command& MayTakeLongWith(uint8_t argc) {
    spec_.long_call_argc = argc;
    return *this;
  }
  constexpr Command& KeyCountAt(uint8_t arg, uint8_t step = 1) {
    spec_.flags |= kMovableKeys;
    spec_.key_count_arg = arg;
    spec_.counted_key_step = step;
    return *this;
  }
  constexpr Command& StoreOptionFrom(uint8_t arg) {
    spec_.flags |= kMovableKeys;
    spec_.store_option_arg = arg;
    return *this;
  }
  constexpr Command& KeyFlagsFrom(KeyFlagsOfCall function) {
    spec_.key_flags_of_call = function;
    return *this;
  }

  // ---- routing ----

  constexpr Command& Routing(RoutingPolicy routing) {
    spec_.routing = routing;
    return *this;
  }
  constexpr Command& RunsAtSecondKey() {
    spec_.home_key = 1;
    return *this;
  }
  /// Moves data from the first key to the second, and runs at the second.
  constexpr Command& Moves(MoveKind kind) {
    spec_.moves = kind;
    spec_.home_key = 1;
    return *this;
  }
  /// All keys are sources, except the first one of a write.
  constexpr Command& Combines(Combination combination) {
    spec_.routing = RoutingPolicy::kGather;
    spec_.combination = combination;
    return *this;
  }
  constexpr Command& WaitsFor(std::string_view type) {
    spec_.routing = RoutingPolicy::kBlocking;
    spec_.awaited_type = type;
    return *this;
  }
  constexpr Command& TimeoutAt(uint8_t arg) {
    spec_.timeout_arg = arg;
    return *this;
  }

  // ---- execution ----

  /// Writes without reading first, and is safe to retry.
  constexpr Command& Blind() {
    spec_.traits.reads = false;
    spec_.traits.blind = true;
    spec_.traits.idempotent = true;
    return *this;
  }
  constexpr Command& NotIdempotent() {
    spec_.traits.idempotent = false;
    return *this;
  }
  constexpr Command& ReadsNothing() {
    spec_.traits.reads = false;
    return *this;
  }
  constexpr Command& TraitsFrom(TraitsOfCall function) {
    spec_.traits_of_call = function;
    return *this;
  }
  constexpr Command& LevelFrom(LevelOfCall function) {
    spec_.level_of_call = function;
    return *this;
  }
  constexpr Command& RepliesOkIf(RepliesOkOfCall function) {
    spec_.replies_ok = function;
    return *this;
  }
  constexpr Command& QuorumOptionsFrom(uint8_t arg) {
    spec_.quorum_options_arg = arg;
    return *this;
  }
  constexpr Command& TakesEncodingLimits() {
    spec_.takes_encoding_limits = true;
    return *this;
  }
  constexpr Command& NamesDatabase() {
    spec_.names_database = true;
    return *this;
  }
  constexpr Command& LeavesKeysIdle() {
    spec_.uses_keys = false;
    return *this;
  }
  constexpr Command& CountsLookups() {
    spec_.counts_lookups = true;
    return *this;
  }

  // ---- documentation ----

  constexpr Command& Syntax(std::string_view syntax) {
    spec_.syntax = syntax;
    return *this;
  }
  constexpr Command& Categories(std::string_view categories) {
    spec_.categories = categories;
    return *this;
  }
  constexpr Command& Tips(std::string_view tips) {
    spec_.tips = tips;
    return *this;
  }
  constexpr Command& Deprecated(std::string_view since, std::string_view replaced_by) {
    spec_.deprecated_since = since;
    spec_.replaced_by = replaced_by;
    return *this;
  }
  constexpr Command& SystemCommand() {
    spec_.is_system = true;
    return *this;
  }
  constexpr Command& Docs(std::string_view group, std::string_view since, std::string_view complexity,
                          std::string_view summary) {
    spec_.group = group;
    spec_.since = since;
    spec_.complexity = complexity;
    spec_.summary = summary;
    return *this;
  }

 private:
  CommandSpec spec_;
};

/// A command that only groups subcommands.
constexpr Command Container(std::string_view name, std::string_view group, std::string_view since,
                            std::string_view summary, std::span<const CommandSpec> subcommands) {
  return Command(name, -2, 0)
      .Subcommands(subcommands)
      .Docs(group, since, "Depends on the subcommand.", summary);
}

}  // namespace orrery::commands
