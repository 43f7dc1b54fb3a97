// A transfer between two slots, with a failure at each point of the protocol (docs/internals/features.md).

#include "orrery/base/marks.h"
#include "orrery/replication/slot_loss.h"
#include "orrery/storage/row_key.h"
#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

/// The leader, the anchor's coordinator and the other slot's coordinator are three different nodes.
class TransactionScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithAccounts() {
    Options options = Sizes();
    options.transfer = true;
    options.whole_ring = false;
    options.slots = 40;
    options.kinds = "rb";
    options.keys_per_slot = 2;
    options.shard.request_timeout_us = 3'000'000;
    options.shard.event_bytes_max = 10'000;
    options.shard.contenders_at_once = 1000;  // so that one loop can make the line of a large cluster
    return options;
  }

  // The slots share only their last home, so that a failure can strike one slot and spare the other.
  TransactionScenario() : Scenario(WithAccounts()), anchor_(home(0)), from_(Key('r')) {
    for (const SlotId candidate : cluster().slots()) {
      const auto homes = cluster().Homes(candidate);
      if (node(cluster().IndexOf(homes[0])).IsHome(slot()) ||
          node(cluster().IndexOf(homes[1])).IsHome(slot()) || node(anchor_).IsHome(candidate))
        continue;
      other_ = cluster().IndexOf(homes[0]);
      other_successor_ = cluster().IndexOf(homes[1]);
      leader_ = home(2);
      to_ = cluster().KeysOf(candidate)[0];
      counter_ = cluster().KeysOf(candidate)[1];
    }
  }

  void SetUp() override {
    ASSERT_FALSE(to_.empty());
    ASSERT_EQ(Balances(leader_), "0 0");
    ASSERT_EQ(Count(other_), ":1\r\n");
    RunFor(3'000'000);
    Mark::ResetAll();
  }

  SimNode& node(size_t index) { return cluster().node(index); }
  void Kill(size_t index) { cluster().CrashNode(index, SIZE_MAX, 1000); }
  static uint64_t Hits(const char* mark) { return Mark::All().at(mark); }

  Call* Transfer() { return Send(leader_, Multi({{"DECRBY", from_, "5"}, {"INCRBY", to_, "5"}})); }
  /// A script's slots prepare in a step of their own.
  Call* TransferByScript() {
    return Send(leader_,
                {"EVAL", "return {redis.call('DECRBY', KEYS[1], 5), redis.call('INCRBY', KEYS[2], 5)}", "2",
                 from_, to_});
  }
  /// Starts a transfer, and stops the simulation when this step has arrived at its coordinator.
  Call* TransferUntil(const std::string& step) {
    Call* call = Transfer();
    RunUntilTraced(" " + step + " ");
    return call;
  }
  /// A plain write to the other slot.
  std::string Count(size_t entry) { return Await(Send(entry, {"INCR", counter_})); }
  /// How long such a write takes.
  uint64_t WaitUs() {
    const Call* call = Send(other_, {"INCR", counter_});
    EXPECT_TRUE(Await(call).starts_with(':')) << Seen(*call);
    return call->replied_us - call->invoked_us;
  }
  std::string Balances(size_t entry) {
    std::string reply = Await(Send(entry, {"MGET", from_, to_}));
    if (!reply.starts_with('*')) return reply;
    const auto both = ElementsOfReply(reply);
    return std::to_string(NumberInReply(both[0])) + " " + std::to_string(NumberInReply(both[1]));
  }
  std::string BalancesAtRest() {
    Settle();
    return Balances(cluster().members().front());
  }
  /// Leaves the commit record on the anchor's coordinator alone, and stops that node.
  void CommitOnOneNode() {
    const Call* call = TransferUntil("Commit");
    Isolate({anchor_});
    RunFor(5'000);
    Kill(anchor_);
    EXPECT_TRUE(Await(call).starts_with("-UNKNOWN")) << Seen(*call);
  }

  static constexpr uint64_t kDetectionUs = 6'000'000;
  static constexpr const char* kTransferred = "*2\r\n:-5\r\n:5\r\n";
  size_t anchor_, other_ = 0, other_successor_ = 0, leader_ = 0;
  std::string from_, to_, counter_;
};

