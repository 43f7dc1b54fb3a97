// Large writes and merges on disks that have their reserve, but little more (WriteRoom).

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

using testing::StartsWith;

// Regression: one large write filled the disks of all homes, although each had more than its reserve.
TEST(DiskRoomScenario, WriteThatTheDiskCannotHoldIsRefused) {
  Options options = Scenario::Sizes();
  options.slots = 2;
  Scenario s(options);
  const auto ask = [&](size_t entry, const Command& command) { return s.Await(s.Send(entry, command)); };
  for (const size_t node : {s.home(0), s.away(0)})
    s.cluster().node(node).ShowDiskSpace({.total = 16 << 20, .free = 8 << 20});
  s.RunFor(kNoticedUs);
  const auto tagged = [&](const std::string& name) { return name + s.Key('a'); };
  const std::string too_large(2200 << 10, 'v'), large(1100 << 10, 'v');
  EXPECT_THAT(ask(s.away(1), {"SET", tagged("1"), too_large}), StartsWith("-OOM"));
  EXPECT_EQ(ask(s.away(1), {"SET", tagged("2"), large}), "+OK\r\n");
  // A transaction needs twice the room.
  const std::string far = "3" + s.cluster().KeysOf(s.cluster().slots().back())[0];
  EXPECT_THAT(ask(s.away(0), {"RENAME", tagged("2"), far}), StartsWith("-OOM"));
  EXPECT_EQ(ask(s.away(0), {"EXISTS", tagged("1"), far}), ":0\r\n");
  EXPECT_EQ(ask(s.away(0), {"DEL", tagged("2")}), ":1\r\n");
}

