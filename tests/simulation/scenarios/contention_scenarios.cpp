// Many transactions that compete for the same slots (LoadControl).

#include <algorithm>

#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"
#include "simulation/transactions/traced_attempt.h"

namespace orrery::simulation {
namespace {

class ContentionScenario : public testing::Test, protected Scenario {
 protected:
  static constexpr size_t kNodes = 3, kSlots = 24, kWide = 16;
  static constexpr size_t kTransfers = 96;  ///< too many commands for a group

  static Options ManySlots(uint8_t read_quorum = 2) {
    Options options = Sizes();
    options.r = read_quorum;
    options.nodes = kNodes;
    options.loops = 1;
    options.slots = kSlots;
    options.kinds = "r";
    options.keys_per_slot = 1;
    options.shard.request_timeout_us = 3'000'000;
    options.shard.rest_us_min = 5000;  // so that time passes during a script
    options.shard.wide_slots_min = kWide;
    options.shard.contenders_at_once = 1;
    return options;
  }

  explicit ContentionScenario(const Options& options = ManySlots()) : Scenario(options) {
    RunFor(kNoticedUs);
  }

  std::string Account(size_t slot) { return cluster().KeysOf(cluster().slots()[slot]).front(); }
  /// Moves money around in neighboring slots.
  const Call* Circulate(size_t entry, size_t first, size_t slots) {
    std::vector<Command> commands;
    for (size_t i = 0; i < kTransfers; ++i) {
      commands.push_back({"DECRBY", Account(first + i % slots), "1"});
      commands.push_back({"INCRBY", Account(first + (i + 1) % slots), "1"});
    }
    return Send(entry, Multi(commands));
  }
  std::vector<const Call*> Crowd(size_t count) {
    std::vector<const Call*> calls;
    while (calls.size() < count) calls.push_back(Circulate(calls.size() % kNodes, 0, kWide));
    return calls;
  }
  /// Sends two transactions that use none of the crowd's slots. Returns the younger one, which must yield.
  const Call* NarrowLoser() {
    Circulate(0, kWide, 2);
    return Circulate(0, kWide, 2);
  }
};

TEST_F(ContentionScenario, WideTransactionsWasteLittleWork) {
  const std::vector<const Call*> calls = Crowd(45);
  for (const Call* call : calls) EXPECT_EQ(Await(call)[0], '*') << Seen(*call);
  size_t attempts = 0, executions = 0;
  for (const Call* call : calls) {
    attempts += call->attempts.size();
    for (const TracedAttempt* attempt : call->attempts) executions += attempt->executions().size();
  }
  EXPECT_LE(attempts, kNodes * calls.size());
  EXPECT_LE(executions, calls.size() * calls[0]->attempts.back()->executions().size() * 3 / 2);
  Settle();
}

TEST_F(ContentionScenario, NarrowTransactionDoesNotWaitBehindWideOnes) {
  const std::vector<const Call*> calls = Crowd(45);
  const Call* narrow = NarrowLoser();
  EXPECT_EQ(Await(narrow)[0], '*');
  EXPECT_GT(narrow->attempts.size(), 1u);
  EXPECT_LT(std::ranges::count_if(calls, &Call::succeeded), 15);
  Settle();
}

class PatientContentionScenario : public ContentionScenario {
 protected:
  PatientContentionScenario() : ContentionScenario(WithoutWithdrawals(ManySlots())) {}
};

TEST_F(PatientContentionScenario, TransactionsThatWaitForAScriptLetOthersPass) {
  Send(1, {"EVAL", "while true do end", "1", Account(3)});
  RunFor(20'000);
  Circulate(1, 2, 2);  // holds the first of its slots, and waits for the second
  RunFor(20'000);
  std::vector<const Call*> stuck;
  while (stuck.size() < 20) stuck.push_back(Circulate(0, 1, 2));
  RunFor(20'000);
  const Call* other = NarrowLoser();
  RunFor(1'000'000);
  EXPECT_GT(other->attempts.size(), 1u);
  EXPECT_TRUE(other->succeeded()) << Seen(*other);
  EXPECT_FALSE(stuck.front()->reply);
}

TEST_F(PatientContentionScenario, WideTransactionsThatWaitForAScriptLetOthersPass) {
  constexpr size_t kLast = kWide + 2;
  Send(1, {"EVAL", "while true do end", "1", Account(kLast + 1)});
  RunFor(20'000);
  Circulate(1, kLast, 2);
  RunFor(20'000);
  std::vector<const Call*> stuck;
  while (stuck.size() < 20) stuck.push_back(Circulate(0, kLast + 1 - kWide, kWide));
  const Call* other = Circulate(0, 0, kWide);
  RunFor(1'800'000);
  EXPECT_TRUE(other->succeeded()) << Seen(*other);
  EXPECT_FALSE(stuck.front()->reply);
}

TEST_F(ContentionScenario, ScriptsWithoutDeclaredKeysFindEachOther) {
  const uint64_t groups = Times("group of transactions committed");
  const Command script = {"EVAL", "redis.call('DECR', ARGV[1]) return redis.call('INCR', ARGV[2])", "0",
                          Account(0), Account(1)};
  std::vector<const Call*> calls;
  while (calls.size() < 30) calls.push_back(Send(calls.size() % kNodes, script));
  std::set<std::string> balances;
  for (const Call* call : calls) balances.insert(Await(call));
  EXPECT_EQ(balances.size(), calls.size());
  EXPECT_GT(Times("group of transactions committed"), groups);
  Settle();
}

TEST_F(ContentionScenario, SlowLinksDoNotBreakUpGroups) {
  cluster().network().SetAllSlow(30'000);
  const Command transfer = Multi({{"DECRBY", Account(0), "1"}, {"INCRBY", Account(1), "1"}});
  for (size_t entry = 0; entry < kNodes; ++entry) Await(Send(entry, transfer));
  const uint64_t dissolved = Times("group of transactions dissolves");
  std::vector<const Call*> calls;
  while (calls.size() < 90) calls.push_back(Send(calls.size() % kNodes, transfer));
  for (const Call* call : calls) ASSERT_EQ(Await(call)[0], '*') << Seen(*call);
  EXPECT_EQ(Times("group of transactions dissolves"), dissolved);
  Settle();
}

class ReadAllContentionScenario : public ContentionScenario {
 protected:
  ReadAllContentionScenario() : ContentionScenario(ManySlots(/*read_quorum=*/kNodes)) {}
};

TEST_F(ReadAllContentionScenario, BlindWritesGoOnWithoutTheirProbes) {
  Isolate({2});
  RunFor(kNoticedUs);
  std::vector<Command> writes;
  while (writes.size() < 2 * kTransfers)
    writes.push_back({"SET", Account(writes.size() % kWide) + ":note", "v"});
  for (const Call* call : {Send(0, Multi(writes)), Send(0, Multi(writes)), Send(0, Multi(writes))})
    EXPECT_EQ(Await(call)[0], '*') << Seen(*call);
}

}  // namespace
}  // namespace orrery::simulation