TEST_F(TransactionScenario, PlainReadWaitsForThePartOfACommittedTransaction) {
  leader_ = home(1);  // not a home of the other slot, so the slow link delays no read quorum
  TransferUntil("Commit");
  cluster().network().SetSlow(leader_, other_, 50'000);
  EXPECT_EQ(Await(Send(anchor_, {"GET", from_})), "$2\r\n-5\r\n");
  EXPECT_EQ(Await(Send(other_, {"GET", to_})), "$1\r\n5\r\n");
  Settle();
}

TEST_F(TransactionScenario, OppositeTransfersDoNotDeadlock) {
  const Call* there = Send(anchor_, Multi({{"DECRBY", from_, "5"}, {"INCRBY", to_, "5"}}));
  const Call* back = Send(other_, Multi({{"DECRBY", to_, "2"}, {"INCRBY", from_, "2"}}));
  RunFor(50'000);
  EXPECT_TRUE(there->succeeded() && back->succeeded());
  EXPECT_EQ(BalancesAtRest(), "-3 3");
}

// Each transfer prepares its local slot before it reaches its anchor.
TEST_F(TransactionScenario, TransfersThatHavePreparedEarlyDoNotDeadlock) {
  const Call* there = Send(other_, Multi({{"DECRBY", from_, "5"}, {"INCRBY", to_, "5"}}));
  const Call* back = Send(anchor_, Multi({{"DECRBY", to_, "2"}, {"INCRBY", from_, "2"}}));
  RunFor(50'000);
  EXPECT_TRUE(there->succeeded() && back->succeeded());
  EXPECT_EQ(BalancesAtRest(), "-3 3");
}

TEST_F(TransactionScenario, MultiNeedsTwoStepsInASlotThatIsNotTheAnchor) {
  leader_ = anchor_;
  const uint64_t& forwarded = node(leader_).ShardOf(slot()).stats().forwarded;
  const uint64_t before = forwarded;
  EXPECT_EQ(Await(Transfer()), kTransferred);
  EXPECT_EQ(forwarded - before, 2U);
}

TEST_F(TransactionScenario, ScriptDoesNotWaitForEachSet) {
  cluster().network().SetSlow(leader_, other_, 10'000);
  const Call* call = Send(leader_, {"EVAL", "for i = 1, 100 do redis.call('SET', ARGV[1], 0) end", "0", to_});
  EXPECT_EQ(Await(call), "$-1\r\n");
  EXPECT_LT(call->replied_us - call->invoked_us, 100'000U);
  EXPECT_EQ(Await(Send(other_, {"EXISTS", to_})), ":1\r\n");
  Settle();
}

// Regression: it held its slots for a round trip for each empty key.
TEST_F(TransactionScenario, PopOverManyKeysProbesThemTogether) {
  constexpr int kKeys = 600;
  const auto key = [&](int i) { return (i % 2 == 0 ? from_ : to_) + ":" + std::to_string(i); };
  const auto with_keys = [&](Command command, const std::string& last) {
    for (int i = 0; i < kKeys; ++i) command.push_back(key(i));
    command.push_back(last);
    return command;
  };
  const Command pops[] = {with_keys({"LMPOP", std::to_string(kKeys)}, "LEFT"),
                          Multi({with_keys({"BLPOP"}, "0")}),
                          with_keys({"EVAL", "return redis.call('BRPOP', unpack(ARGV))", "0"}, "0")};
  int next = 501;
  for (const int i : {501, 502, 503}) EXPECT_EQ(Await(Send(leader_, {"RPUSH", key(i), "job"})), ":1\r\n");
  cluster().network().SetSlow(leader_, other_, 10'000);
  for (const Command& pop : pops) {
    const Call* call = Send(leader_, pop);
    EXPECT_NE(Await(call).find(key(next++)), std::string::npos);
    EXPECT_LT(call->replied_us - call->invoked_us, 500'000U);
  }
  EXPECT_EQ(Await(Send(leader_, pops[1])), "*1\r\n*-1\r\n");
}

TEST_F(TransactionScenario, ScriptDoesNotWaitForRepliesThatItIgnores) {
  cluster().network().SetSlow(anchor_, other_, 10'000);
  const Call* call =
      Send(anchor_, {"EVAL",
                     "for i = 1, 100 do redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2]) end\n"
                     "return redis.call('GET', KEYS[2])",
                     "2", from_, to_});
  EXPECT_EQ(Await(call), "$3\r\n100\r\n");
  EXPECT_LT(call->replied_us - call->invoked_us, 100'000U);
  EXPECT_EQ(BalancesAtRest(), "-100 100");
}

TEST_F(TransactionScenario, ScriptEndsAtAFailedCallWhoseReplyItIgnores) {
  const std::string reply = Await(Send(leader_, {"EVAL",
                                                 "redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2])\n"
                                                 "redis.call('LPUSH', KEYS[2], 'x')\n"
                                                 "redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2])",
                                                 "2", from_, to_}));
  EXPECT_TRUE(reply.starts_with("-WRONGTYPE") && reply.ends_with(":2.\r\n")) << reply;
  EXPECT_EQ(BalancesAtRest(), "-1 1");
}

TEST_F(TransactionScenario, TooLargeATransactionChangesNothingAndFreesItsSlots) {
  const std::string half(6'000, '1');
  const std::string reply = Await(Send(leader_, Multi({{"SET", from_, half}, {"SET", to_, half}})));
  EXPECT_NE(reply.find("what the transaction writes"), std::string::npos) << reply;
  EXPECT_LT(WaitUs(), 50'000U);
  EXPECT_EQ(BalancesAtRest(), "0 0");
}

// Clients of the coordinator keep the line longer than a forwarded request may be old.
TEST_F(TransactionScenario, ClientsOfOtherNodesDoNotStarveInALongLine) {
  cluster().network().SetSlow(anchor_, other_, 10'000);
  // An MGET of two slots keeps these writers from forming groups.
  const auto local = [&] {
    return Send(anchor_, Multi({{"DECRBY", from_, "1"}, {"INCRBY", to_, "1"}, {"MGET", from_, to_}}));
  };
  std::vector<const Call*> line(40);
  for (const Call*& call : line) call = local();
  RunFor(100'000);
  const Call* transfer = Transfer();
  const Call* read = Send(home(1), {"GET", from_});
  for (int i = 0; i < 250; ++i) {
    RunFor(10'000);
    for (const Call*& call : line) call = call->succeeded() ? local() : call;
  }
  EXPECT_TRUE(transfer->succeeded()) << Seen(*transfer);
  EXPECT_TRUE(read->succeeded()) << Seen(*read);
  Settle();
}

TEST_F(TransactionScenario, LeaderStartsAgainIfACoordinatorIsLostBeforeItHasPrepared) {
  const Call* call = TransferByScript();
  RunUntilTraced("run " + NodeName(other_) + " attempt");
  cluster().network().SetSlow(leader_, other_, 50'000);
  RunFor(10'000);
  Kill(other_);
  EXPECT_EQ(Await(call), kTransferred);
  EXPECT_EQ(call->attempts.size(), 2U);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, LeaderStartsAgainIfAnEventOfAnotherCoordinatorArrivesUnderAHold) {
  Cut(other_, other_successor_);
  RunFor(kDetectionUs);
  cluster().network().SetSlow(anchor_, leader_, 350'000);
  const Call* call = Transfer();
  RunFor(20'000);
  EXPECT_EQ(Await(Send(other_successor_, {"INCRBY", to_, "0"})), ":0\r\n");
  Send(other_, {"GET", to_});  // its read quorum fetches the event
  EXPECT_EQ(Await(call), kTransferred);
  EXPECT_EQ(call->attempts.size(), 2U);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, HoldEndsIfAMergeSendsItsStepsToAnotherHome) {
  const Call* call = Transfer();
  RunUntilTraced("run " + NodeName(anchor_) + " attempt");
  replication::Shard& shard = node(anchor_).ShardOf(slot());
  cluster().network().SetSlow(home(1), anchor_, 200'000);
  node(anchor_).Run(slot() % node(anchor_).loops(),
                    [&] { shard.OnMessage(node(home(1)).id(), replication::BehindMessage{slot()}); });
  RunFor(50'000);
  ASSERT_GT(shard.stats().handed_over, 0U);
  RunFor(100'000);
  EXPECT_FALSE(shard.coordinator().holds().IsHeld(slot()));
  EXPECT_EQ(Await(call), kTransferred);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, HoldEndsIfItsCoordinatorWasReplacedMeanwhile) {
  const Call* call = Transfer();
  RunUntilTraced("run " + NodeName(anchor_) + " attempt");
  cluster().PauseNode(anchor_);
  Await(call);
  EXPECT_EQ(Do(leader_, 'b', "INCR"), ":1\r\n");
  const replication::SlotHolds& holds = node(anchor_).ShardOf(slot()).coordinator().holds();
  ASSERT_TRUE(holds.IsHeld(slot()));
  cluster().ResumeNode(anchor_);
  RunFor(500'000);
  EXPECT_FALSE(holds.IsHeld(slot()));
  Settle();
}

// Regression: each step that had waited before the pause took the slot for a whole lease after it.
TEST_F(TransactionScenario, WaitingStepsDoNotOutliveAPauseOfTheirCoordinator) {
  const std::set<size_t> entries = {home(1), away(0), away(1)};
  Send(leader_, Multi({{"GET", from_}, {"GET", to_}}));
  RunUntilTraced("run " + NodeName(anchor_) + " attempt");
  cluster().PauseNode(leader_);
  std::vector<const Call*> readers;
  const Command read = {"EVAL", "return {redis.call('GET', KEYS[1])}", "2", from_, to_};
  for (const size_t entry : entries) readers.push_back(Send(entry, read));
  RunFor(100'000);
  cluster().PauseNode(anchor_);
  cluster().ResumeNode(leader_);
  for (const Call* call : readers) EXPECT_EQ(Await(call)[0], '*') << Seen(*call);
  RunFor(500'000);  // so that the holder's release goes to the next coordinator, too
  cluster().ResumeNode(anchor_);
  RunFor(300'000);
  for (const size_t entry : entries) readers.push_back(Send(entry, read));
  RunFor(2'000'000);
  for (const Call* call : readers) EXPECT_TRUE(call->succeeded()) << Seen(*call);
}

// Regression: a command that had waited too long for a hold went back to its entry node, while the next one
// of its pipeline was on the way, and ran first.
TEST_F(TransactionScenario, CommandsDoNotOvertakeOneThatHasWaitedForAHold) {
  Transfer();
  RunUntilTraced("run " + NodeName(anchor_) + " attempt");
  cluster().PauseNode(leader_);
  std::vector<const Call*> calls = {Send(home(1), 'b', "INCR")};
  RunFor(550'000);
  cluster().ResumeNode(leader_);
  for (; calls.size() < 200; RunFor(100)) calls.push_back(Send(home(1), 'b', "INCR"));
  for (size_t i = 0; i < calls.size(); ++i) ASSERT_EQ(Await(calls[i]), ":" + std::to_string(i + 1) + "\r\n");
  Settle();
}

TEST_F(TransactionScenario, NextCoordinatorAppliesThePartOfALostOne) {
  const Call* call = TransferUntil("Commit");
  Kill(other_);
  EXPECT_EQ(Await(call), kTransferred);
  EXPECT_EQ(call->attempts.size(), 1U);
  EXPECT_EQ(Balances(leader_), "-5 5");
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, NothingHappensIfTheLeaderIsLostBeforeTheCommit) {
  TransferUntil("LastRun");
  Kill(leader_);
  EXPECT_LT(WaitUs(), 500'000U);
  EXPECT_EQ(BalancesAtRest(), "0 0");
}

TEST_F(TransactionScenario, AnchorDeliversThePartsIfTheLeaderIsLostAfterTheCommit) {
  TransferUntil("Commit");
  Kill(leader_);
  EXPECT_EQ(Balances(other_), "-5 5");
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, AnotherHomeOfTheAnchorDeliversThePartsIfItsCoordinatorIsLost) {
  TransferUntil("LastRun");
  cluster().network().SetSlow(anchor_, leader_, 100'000);
  RunUntilTraced(" Commit ");
  RunFor(5'000);
  Kill(anchor_);
  RunFor(5'000);
  EXPECT_EQ(Balances(other_), "-5 5");
  EXPECT_GT(Hits("transaction finished from its commit record"), 0U);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, SlotGoesOnUnderANewActorAndTakesItsPartMuchLater) {
  CommitOnOneNode();
  EXPECT_LT(WaitUs(), 500'000U);
  EXPECT_EQ(Await(Transfer()), kTransferred);
  RunFor(10'000'000);
  EXPECT_EQ(BalancesAtRest(), "-10 10");
}

// The anchor's coordinator reaches only the node that prunes. So it cannot get its record onto W nodes.
TEST_F(TransactionScenario, NothingIsPrunedWhileARecordHasTheNextEvent) {
  CommitOnOneNode();
  Kill(other_);
  Cut(anchor_, other_, false);
  cluster().StartNode(other_);
  cluster().StartNode(anchor_);
  RunFor(20'000'000);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, LoneHomeKeepsThePartsOfARecordThatItCannotCopy) {
  CommitOnOneNode();
  Cut(anchor_, other_, false);
  cluster().StartNode(anchor_);
  RunFor(kDetectionUs);
  EXPECT_EQ(node(anchor_).ShardOf(slot()).commit_records(), 1U);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

// The two homes with the record restart with different rows lost. Only together can they repair the slot.
TEST_F(TransactionScenario, NothingIsPrunedWhileADamagedSlotHasARecord) {
  const std::set<size_t> damaged = {anchor_, home(1)};
  for (const size_t one : damaged) {
    const auto lost = replication::KeyRange::Under(storage::KeyPrefix(0, NodeName(one)));
    replication::NoteLoss(slot(), {.rows = {lost}}, &node(one).StoreOf(slot()));
    node(one).disk().NoteDamage();
  }
  const Call* call = TransferUntil("Commit");
  Isolate(damaged);
  RunFor(5'000);
  for (const size_t one : damaged) Kill(one);
  EXPECT_TRUE(Await(call).starts_with("-UNKNOWN")) << Seen(*call);
  Kill(other_);
  cluster().StartNode(other_);
  Cut(anchor_, home(1));
  for (const size_t one : damaged) {
    Cut(one, other_, false);
    cluster().StartNode(one);
  }
  RunFor(20'000'000);
  ASSERT_TRUE(node(anchor_).ShardOf(slot()).context().slots->At(slot()).is_aside());
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

// The only copy of the record is a hint, on a node that reaches no home of the anchor for a long time.
TEST_F(TransactionScenario, NothingIsPrunedWhileAHintedRecordHasTheNextEvent) {
  leader_ = anchor_;
  Isolate({home(1), home(2)});
  RunFor(kDetectionUs);
  cluster().network().SetSlow(other_, anchor_, 10'000);
  Transfer();
  RunUntilTraced(NodeName(anchor_) + " -> " + NodeName(other_successor_) + " | hint for");
  for (const size_t lost : {anchor_, other_}) cluster().CrashNode(lost, 0, 1000);
  Kill(other_successor_);
  cluster().Heal();
  for (size_t i = 0; i < 3; ++i) Cut(other_successor_, home(i));
  RunFor(20'000'000);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, RecordStaysWhileAPartFindsNoHome) {
  leader_ = home(1);
  const Call* call = TransferUntil("Commit");
  for (const size_t lost : {other_, other_successor_, home(2)}) Kill(lost);
  EXPECT_EQ(Await(call), kTransferred);
  RunFor(kDetectionUs);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

// The part is on one disk only, so the record must outlive that disk.
TEST_F(TransactionScenario, RecordStaysWhileALoneHomeCannotCopyItsPart) {
  leader_ = home(1);
  const Call* call = TransferUntil("Apply");
  Isolate({other_});
  for (const size_t lost : {other_successor_, home(2)}) Kill(lost);
  RunFor(5'000);
  Kill(other_);
  EXPECT_EQ(Await(call), kTransferred);
  Isolate({other_}, false);
  cluster().StartNode(other_);
  RunFor(2 * kDetectionUs);
  EXPECT_EQ(Count(other_), ":2\r\n");
  EXPECT_EQ(node(anchor_).ShardOf(slot()).commit_records(), 1U);
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, FallbacksTakeTheHintOfALatePart) {
  const Call* call = TransferUntil("Commit");
  Kill(other_);
  Kill(other_successor_);
  EXPECT_EQ(Await(call), kTransferred);
  EXPECT_EQ(Count(leader_), ":2\r\n");
  EXPECT_EQ(BalancesAtRest(), "-5 5");
}

TEST_F(TransactionScenario, HoldEndsWithItsLeaseIfOnlyAStepIsMissing) {
  TransferUntil("LastRun");
  cluster().network().SetSlow(leader_, anchor_, 2'500'000);
  EXPECT_LT(WaitUs(), 1'510'000U);
  Settle();
}

// The coordinator stays the same, so the new placement need not wait. A busy slot may never be without a
// hold.
TEST(GrowthScenario, HeldSlotGetsANewPlacement) {
  Options options = Scenario::Sizes();
  options.nodes = 2;
  options.transfer = true;
  options.whole_ring = false;
  options.shard.takes_guesses = false;
  Scenario s(options);
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const Call* call = s.Send(
      s.home(1), {"EVAL", "for i = 1, 2000 do local n = redis.call('INCR', ARGV[1]) end", "0", s.Key('a')});
  ASSERT_TRUE(s.cluster().Join());
  s.RunFor(1'500'000);
  ASSERT_FALSE(call->reply);
  EXPECT_EQ(s.cluster().Homes(s.slot()).size(), 3U);
  s.Settle();
  EXPECT_EQ(call->attempts.size(), 1U);
  EXPECT_EQ(s.Do(2, 'a', "GET"), "$4\r\n2000\r\n");
}

// A newcomer gives up its share just after it has asked for the slot's second placement, and gets it anyway.
TEST(GrowthScenario, UnwantedPlacementDoesNotStallItsSlot) {
  Options options = Scenario::Sizes();
  options.nodes = 1;
  options.spares = 3;
  options.transfer = true;
  options.whole_ring = false;
  Mark::ResetAll();
  const std::string rare_moment = "event for a slot that is not ours";
  for (uint64_t seed = 1; seed <= 6 || (seed <= 100 && Times(rare_moment) == 0); ++seed) {
    Scenario s(options, seed);
    s.Do(0, 'a', "SET", {"0"});
    s.RunFor(2'000'000);
    while (s.cluster().Join()) continue;
    s.RunUntilTraced("transfer? s" + std::to_string(s.slot()) + "/1");
    for (size_t newcomer = 1; newcomer <= 3; ++newcomer) {
      s.cluster().network().SetSlow(newcomer, 0, 120'000);
      SimNode& node = s.cluster().node(newcomer);
      if (node.ShardOf(s.slot()).context().Takes(s.slot())) node.SetWeight(0);
    }
    s.RunUntilTraced("transfer granted s" + std::to_string(s.slot()) + "/");
    s.cluster().network().Heal();
    const Call* read = s.Send(0, 'a', "GET");
    s.RunFor(400'000);
    EXPECT_TRUE(read->succeeded()) << "seed " << seed;
  }
  EXPECT_GT(Times(rare_moment), 0U);
}

TEST(WatchScenario, NoticesAWriteThatIsUndone) {
  Scenario s;
  s.cluster().network().SetSlow(s.home(0), s.away(0), 100'000);
  const Call* watching = s.Send(s.away(0), Command{"CAS", s.Key('a'), s.Key('a')});
  s.RunFor(50'000);  // the reply to WATCH is on its way
  EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"1"}), "+OK\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'a', "DEL"), ":1\r\n");
  EXPECT_EQ(s.Await(watching), "*-1\r\n");
}

}  // namespace
}  // namespace orrery::simulation