TEST(DiskRoomScenario, RoomStaysTakenWhileTheValueMayBeFlushed) {
  Scenario s;
  s.cluster().node(s.home(0)).ShowDiskSpace({.total = 64 << 20, .free = 32 << 20});
  s.RunFor(kNoticedUs);
  const auto& taken = s.cluster().node(s.home(0)).loop(0).shared().fill.disk_room_taken;
  const Call* call = s.Send(s.home(0), {"SET", "1" + s.Key('a'), std::string(7 << 20, 'v')});
  while (taken == 0) ASSERT_TRUE(!call->reply && s.cluster().Step());
  s.RunFor(300'000);
  EXPECT_GT(taken, 0u);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(taken, 0u);
}

// Regression: both commands passed the check, because each took its room only after its breaks.
TEST(DiskRoomScenario, OnlyOneOfTwoLongCommandsGetsTheRoom) {
  Options options = Scenario::Sizes();
  options.nodes = options.loops = 1;
  options.slots = 2;
  options.shard.slices = {.unsliced_max = 1, .slice = 64};
  options.shard.rows_between_breaks = 8;
  Scenario s(options);
  s.cluster().node(0).ShowDiskSpace({.total = 16 << 20, .free = 8 << 20});
  s.RunFor(kNoticedUs);
  std::vector<const Call*> calls;
  for (const SlotId slot : s.cluster().slots()) {
    Command command = {"HSET", "1" + s.cluster().KeysOf(slot)[0]};
    for (int i = 0; i < 300; ++i) command.insert(command.end(), {std::to_string(i), std::string(5000, 'v')});
    calls.push_back(s.Send(0, command));
  }
  EXPECT_THAT((std::vector{s.Await(calls[0]), s.Await(calls[1])}),
              testing::UnorderedElementsAre(":300\r\n", StartsWith("-OOM")));
}

// Regression: the client got OOM from the second coordinator, although the first had applied the write.
TEST(DiskRoomScenario, RepeatedWriteWithoutRoomHasAnUnknownOutcome) {
  Scenario s;
  s.cluster().node(s.home(1)).ShowDiskSpace({.total = 2 << 20, .free = 1 << 20});
  s.RunFor(kNoticedUs);
  const size_t first = s.home(0);
  const Call* call = s.Send(s.away(0), {"SET", "1" + s.Key('a'), std::string(1100 << 10, 'v')});
  while (s.cluster().node(first).ShardOf(s.slot()).stats().events_made == 0) ASSERT_TRUE(s.cluster().Step());
  s.cluster().CrashNode(first, SIZE_MAX, 1000);
  const uint64_t repeated = Times("request tried elsewhere after its coordinator was lost");
  EXPECT_THAT(s.Await(call), StartsWith("-UNKNOWN"));
  EXPECT_GT(Times("request tried elsewhere after its coordinator was lost"), repeated);
}

// The first home has no room for a set of kMembers.
class TightHomeScenario : public LongWorkScenario {
 protected:
  static constexpr int kMembers = 500;

  static Options WithTinyWrites(Options options = WithTinySteps()) {
    options.shard.small_write_bytes = 500;
    options.shard.merge_part_bytes = 200;
    return options;
  }
  explicit TightHomeScenario(const Options& options = WithTinyWrites()) : LongWorkScenario(options) {}

  void Tighten() {
    cluster().node(tight_).ShowDiskSpace({.total = 8000, .free = 4000});
    RunFor(kNoticedUs);
  }
  /// The home is down during the command, and must then merge.
  void Miss(const Command& command) {
    cluster().CrashNode(tight_, SIZE_MAX, 1000);
    RunFor(kNoticedUs);
    Await(Send(home(1), command));
    RunFor(kNoticedUs);
    Restart(home(1));  // empties the backlogs
    Restart(home(2));
    RunFor(kNoticedUs);
    cluster().StartNode(tight_);
  }
  /// The home keeps its rank meanwhile, and then gets the event.
  void MissTheSetInAPartition() {
    Isolate({tight_});
    RunFor(kNoticedUs);
    EXPECT_EQ(Await(Send(home(1), WithMembers("SADD", set_, kMembers))), ":500\r\n");
    Isolate({tight_}, false);
  }
  bool LacksRoom() { return ShardOf(tight_).context().room.Lacks(slot()); }
  void ExpectToStayBehind() {
    RunFor(2 * kNoticedUs);
    EXPECT_EQ(ReplicaOf(tight_).row_count(), 0u);
    EXPECT_TRUE(LacksRoom());
    EXPECT_EQ(Await(Send(tight_, {"SCARD", set_})), ":500\r\n");
  }
  void ExpectToCatchUp() {
    RunUntil([this] { return ReplicaOf(tight_).clock() == ReplicaOf(home(1)).clock() && !LacksRoom(); });
    Settle();
  }

  const size_t tight_ = home(0);
};

// Regression: the merge filled the disk, and did so again after each start.
TEST_F(TightHomeScenario, MergeWaitsUntilTheKeyIsDeleted) {
  Tighten();
  Miss(WithMembers("SADD", set_, kMembers));
  ExpectToStayBehind();
  const auto source_has_no_image = [this](size_t i) {
    return ShardOf(home(i)).catch_up().source().images() == 0;
  };
  RunUntil([&] { return source_has_no_image(1) && source_has_no_image(2); });
  EXPECT_EQ(Do(tight_, 'm', "DEL"), ":1\r\n");
  ExpectToCatchUp();
}

// Regression: the home fetched the slot again and again. That counted as long work, so no time limit ended.
TEST_F(TightHomeScenario, MergeIsNotRepeatedWhileNothingChanges) {
  Tighten();
  Miss(WithMembers("SADD", set_, kMembers));
  ExpectToStayBehind();
  const uint64_t tries = Times("merge without room");
  RunFor(3 * kNoticedUs);
  EXPECT_EQ(Times("merge without room"), tries);
  EXPECT_TRUE(LacksRoom());
  EXPECT_EQ(Do(home(1), 'm', "DEL"), ":1\r\n");
  RunFor(kNoticedUs);
  EXPECT_FALSE(LacksRoom());
  Settle();
}

TEST_F(TightHomeScenario, SmallWritesDoNotKeepTheMergeBusy) {
  Tighten();
  Miss(WithMembers("SADD", set_, kMembers));
  ExpectToStayBehind();
  const uint64_t tries = Times("merge without room");
  for (int second = 0; second < 60; ++second) {
    Do(home(1), 'c', "INCRBY", {"1"});
    RunFor(1'000'000);
  }
  EXPECT_LT(Times("merge without room") - tries, 8u);
  cluster().node(tight_).EnlargeDisk();
  ExpectToCatchUp();
}

// Regression: the coordinator sent the event again and again, and the home dropped it each time.
TEST_F(TightHomeScenario, EventIsNotRepeatedToAHomeWithoutRoom) {
  Tighten();
  MissTheSetInAPartition();
  // Simulated members send no reports.
  for (const size_t i : {1U, 2U}) cluster().node(home(i)).loop(0).shared().fill.peer_disk_room = 3000;
  ExpectToStayBehind();
  const uint64_t dropped = Times("event without room");
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(Await(Send(home(1), {"SCARD", set_})), ":500\r\n");
    RunFor(kNoticedUs);
  }
  EXPECT_EQ(Times("event without room"), dropped);
  cluster().node(tight_).EnlargeDisk();
  ExpectToCatchUp();
}

