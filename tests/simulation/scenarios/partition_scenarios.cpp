// Network partitions in which both sides keep working.

#include <array>

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

TEST(PartitionScenario, CountersOfBothSidesAddUp) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.Isolate({s.home(0), s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'b', "INCR"), ":2\r\n");
  EXPECT_EQ(s.Do(s.away(1), 'b', "INCR"), ":3\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.away(0), 'b', "GET"), "$1\r\n4\r\n");
}

// Writes on both sides become siblings. A write with the context of both replaces both.
TEST(PartitionScenario, ValuesOfBothSidesBecomeSiblings) {
  Scenario s;
  s.Isolate({s.home(0), s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"left"}), "+OK\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'c', "SET", {"right"}), "+OK\r\n");
  s.Settle();
  const std::string both = s.Do(s.away(0), 'c', "DGET");
  EXPECT_NE(both.find("left"), std::string::npos) << both;
  EXPECT_NE(both.find("right"), std::string::npos) << both;
  const size_t begin = both.find("\r\n", both.find('$')) + 2;
  const std::string context = both.substr(begin, both.find("\r\n", begin) - begin);
  s.Do(s.away(1), 'c', "DPUT", {context, "merged"});
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'c', "GET"), "$6\r\nmerged\r\n");
}

// The deletion also wins when the home returns and its hints arrive.
TEST(PartitionScenario, DeletedKeyStaysDeletedWhenAHomeReturns) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'a', "SET", {"7"}), "+OK\r\n");
  s.RunFor(100'000);
  s.Isolate({s.home(2)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'a', "INCR"), ":8\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'a', "DEL"), ":1\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'a', "GET"), "$-1\r\n");
}

// Regression: at the end of a partition, the first home got requests before its loop knew that the other
// nodes were back. It refused them for lack of a quorum.
TEST(PartitionScenario, HomeThatIsLateToNoticeItsPeersRefusesNothing) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  Scenario s(options);
  EXPECT_EQ(s.Do(s.home(1), 'b', "INCR"), ":1\r\n");
  SimNode& first = s.cluster().node(s.home(0));
  const std::array peers = {s.cluster().node(s.home(1)).id(), s.cluster().node(s.home(2)).id()};
  while (first.view().IsAlive(peers[0]) || first.view().IsAlive(peers[1])) {
    for (const NodeId peer : peers) first.Suspect(peer, 50'000);
    s.RunFor(10'000);
  }
  const std::array calls = {s.Send(s.home(1), 'b', "INCR"), s.Send(s.home(1), 'b', "GET")};
  EXPECT_EQ(s.Await(calls[0]), ":2\r\n");
  EXPECT_EQ(s.Await(calls[1]), "$1\r\n2\r\n");
  s.Settle();
}

// Sets a key that expires after a partition has been noticed.
void SetExpiringKey(Scenario& s) {
  EXPECT_EQ(s.Do(s.home(0), 'e', "SET", {"7", "PX", std::to_string(kNoticedUs / 1000 + 2000)}), "+OK\r\n");
  s.RunFor(100'000);
}

TEST(PartitionScenario, KeyThatTheOtherSideKeepsAliveIsNotPurged) {
  Scenario s;
  SetExpiringKey(s);
  s.Isolate({s.home(2), s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(2), 'e', "PERSIST"), ":1\r\n");
  s.RunFor(kNoticedUs);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(0), 'e', "GET"), "$1\r\n7\r\n");
}

TEST(PartitionScenario, TwoOfThreeNodesPurgeAKeyOnce) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  Scenario s(options);
  const uint64_t before = Times("expired rows are purged");
  SetExpiringKey(s);
  s.Isolate({s.home(0)});
  s.RunFor(2 * kNoticedUs);
  EXPECT_EQ(Times("expired rows are purged"), before + 1);
  s.Settle();
  EXPECT_EQ(Times("expired rows are purged"), before + 1);
}

TEST(PartitionScenario, IncrementDuringAPartitionSurvivesADeletionOnTheOtherSide) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'a', "INCR"), ":1\r\n");
  s.RunFor(100'000);
  s.Isolate({s.home(0), s.away(0)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'a', "INCR"), ":2\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'a', "DEL"), ":1\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(1), 'a', "GET"), "$1\r\n1\r\n");
}

