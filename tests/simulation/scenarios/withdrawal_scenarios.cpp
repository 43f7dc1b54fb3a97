// Transactions that need a slot which is at long work (docs/internals/features.md).

#include <algorithm>

#include "simulation/scenarios/long_work_scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kUnnoticedUs = 50'000;

class WithdrawalScenario : public LongWorkScenario {
 protected:
  static constexpr size_t kBusy = 5;  ///< the slot that is at long work

  static Options WithLongRests(uint8_t read_quorum) {
    Options options = WithTinySteps();
    options.r = read_quorum;
    options.slots = kBusy + 1;
    options.shard.slices = {.unsliced_max = 16, .slice = 1};
    options.shard.rows_between_breaks = 16;
    options.shard.request_timeout_us = 3'000'000;
    options.shard.rest_us_min = 5000;  // so that time passes during long work
    options.shard.contenders_at_once = 1;
    options.shard.takes_guesses = false;  // so that time passes during a script over two slots
    return options;
  }

  explicit WithdrawalScenario(uint8_t read_quorum = 2) : LongWorkScenario(WithLongRests(read_quorum)) {}

  std::string Own(size_t slot) { return cluster().KeysOf(cluster().slots()[slot]).front() + ":own"; }
  const Call* Increment(size_t slot, size_t other) {
    return Send(entry_, Multi({{"INCR", Own(slot)}, {"INCR", Own(other)}}));
  }
  const Call* RunEndlessScript() { return Start({"EVAL", "while true do end", "1", Own(kBusy)}); }
  /// Holds the busy slot and the one before.
  const Call* RunEndlessTransaction() {
    return Start({"EVAL", "while true do redis.call('GET', KEYS[1]) redis.call('GET', KEYS[2]) end", "2",
                  Own(kBusy), Own(kBusy - 1)});
  }
  const Call* Start(Command work) {
    const Call* call = Send(home(2), std::move(work));
    RunFor(20'000);
    return call;
  }
  bool IsServedSoon(const Call* call) {
    RunFor(kUnnoticedUs);
    return call->succeeded();
  }
  // Transactions of different kinds share no line, so the younger one yields and needs a turn.
  void ExpectAFreeTurn() {
    Send(entry_, Multi({{"GET", Own(0)}, {"GET", Own(1)}}));
    const Call* loser = Increment(0, 1);
    EXPECT_TRUE(IsServedSoon(loser));
    EXPECT_GT(loser->attempts.size(), 1u);
  }

  const size_t entry_ = home(1);
};

// Regression: the clients of the transaction's other slots waited until the long work had ended.
TEST_F(WithdrawalScenario, OtherSlotsServeWhileATransactionWaitsForAScript) {
  RunEndlessScript();
  const Call* waiter = Increment(0, kBusy);
  RunFor(3'000);
  EXPECT_TRUE(IsServedSoon(Send(home(0), {"GET", Own(0)})));
  RunFor(1'000'000);
  EXPECT_FALSE(waiter->reply);
  EXPECT_EQ(waiter->attempts.size(), 2u);
}

TEST_F(WithdrawalScenario, TransactionRunsOnceWhenTheSlicesHaveEnded) {
  Start(WithMembers("SADD", Own(kBusy) + ":set", 100));
  const Call* waiter = Increment(0, kBusy);
  RunFor(3'000);
  const Call* other = Send(home(0), {"INCR", Own(0)});
  EXPECT_TRUE(IsServedSoon(other));
  EXPECT_FALSE(waiter->reply);
  EXPECT_EQ(Await(waiter), "*2\r\n:2\r\n:1\r\n");
  Settle();
}

TEST_F(WithdrawalScenario, OwnLongWorkIsNotGivenUp) {
  const std::string set = Own(kBusy) + ":set";
  const Call* call = Send(entry_, Multi({{"INCR", Own(0)}, WithMembers("SADD", set, 200), {"SCARD", set}}));
  EXPECT_EQ(Await(call), "*3\r\n:1\r\n:200\r\n:200\r\n");
  EXPECT_EQ(call->attempts.size(), 1u);
  Settle();
}

// A reader never commits, so its loop cannot know how slow the links are.
TEST_F(WithdrawalScenario, SlowLinksAreNoLongWork) {
  cluster().network().SetAllSlow(40'000);
  std::vector<Command> reads;
  for (size_t slot = 0; slot <= kBusy; ++slot) reads.push_back({"GET", Own(slot)});
  for (size_t entry = 0; entry < 3; ++entry) {
    const Call* call = Send(entry, Multi(reads));
    EXPECT_EQ(Await(call)[0], '*');
    EXPECT_EQ(call->attempts.size(), 1u);
    RunFor(100'000);  // until its releases have arrived
  }
}

TEST_F(WithdrawalScenario, GroupDissolvesAtOnce) {
  RunEndlessScript();
  const Call* const calls[] = {Increment(0, 1), Increment(0, kBusy), Increment(0, 2)};
  EXPECT_TRUE(IsServedSoon(calls[2]));
  EXPECT_FALSE(calls[1]->reply);
}

// Otherwise each of them would keep the first slot until it has found out for itself.
TEST_F(WithdrawalScenario, CrowdLearnsFromTheFirstThatWithdraws) {
  RunEndlessScript();
  std::vector<const Call*> crowd;
  while (crowd.size() < 40) crowd.push_back(Increment(0, kBusy));
  RunFor(kUnnoticedUs);
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(IsServedSoon(Increment(0, 1)));
  EXPECT_LE(std::ranges::count_if(crowd, [](const Call* call) { return !call->attempts.empty(); }), 2);
}

// Regression: each script kept the first slot for 15 ms, so other transactions waited for all of them.
TEST_F(WithdrawalScenario, ScriptsThatDoNotDeclareTheBusySlotLearnFromTheFirst) {
  RunEndlessScript();
  for (int i = 0; i < 20; ++i)
    Send(entry_,
         {"EVAL", "redis.call('INCR', KEYS[1]) redis.call('INCR', ARGV[1])", "1", Own(0), Own(kBusy)});
  RunFor(3 * kUnnoticedUs);
  EXPECT_TRUE(IsServedSoon(Increment(0, 1)));
}

// Regression: the next blocked client waited half a second for each such move.
TEST_F(WithdrawalScenario, BlockedMoveLeavesItsElementToTheNextClient) {
  const Call* stuck = Send(entry_, {"BLMOVE", Own(0), Own(kBusy), "LEFT", "LEFT", "0"});
  RunFor(10'000);
  const Call* next = Send(entry_, {"BLMOVE", Own(0), Own(1), "LEFT", "LEFT", "0"});
  RunEndlessScript();
  Await(Send(entry_, {"RPUSH", Own(0), "a", "b"}));
  EXPECT_TRUE(IsServedSoon(next));
  EXPECT_FALSE(stuck->reply);
}

TEST_F(WithdrawalScenario, LineDoesNotWaitBehindAnOlderTransaction) {
  RunEndlessTransaction();
  const Call* head = Increment(0, kBusy);
  RunFor(3'000);
  EXPECT_TRUE(IsServedSoon(Increment(0, 1)));
  EXPECT_FALSE(head->reply);
}

TEST_F(WithdrawalScenario, WaitersLeaveTheirTurnsToOthers) {
  RunEndlessTransaction();
  Increment(2, kBusy);
  RunFor(3'000);
  ExpectAFreeTurn();
}

TEST_F(WithdrawalScenario, WaitersLeaveTheirTurnsIfMoreLongWorkFollows) {
  const Call* work = Start(WithMembers("SADD", Own(kBusy) + ":set", 30));
  Increment(2, kBusy);
  RunFor(30'000);
  const Call* second = Increment(3, kBusy);
  RunEndlessScript();
  Await(work);
  RunUntil([&] { return !second->attempts.empty(); });
  RunFor(kUnnoticedUs);
  ExpectAFreeTurn();
  EXPECT_FALSE(second->reply);
}

TEST_F(WithdrawalScenario, TransactionEndsThoughBothItsSlotsAreAlwaysAtLongWork) {
  const Call* call = nullptr;
  const Call* work[2] = {};
  for (int tick = 0; tick < 1000 && (call == nullptr || !call->reply); ++tick) {
    for (const size_t slot : {0, 1}) {
      if (work[slot] == nullptr || work[slot]->reply)
        work[slot] = Send(home(2), WithMembers("SADD", Own(slot) + ":set", 30));
    }
    RunFor(10'000);
    if (call == nullptr) call = Increment(0, 1);
  }
  EXPECT_TRUE(call->succeeded()) << Seen(*call);
  EXPECT_GT(call->attempts.size(), 2u);
}

class ReadAllWithdrawalScenario : public WithdrawalScenario {
 protected:
  ReadAllWithdrawalScenario() : WithdrawalScenario(/*read_quorum=*/3) {}
};

TEST_F(ReadAllWithdrawalScenario, BlindWritesNeedNoReadQuorumAfterLongWork) {
  Isolate({home(0)});
  RunFor(kNoticedUs);
  Command long_write = {"MSET"};
  for (int i = 0; i < 40; ++i) long_write.insert(long_write.end(), {Own(kBusy) + std::to_string(i), "v"});
  Start(long_write);
  const Call* call = Send(entry_, Multi({{"SET", Own(0), "v"}, {"SET", Own(kBusy), "v"}}));
  EXPECT_EQ(Await(call), "*2\r\n+OK\r\n+OK\r\n");
  EXPECT_GT(call->attempts.size(), 1u);
}

}  // namespace
}  // namespace orrery::simulation
