#include "commands/across_slots/keyspace_commands.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "commands/across_slots/digest_operation.h"
#include "commands/across_slots/random_key_operation.h"
#include "commands/across_slots/scan_operation.h"
#include "commands/across_slots/slot_fan_operation.h"
#include "commands/across_slots/transaction_scope.h"
#include "commands/table/command_families.h"
#include "commands/table/error_texts.h"
#include "commands/table/spec_builder.h"
#include "orrery/resp/numbers.h"

namespace orrery::commands {

namespace {

/// The page size for commands that read all keys.
constexpr uint64_t kWalkPageKeys = 1000;
/// The most keys that one SCAN request examines, regardless of COUNT.
constexpr uint64_t kScanPageKeysMax = 10'000;

std::optional<SlotId> SlotArg(std::string_view text) {
  const auto number = resp::ParseInteger(text);
  if (!number || *number < 0 || *number >= int64_t{kSlotCount}) return std::nullopt;
  return static_cast<SlotId>(*number);
}

// MATCH, COUNT or TYPE. Returns an error text, which is empty on success.
std::string_view TakeScanOption(std::string_view name, std::string_view value, ScanQuery* query) {
  if (EqualsIgnoringCase(name, "count")) {
    const auto count = resp::ParseInteger(value);
    if (!count) return kNotInteger;
    if (*count < 1) return kSyntaxError;
    query->count = std::min(static_cast<uint64_t>(*count), kScanPageKeysMax);
  } else if (EqualsIgnoringCase(name, "match")) {
    query->pattern = value;
  } else if (EqualsIgnoringCase(name, "type")) {
    query->type = value;
  } else {
    return kSyntaxError;
  }
  return {};
}

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
void ScanKeyspace(ClusterCall& call) {
  const auto position = ParseCursor(call.args[1]);
  if (!position) return call.Fail("ERR invalid cursor");
  ScanQuery query;
  for (size_t i = 2; i < call.args.size(); i += 2) {
    if (i + 1 == call.args.size()) return call.Fail(kSyntaxError);
    if (const auto error = TakeScanOption(call.args[i], call.args[i + 1], &query); !error.empty())
      return call.Fail(error);
  }
  call.Make<ScanOperation>()->Start(*position, std::move(query));
}

std::string_view TakeSlotOption(std::string_view value, std::optional<SlotId>* slot) {
  if (*slot) return "ERR SLOT option can only be specified once";
  *slot = SlotArg(value);
  return *slot ? "" : "ERR Invalid or out of range slot";
}

// CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]. Clients choose a node by the hash
// of the cursor. Every node can go on from any cursor, so those of SCAN will do.
void ScanCluster(ClusterCall& call) {
  const auto position = ParseCursor(call.args[1]);
  if (!position) return call.Fail("ERR Invalid cursor");
  ScanQuery query;
  std::optional<SlotId> slot;
  for (size_t i = 2; i < call.args.size(); i += 2) {
    if (i + 1 == call.args.size()) return call.Fail(kSyntaxError);
    const std::string_view error = EqualsIgnoringCase(call.args[i], "slot")
                                       ? TakeSlotOption(call.args[i + 1], &slot)
                                       : TakeScanOption(call.args[i], call.args[i + 1], &query);
    if (!error.empty()) return call.Fail(error);
  }
  if (slot && *position != ScanPosition() && position->slot != *slot)
    return call.Fail("ERR Cursor slot mismatch with SLOT argument");
  SessionOptions on_all_nodes = call.session;
  on_all_nodes.own_slots_only = false;
  std::make_shared<ScanOperation>(call.environment, on_all_nodes, std::move(call.done))
      ->Start(*position, std::move(query), slot);
}

bool SeesSlot(const ClusterCall& call, SlotId slot) {
  return !call.session.own_slots_only || !call.environment->cluster.ForeignSlots()[slot];
}

// KEYS pattern
void MatchKeys(ClusterCall& call) {
  ClusterAccess& cluster = call.environment->cluster;
  WalkOperation::Plan plan;
  plan.query.pattern = call.args[1];
  plan.query.count = kWalkPageKeys;
  const auto operation = std::make_shared<WalkOperation>(
      call.environment, AtOneInstant(call.session, cluster), std::move(call.done));
  if (const auto slot = SlotOfPattern(call.args[1])) {
    if (SeesSlot(call, *slot)) plan.slots = {*slot};
    return operation->Start(std::move(plan));
  }
  cluster.SurveyKeys(VisibleSurveyOf(call.session, cluster),
                     [operation, plan](const KeySurvey& survey) mutable {
                       plan.slots = SlotsWithKeys(survey);
                       operation->Start(std::move(plan));
                     });
}

// DBSIZE adds up the counts of a survey, and asks the slots that have none there.
void DbSize(ClusterCall& call) {
  ClusterAccess& cluster = call.environment->cluster;
  const SurveyQuery survey_query = VisibleSurveyOf(call.session, cluster);
  cluster.SurveyKeys(survey_query, [operation = call.Make<WalkOperation>()](const KeySurvey& survey) {
    WalkOperation::Plan plan;
    plan.answer = WalkOperation::Answer::kCount;
    plan.counted_before = survey.keys;
    plan.query.count = kWalkPageKeys;
    KeySurvey uncounted;
    uncounted.may_have_keys = survey.may_have_keys & ~survey.counted;
    plan.slots = SlotsWithKeys(uncounted);
    operation->Start(std::move(plan));
  });
}

// FLUSHDB [ASYNC|SYNC], FLUSHALL [ASYNC|SYNC]. Both modes reply after every slot is flushed.
void FlushDatabases(ClusterCall& call, bool all_databases) {
  const bool has_mode = call.args.size() == 2 && (EqualsIgnoringCase(call.args[1], "async") ||
                                                  EqualsIgnoringCase(call.args[1], "sync"));
  if (call.args.size() > 1 && !has_mode) return call.Fail(kSyntaxError);
  call.Make<FlushOperation>()->Start(all_databases);
}

void FlushDb(ClusterCall& call) {
  FlushDatabases(call, false);
}
void FlushAll(ClusterCall& call) {
  FlushDatabases(call, true);
}

void RandomKey(ClusterCall& call) {
  call.Make<RandomKeyOperation>()->Start();
}

}  // namespace

// CLUSTER COUNTKEYSINSLOT slot
void CountKeysInSlot(ClusterCall& call) {
  if (!resp::ParseInteger(call.args[2])) return call.Fail(kNotInteger);
  const auto slot = SlotArg(call.args[2]);
  if (!slot) return call.Fail("ERR Invalid slot");
  WalkOperation::Plan plan;
  plan.answer = WalkOperation::Answer::kCount;
  plan.query.count = kWalkPageKeys;
  if (SeesSlot(call, *slot)) plan.slots = {*slot};
  call.Make<WalkOperation>()->Start(std::move(plan));
}

// CLUSTER GETKEYSINSLOT slot count
void GetKeysInSlot(ClusterCall& call) {
  const auto count = resp::ParseInteger(call.args[3]);
  if (!count || !resp::ParseInteger(call.args[2])) return call.Fail(kNotInteger);
  const auto slot = SlotArg(call.args[2]);
  if (!slot || *count < 0) return call.Fail("ERR Invalid slot or number of keys");
  WalkOperation::Plan plan;
  plan.keys_max = static_cast<uint64_t>(*count);
  plan.query.count = std::clamp<uint64_t>(plan.keys_max, 1, kWalkPageKeys);
  if (SeesSlot(call, *slot)) plan.slots = {*slot};
  call.Make<WalkOperation>()->Start(std::move(plan));
}

// DEBUG DIGEST
void DigestDatabase(ClusterCall& call) {
  call.Make<DigestOperation>()->Start();
}

void RunKeyspaceCommand(DispatchEnvironment* environment, const CommandSpec& spec,
                        const SessionOptions& session, Args args, Dispatcher::Done done) {
  ClusterCall call{environment, session, args, std::move(done)};
  spec.cluster_handler(call);
}

std::span<const CommandSpec> KeyspaceCommands() {
  static constexpr CommandSpec kSpecs[] = {
      Command("clusterscan", -2, kReadonly, ScanCluster)
          .Handling(kNeedsClusterSupport)
          .Syntax("cursor [MATCH match-pattern:p] [COUNT count:i] [TYPE type] [SLOT slot:i]")
          .Categories("keyspace")
          .Tips("nondeterministic_output request_policy:special response_policy:special")
          .Docs("cluster", "9.1.0", "O(1) for a call, O(N) for all N keys of the database",
                "Like SCAN, but covers the whole cluster on every port, or one slot"),
      Command("dbsize", 1, kReadonly | kFast, DbSize)
          .Categories("keyspace")
          .Tips("request_policy:all_shards response_policy:agg_sum")
          .Docs("server", "1.0.0", "O(N) with N nodes",
                "The number of keys in the database, over the whole cluster"),
      Command("flushall", -1, kWrite, FlushAll)
          .Reaches(Reach::kAllDatabases)
          .Handling(kDropsClientCaches)
          .Syntax("[async=ASYNC|SYNC]")
          .Categories("keyspace dangerous")
          .Tips(kToAllShards)
          .Docs("server", "1.0.0", "O(N) with N slots that hold keys", "Removes all keys of all databases"),
      Command("flushdb", -1, kWrite, FlushDb)
          .Handling(kDropsClientCaches)
          .Syntax("[async=ASYNC|SYNC]")
          .Categories("keyspace dangerous")
          .Tips(kToAllShards)
          .Docs("server", "1.0.0", "O(N) with N slots that hold keys", "Removes all keys of this database"),
      Command("keys", 2, kReadonly, MatchKeys)
          .Syntax("pattern:p")
          .Categories("keyspace dangerous")
          .Tips("request_policy:all_shards nondeterministic_output_order")
          .Docs("generic", "1.0.0", "O(N) with N keys in the database", "All keys that match a pattern"),
      Command("randomkey", 1, kReadonly, RandomKey)
          .Tips("request_policy:all_shards response_policy:special nondeterministic_output")
          .Docs("generic", "1.0.0", "O(N) with N nodes", "A key, chosen at random"),
      Command("scan", -2, kReadonly, ScanKeyspace)
          .Syntax("cursor:i [MATCH pattern:p] [COUNT count:i] [TYPE type]")
          .Tips("nondeterministic_output request_policy:special response_policy:special")
          .Docs("generic", "2.8.0", "O(1) for a call, O(N) for all N keys of the database",
                "Some of the keys, and the next cursor"),
  };
  return kSpecs;
}

}  // namespace orrery::commands