// While home(1) receives events only from home(0), reads through home(`entry`) need no probe of their own,
// which `spared` counts. Then home(1) receives an event from home(2), which the coordinator and its fallbacks
// cannot reach.
void ExpectReadSeesWhatCameToTheOtherHome(size_t entry, uint64_t replication::ShardStats::* spared) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"old"}), "+OK\r\n");
  s.Isolate({s.home(0), s.home(1)});
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(s.Do(s.home(entry), 'c', "GET"), "$3\r\nold\r\n");
  const auto& stats = s.cluster().node(s.home(0)).ShardOf(s.slot()).stats();
  const uint64_t before = stats.*spared;
  EXPECT_EQ(s.Do(s.home(entry), 'c', "GET"), "$3\r\nold\r\n");
  EXPECT_EQ(stats.*spared, before + 1);

  EXPECT_EQ(s.Do(s.home(2), 'c', "SET", {"new"}), "+OK\r\n");
  s.Cut(s.home(1), s.home(2), false);
  const auto& at_second = s.cluster().node(s.home(1)).ShardOf(s.slot()).slots();
  const causality::SlotClock old = at_second.Find(s.slot())->clock();
  for (int i = 0; i < 200'000 && at_second.Find(s.slot())->clock() == old; ++i) s.RunFor(50);
  const auto& at_first = s.cluster().node(s.home(0)).ShardOf(s.slot()).slots();
  ASSERT_EQ(at_first.Find(s.slot())->clock(), old) << "the read itself has to fetch the event";
  EXPECT_EQ(s.Do(s.home(entry), 'c', "GET"), "$3\r\nnew\r\n");
  s.Settle();
}

// Reads normally share one probe per turn to another home. They need separate probes as soon as that home has
// received an event from a third one.
TEST(PartitionScenario, ReadSeesAnEventThatAnotherHomeGotFromAThirdHome) {
  ExpectReadSeesWhatCameToTheOtherHome(0, &replication::ShardStats::probes_joined);
}

// The same for the entry node, if it is a home: it reports its state together with the read.
TEST(PartitionScenario, ReadSeesAnEventThatItsEntryNodeGotFromAThirdHome) {
  ExpectReadSeesWhatCameToTheOtherHome(1, &replication::ShardStats::probes_spared);
}

// The entry node is a home, so the write is acknowledged as soon as this node has it. The coordinator need
// not receive an acknowledgement first.
TEST(PartitionScenario, WriteThroughAHomeDoesNotWaitForAnAcknowledgementToTheCoordinator) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(1), 'c', "SET", {"old"}), "+OK\r\n");
  s.RunFor(100'000);
  const auto& shard = s.cluster().node(s.home(0)).ShardOf(s.slot());
  const uint64_t made = shard.stats().events_made;
  const Call* write = s.Send(s.home(1), 'c', "SET", {"new"});
  for (int i = 0; i < 10'000 && shard.stats().events_made == made; ++i) s.RunFor(10);
  ASSERT_EQ(shard.stats().events_made, made + 1);
  for (const size_t home : {s.home(1), s.home(2)}) s.cluster().SetBlocked(home, s.home(0), true);
  s.RunFor(3'000);
  EXPECT_EQ(Scenario::Seen(*write), "+OK\r\n");
  EXPECT_GT(s.cluster().node(s.home(1)).ShardOf(s.slot()).stats().replies_held, 0u);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'c', "GET"), "$3\r\nnew\r\n");
}

// home(0) increments the counter before it notices the partition. That makes a later version of the cell that
// the other side deletes, so it is deleted, too.
TEST(PartitionScenario, MergeAlsoDeletesALaterVersionOfADeletedCount) {
  Options options = Scenario::Sizes();
  options.shard.backlog_bytes_max = 1;
  options.r = 1;  // lets home(0) increment without asking other homes
  Scenario s(options);
  EXPECT_EQ(s.Do(s.home(0), 'a', "INCR"), ":1\r\n");
  s.RunFor(100'000);
  s.Isolate({s.home(0), s.away(0)});
  const Call* second = s.Send(s.home(0), 'a', "INCR");
  s.RunFor(kNoticedUs);
  EXPECT_EQ(Scenario::Seen(*second), ":2\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'a', "DEL"), ":1\r\n");
  // The backlogs are trimmed and no fallback has the events, so the two homes must merge.
  for (const size_t home : {s.home(0), s.home(1)}) {
    for (const char* value : {"v", "w"}) EXPECT_EQ(s.Do(home, 'c', "SET", {value}), "+OK\r\n");
  }
  s.Cut(s.home(0), s.home(1), false);
  s.RunFor(kNoticedUs);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(1), 'a', "GET"), "$-1\r\n");
}

