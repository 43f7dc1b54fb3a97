// Slots in which many commands, blocked clients or expired keys wait.

#include <string>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class LongQueueScenario : public LongWorkScenario {
 protected:
  static constexpr uint64_t kTimeoutUs = 500'000;
  static Options WithShortTimeout() {
    Options options = WithTinySteps();
    options.shard.request_timeout_us = kTimeoutUs;
    return options;
  }

  LongQueueScenario() : LongWorkScenario(WithShortTimeout()) {}
};

// Regression: no single command was long work, so the last ones got CLUSTERDOWN.
TEST_F(LongQueueScenario, CommandsWaitForAsLongAsTheQueueMoves) {
  Do(home(0), 'm', "SADD", {"0"});
  const Command command = WithMembers("SMISMEMBER", set_, 100);
  std::vector<const Call*> calls(200);
  for (const Call*& call : calls) call = Send(home(0), command);
  // Simulated turns take hardly any time, so the node gets only a microsecond now and then.
  for (int i = 0; i < 5000 && !calls.back()->succeeded(); ++i) {
    cluster().node(home(0)).Pause();
    RunFor(1000);
    cluster().node(home(0)).Resume();
    RunFor(1);
  }
  for (const Call* call : calls) EXPECT_TRUE(Await(call).starts_with("*100"));
  EXPECT_LT(calls.front()->replied_us - calls.front()->invoked_us, 100'000U);
  EXPECT_GT(calls.back()->replied_us - calls.back()->invoked_us, 2 * kTimeoutUs);
}

class CrowdedSlotScenario : public testing::Test, protected Scenario {
 protected:
  CrowdedSlotScenario() { RunFor(kNoticedUs); }
  const Call* Block(Command command) {
    const Call* call = Send(home(0), std::move(command));
    RunFor(kSoonUs);
    return call;
  }

  static constexpr uint64_t kSoonUs = 20'000;  // blocked requests are renewed much later
  const std::string first_ = Key('a') + ":first";
  const std::string second_ = Key('a') + ":second";
};

TEST_F(CrowdedSlotScenario, NextClientIsWokenIfTheFirstTakesAnotherKey) {
  const Call* for_both = Block({"BLPOP", first_, second_, "0"});
  const Call* for_second = Block({"BLPOP", second_, "0"});
  Send(home(0), {"EVAL", "for i = 1, 2 do redis.call('RPUSH', KEYS[i], i) end", "2", first_, second_});
  RunFor(kSoonUs);
  EXPECT_TRUE(for_both->succeeded());
  EXPECT_TRUE(for_second->succeeded());
}

TEST_F(CrowdedSlotScenario, ConsumerIsWokenIfItsStreamIsRemoved) {
  Await(Send(home(0), {"XGROUP", "CREATE", first_, "g", "$", "MKSTREAM"}));
  const Call* read = Block({"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", first_, ">"});
  const Call* removal = Send(home(0), {"DEL", first_});
  EXPECT_TRUE(Await(read).starts_with("-UNBLOCKED"));
  EXPECT_LT(read->replied_us - removal->invoked_us, kSoonUs);
}

// Regression: each read and each XACK checked the waiting clients of all groups.
TEST_F(CrowdedSlotScenario, WorkOfOneGroupConcernsOnlyItsOwnConsumers) {
  const auto run = [this](Command command) { return Await(Send(home(0), std::move(command))); };
  run({"XADD", first_, "1-1", "f", "v"});
  run({"XGROUP", "CREATE", first_, "busy", "0"});
  run({"XGROUP", "CREATE", first_, "idle", "$"});
  const Call* idle = Block({"XREADGROUP", "GROUP", "idle", "c", "BLOCK", "0", "STREAMS", first_, ">"});
  const uint64_t checked = Times("blocked request checked");
  EXPECT_TRUE(run({"XREADGROUP", "GROUP", "busy", "c", "STREAMS", first_, ">"}).starts_with("*1"));
  EXPECT_EQ(run({"XACK", first_, "busy", "1-1"}), ":1\r\n");
  EXPECT_EQ(Times("blocked request checked"), checked);
  run({"XGROUP", "SETID", first_, "idle", "0"});
  RunFor(kSoonUs);
  EXPECT_TRUE(idle->succeeded());
}

// Regression: each purge removed a thousand rows, however many were written while it waited.
TEST_F(CrowdedSlotScenario, PurgesKeepUpWithWriters) {
  constexpr int kRounds = 60, kKeysPerRound = 600;
  for (const size_t other : {home(1), home(2)}) cluster().network().SetSlow(home(0), other, 300'000);
  for (int round = 0; round < kRounds; ++round, RunFor(100'000)) {
    Command command = {"MSETEX", std::to_string(kKeysPerRound)};
    for (int i = 0; i < kKeysPerRound; ++i)
      command.insert(command.end(), {first_ + std::to_string(round * kKeysPerRound + i), "v"});
    command.insert(command.end(), {"PX", "1"});
    Send(home(0), std::move(command));
  }
  EXPECT_LT(cluster().node(home(0)).ShardOf(slot()).slots().At(slot()).row_count(),
            kRounds * kKeysPerRound / 4U);
}

}  // namespace
}  // namespace orrery::simulation