TEST_F(TightHomeScenario, EventWaitsUntilTheDiskIsEnlarged) {
  Tighten();
  MissTheSetInAPartition();
  ExpectToStayBehind();
  EXPECT_EQ(ShardOf(home(1)).view()->roles.RankOf(cluster().node(tight_).id()), replication::Rank::kStandby);
  cluster().node(tight_).EnlargeDisk();
  ExpectToCatchUp();
}

TEST_F(TightHomeScenario, RowsThatAreFetchedButEqualNeedNoRoom) {
  Await(Send(home(1), WithMembers("SADD", set_, kMembers)));
  RunFor(kNoticedUs);
  Tighten();
  Command removal = {"SREM", set_};
  for (int i = 0; i < kMembers; i += 10) removal.push_back(std::to_string(i));
  Miss(removal);
  RunFor(kNoticedUs);
  ExpectToCatchUp();
}

// Regression: each of two large writes fitted, but not both at once.
TEST_F(TightHomeScenario, WritesShareTheRoomAndGiveItBack) {
  const size_t follower = home(2);
  cluster().node(follower).ShowDiskSpace({.total = 8000, .free = 4000});
  RunFor(kNoticedUs);
  const uint64_t dropped = Times("event without room");
  const std::string value(1000, 'v');
  const Call* first = Send(home(0), {"SET", "1" + set_, value});
  const Call* second = Send(home(0), {"SET", "2" + cluster().KeysOf(cluster().slots().back())[0], value});
  EXPECT_EQ(Await(first), "+OK\r\n");
  EXPECT_EQ(Await(second), "+OK\r\n");
  RunFor(kNoticedUs);
  EXPECT_GT(Times("event without room"), dropped);
  for (const SlotId id : cluster().slots()) EXPECT_EQ(ShardOf(follower).slots().At(id).row_count(), 1u);
}

class TightHomeOfFourScenario : public TightHomeScenario {
 protected:
  TightHomeOfFourScenario() : TightHomeScenario(WithTinyWrites(GrowingFrom(4))) { Tighten(); }
};

TEST_F(TightHomeOfFourScenario, HintIsNotRepeatedAtOnce) {
  const uint64_t dropped = Times("event without room");
  MissTheSetInAPartition();
  ExpectToStayBehind();
  EXPECT_LT(Times("event without room") - dropped, 30u);
  cluster().node(tight_).EnlargeDisk();
  ExpectToCatchUp();
}

TEST_F(TightHomeOfFourScenario, SlotCanMoveToAnotherNode) {
  MissTheSetInAPartition();
  ExpectToStayBehind();
  cluster().node(tight_).SetWeight(0);
  RunFor(5 * kNoticedUs);
  EXPECT_FALSE(ShardOf(tight_).context().IsHome(slot()));
  EXPECT_FALSE(LacksRoom());
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