// Without a home in reach, a fallback accepts blind writes and refuses commands that read.
TEST(PartitionScenario, FallbacksAloneAcceptOnlyBlindWrites) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  s.RunFor(100'000);
  s.Isolate({s.away(0), s.away(1)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.away(0), 'c', "SET", {"kept"}), "+OK\r\n");
  EXPECT_EQ(s.Do(s.away(1), 'b', "INCR").substr(0, 12), "-CLUSTERDOWN");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(1), 'c', "GET"), "$4\r\nkept\r\n");
  EXPECT_EQ(s.Do(s.home(1), 'b', "GET"), "$1\r\n1\r\n");
}

// Regression: a fallback that once had no room for hints was never used again. Much later, a write lacked
// that node for its quorum.
TEST(PartitionScenario, FallbackThatHadNoRoomIsUsedAgainLater) {
  Options options = Scenario::Sizes();
  options.shard.hint_bytes_max = 300;
  Scenario s(options);
  s.Isolate({s.home(2), s.away(1)});
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 20; ++i) s.Do(s.home(0), 'c', "SET", {std::string(100, 'x')});
  s.Isolate({s.home(2)}, false);
  s.RunFor(20'000'000);
  s.Isolate({s.home(1), s.home(2)});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"later"}), "+OK\r\n");
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'c', "GET"), "$5\r\nlater\r\n");
}

// The same if the set of nodes that the coordinator reaches does not change. Only the fallback reaches the
// home again and delivers its hints.
TEST(PartitionScenario, FallbackThatHadNoRoomIsAskedAgainAfterAWhile) {
  Options options = Scenario::Sizes();
  options.shard.hint_bytes_max = 300;
  options.w = 3;
  Scenario s(options);
  s.Isolate({s.home(2), s.away(1)});
  s.RunFor(kNoticedUs);
  std::string last = "+OK\r\n";
  for (int i = 0; i < 20 && last == "+OK\r\n"; ++i)
    last = s.Do(s.home(0), 'c', "SET", {std::string(100, 'x')});
  EXPECT_NE(last, "+OK\r\n") << "the hint store should be full";
  s.Cut(s.home(2), s.away(0), false);
  s.RunFor(100'000'000);
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"later"}), "+OK\r\n");
  s.Settle();
}

// Regression: a home acknowledged a write and was lost before the third copy was known. The fallback got only
// the events after that acknowledgement, but the lost home's copy no longer counted.
TEST(PartitionScenario, FallbackGetsTheEventsThatTheLostHomeHadAcknowledged) {
  Options options = Scenario::Sizes();
  options.w = 3;
  Scenario s(options);
  s.Isolate({s.away(1)});
  s.RunFor(kNoticedUs);
  s.cluster().PauseNode(s.home(2));
  const Call* set = s.Send(s.home(0), 'c', "SET", {"v"});
  s.RunFor(20'000);
  s.Isolate({s.home(1)});
  s.RunFor(300'000);
  s.cluster().ResumeNode(s.home(2));
  s.RunFor(kNoticedUs);
  EXPECT_EQ(Scenario::Seen(*set), "+OK\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"w"}), "+OK\r\n");
  s.Settle();
}

uint64_t HitsOf(const std::string& mark) {
  const auto marks = Mark::All();
  const auto found = marks.find(mark);
  return found == marks.end() ? 0 : found->second;
}

// A home may lack more data than fits into one answer. It gets the next part when it has applied the previous
// one.
TEST(PartitionScenario, HomeThatLacksMegabytesGetsThemInRounds) {
  Scenario s;
  s.Isolate({s.home(2), s.away(0), s.away(1)});
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {std::string(200'000, static_cast<char>('a' + i % 26))}),
              "+OK\r\n");
  }
  const uint64_t before = HitsOf("what a peer lacks goes in several rounds");
  s.Settle();
  EXPECT_GT(HitsOf("what a peer lacks goes in several rounds"), before);
  EXPECT_EQ(s.Do(s.home(2), 'c', "STRLEN"), ":200000\r\n");
}

// A home is paused in the middle of a merge. When it resumes, its source has dropped the image, so it asks
// for a new one.
TEST(PartitionScenario, MergeWhoseImageIsGoneStartsAgain) {
  Options options = Scenario::Sizes();
  options.shard.merge_part_bytes = 1;
  options.shard.backlog_bytes_max = 1;
  Scenario s(options);
  s.cluster().CrashNode(s.home(2), SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 40; ++i) s.Do(s.home(0), 'd', "ESET", {"e" + std::to_string(i), "v"});
  // The fallbacks lose their hints, too, so that only a merge can bring the events.
  s.cluster().CrashNode(s.away(0), 0, 1000);
  s.cluster().CrashNode(s.away(1), 0, 1000);
  s.cluster().StartNode(s.home(2));
  const auto merging = [&] {
    return s.cluster().node(s.home(2)).ShardOf(s.slot()).catch_up().Merging(s.slot());
  };
  for (int i = 0; i < 5'000 && !merging(); ++i) s.RunFor(1'000);
  ASSERT_TRUE(merging());
  s.RunFor(3'000);
  const uint64_t before = HitsOf("merge source has dropped the image");
  s.cluster().PauseNode(s.home(2));
  s.RunFor(60'000'000);
  s.cluster().ResumeNode(s.home(2));
  s.RunFor(100'000);
  EXPECT_GT(HitsOf("merge source has dropped the image"), before);
  s.Settle();
  EXPECT_EQ(s.Do(s.home(2), 'd', "EGET", {"e7"}), "$1\r\nv\r\n");
}

// A home that was isolated compares its rows with an image whose clock covers an addition and its removal.
// Neither side has the row, so the range counts as equal. Then the addition arrives from another node. The
// removal never will, because the image's clock already covers it.
TEST(PartitionScenario, AdditionThatArrivesDuringAMergeIsRemovedAsInTheImage) {
  Options options = Scenario::Sizes();
  options.shard.merge_whole_bytes = options.shard.merge_leaf_bytes = 0;
  options.shard.merge_fanout = 2;
  options.shard.backlog_bytes_max = 1;
  size_t during_the_merge = 0;
  for (uint64_t moment = 0; moment < 12; ++moment) {
    Scenario s(options);
    const size_t late = s.home(2);
    for (const char* member : {"a", "b", "c", "d", "e", "f"}) s.Do(s.home(0), 'm', "SADD", {member});
    s.RunFor(3'000'000);
    s.Isolate({late});
    s.RunFor(kNoticedUs);
    const causality::Dot addition{s.cluster().node(s.home(0)).actor(), 7};
    EXPECT_EQ(s.Do(s.home(0), 'm', "SADD", {"passing"}), ":1\r\n");
    EXPECT_EQ(s.Do(s.home(0), 'm', "SREM", {"passing"}), ":1\r\n");
    EXPECT_EQ(s.Do(s.home(0), 'm', "SADD", {"g"}), ":1\r\n");
    const causality::Event* event = s.checkers().history().Find(s.slot(), addition);
    ASSERT_NE(event, nullptr);
    const replication::EventMessage message{0, causality::MakeEventPtr(*event)};

    s.Cut(s.home(1), late, false);
    SimNode& node = s.cluster().node(late);
    replication::Shard& shard = node.ShardOf(s.slot());
    const auto merging = [&] { return shard.catch_up().Merging(s.slot()); };
    for (int i = 0; i < 100'000 && !merging(); ++i) s.cluster().Step();
    ASSERT_TRUE(merging());
    for (uint64_t i = 0; i < moment; ++i) s.cluster().Step();
    during_the_merge += merging() ? 1 : 0;
    const NodeId from = s.cluster().node(s.away(0)).id();
    node.Run(s.slot() % node.loops(), [&] { shard.OnMessage(from, message); });
    s.Settle();
    EXPECT_EQ(s.Do(late, 'm', "SISMEMBER", {"passing"}), ":0\r\n");
  }
  EXPECT_GT(during_the_merge, 0u);
}

// A fallback first replaces one absent home. That home comes back but has not received the event yet, and the
// fallback replaces a second home as well. It still has only one disk, so it counts as one copy.
TEST(PartitionScenario, FallbackThatReplacesASecondHomeIsStillOneCopy) {
  Options options = Scenario::Sizes();
  options.w = 3;
  options.r = 1;
  options.shard.request_timeout_us = 5'000'000;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    Scenario s(options, seed);
    const size_t coordinator = s.home(0), first = s.home(1), second = s.home(2), fallback = s.away(0);
    s.Isolate({first, s.away(1)});
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(coordinator, 'c', "SET", {"u"}), "+OK\r\n");
    s.cluster().PauseNode(second);
    const Call* set = s.Send(coordinator, 'c', "SET", {"v"});
    s.RunFor(20'000);
    s.Isolate({first}, false);
    for (const size_t peer : {coordinator, fallback}) s.cluster().network().SetSlow(peer, first, 3'000'000);
    s.RunFor(2'000'000);
    EXPECT_EQ(Scenario::Seen(*set), "no answer");
    s.cluster().ResumeNode(second);
    s.RunFor(2'000'000);
    EXPECT_EQ(Scenario::Seen(*set), "+OK\r\n");
    s.Settle();
  }
}

// The first of two writes is too large for the fallback's hint store, the second would fit. Accepting the
// second hint would acknowledge both writes.
TEST(PartitionScenario, FallbackRefusesHintsAfterOneThatDidNotFit) {
  Options options = Scenario::Sizes();
  options.shard.hint_bytes_max = 300;
  options.w = 3;
  options.r = 1;
  Scenario s(options);
  s.Isolate({s.home(2), s.away(1)});
  s.RunFor(kNoticedUs);
  const Call* large = s.Send(s.home(0), 'c', "SET", {std::string(400, 'x')});
  const Call* small = s.Send(s.home(0), 'a', "SET", {"v"});
  s.RunFor(2'000'000);
  EXPECT_NE(Scenario::Seen(*large), "+OK\r\n");
  EXPECT_NE(Scenario::Seen(*small), "+OK\r\n");
  s.Settle();
}

// A coordinator that reaches no other node gives an element to a blocked client. The client must get an
// UNKNOWN error. If it kept waiting, it would get another element, and the first one would be lost.
TEST(PartitionScenario, BlockedClientIsToldThatItsElementMayBeLost) {
  Options options = Scenario::Sizes();
  options.r = 1;
  Scenario s(options);
  const size_t coordinator = s.home(0);
  const Call* pop = s.Send(coordinator, 'k', "BLPOP", {"0"});
  s.RunFor(100'000);
  s.Isolate({coordinator});
  const Call* push = s.Send(coordinator, 'k', "RPUSH", {"first"});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(Scenario::Seen(*push).substr(0, 8), "-UNKNOWN");
  EXPECT_EQ(Scenario::Seen(*pop).substr(0, 8), "-UNKNOWN");
  s.Isolate({coordinator}, false);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(coordinator, 'k', "RPUSH", {"second"}), ":1\r\n");
  s.RunFor(1'000'000);
  s.Settle();
}

// Two fallbacks keep hints for only two of the three homes. These take several slow rounds, so the last ones
// arrive after the homes have compared their slots.
TEST(HintScenario, HomeWithoutAHintDoesNotWaitForAntiEntropy) {
  Options options = Scenario::Sizes();
  options.shard.anti_entropy_interval_us = 3'600'000'000;
  options.shard.hint_bytes_max = size_t{64} << 20;
  Scenario s(options);
  s.RunFor(2'000'000);
  s.Isolate({s.away(0), s.away(1)});
  s.RunFor(kNoticedUs);
  for (int i = 0; i < 80; ++i)
    ASSERT_EQ(s.Do(s.away(0), 'a', "SET", {std::to_string(i) + std::string(60'000, 'x')}), "+OK\r\n");
  for (size_t i = 0; i < 6; ++i) s.cluster().network().SetSlow(s.away(i / 3), s.home(i % 3), 700'000);
  s.Isolate({s.away(0), s.away(1)}, false);
  s.RunFor(2 * kNoticedUs);
  for (size_t i = 0; i < 3; ++i) {
    const auto& replica = s.cluster().node(s.home(i)).ShardOf(s.slot()).slots().At(s.slot());
    EXPECT_EQ(replica.clock().Get(s.cluster().node(s.away(0)).actor()), 80U) << i;
  }
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
