#include "replication/slots/remote_changes.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "replication/replica/slot_table.h"
#include "replication/test_replica.h"

namespace orrery::replication {
namespace {

const NodeId kSelf{1};
const NodeId kFirstHome{2};
const NodeId kOtherHome{3};

/// Three nodes, all of them homes of every slot, from the first one's point of view.
class RemoteChangesTest : public testing::Test {
 protected:
  RemoteChangesTest() {
    std::vector<ring::RingMember> members;
    for (const NodeId id : {kSelf, kFirstHome, kOtherHome}) members.emplace_back().id = id;
    placements_.SetFounders(std::make_shared<const ring::Ring>(ring::Ring::Build(members, 3)));
  }

  SlotId SlotOf(NodeId first) const {
    SlotId slot = 0;
    while (placements_.Owners(slot).front() != first) ++slot;
    return slot;
  }

  OwnershipTable placements_;
  RemoteChanges changes_{&placements_, kSelf, 6};
};

TEST_F(RemoteChangesTest, EventFromTheFirstHomeIsNotRemote) {
  const uint64_t before = changes_.CountOf(kFirstHome);
  changes_.Note(SlotOf(kFirstHome), kFirstHome);
  EXPECT_EQ(changes_.CountOf(kFirstHome), before);
  changes_.Note(SlotOf(kFirstHome), kOtherHome);
  EXPECT_NE(changes_.CountOf(kFirstHome), before);
}

TEST_F(RemoteChangesTest, ChangeWithoutASenderIsRemote) {
  const uint64_t before = changes_.CountOf(kFirstHome);
  changes_.Note(SlotOf(kFirstHome), NodeId());
  EXPECT_NE(changes_.CountOf(kFirstHome), before);
}

TEST_F(RemoteChangesTest, EachFirstHomeHasItsOwnCount) {
  const uint64_t before = changes_.CountOf(kOtherHome);
  changes_.Note(SlotOf(kFirstHome), kOtherHome);
  changes_.Note(SlotOf(kSelf), kOtherHome);
  EXPECT_EQ(changes_.CountOf(kOtherHome), before);
}

TEST_F(RemoteChangesTest, PlacementWithANewOwnerChangesAllCounts) {
  const std::vector<uint64_t> before = {changes_.CountOf(kFirstHome), changes_.CountOf(kOtherHome)};
  const SlotId slot = SlotOf(kFirstHome);
  ASSERT_TRUE(placements_.Merge({slot, 0, {1, NodeId{4}, true, kFirstHome}}));
  EXPECT_NE(changes_.CountOf(kFirstHome), before[0]);
  EXPECT_NE(changes_.CountOf(kOtherHome), before[1]);
  EXPECT_FALSE(changes_.Covers(slot, kFirstHome));
  EXPECT_TRUE(changes_.Covers(slot, NodeId{4}));
}

TEST_F(RemoteChangesTest, NewFoundersRingChangesAllCounts) {
  const uint64_t before = changes_.CountOf(kFirstHome);
  std::vector<ring::RingMember> members(2);
  members[0].id = kSelf;
  members[1].id = kOtherHome;
  placements_.SetFounders(std::make_shared<const ring::Ring>(ring::Ring::Build(members, 2)));
  EXPECT_NE(changes_.CountOf(kFirstHome), before);
}

TEST_F(RemoteChangesTest, NoCountIsZeroAndIncarnationsDiffer) {
  EXPECT_NE(RemoteChanges(&placements_, kSelf, 0).CountOf(kFirstHome), 0u);
  EXPECT_NE(RemoteChanges(&placements_, kSelf, 6).CountOf(kFirstHome),
            RemoteChanges(&placements_, kSelf, 8).CountOf(kFirstHome));
}

// Every change of a slot in the table changes the counts, except for an event from the first home.
TEST_F(RemoteChangesTest, SlotTableRecordsItsChanges) {
  constexpr SlotId kSlot = TestReplica::kSlot;
  const NodeId first = placements_.Owners(kSlot)[0];
  const NodeId self = placements_.Owners(kSlot)[1];
  const NodeId other = placements_.Owners(kSlot)[2];
  RemoteChanges changes(&placements_, self, 6);
  TestReplica maker({first, 1});
  TestReplica other_maker({other, 1});
  TestReplica replica({self, 1});
  replica.slots().CountRemote(&changes);
  const auto counts = [&](const auto& change) {
    const uint64_t before = changes.CountOf(first);
    change();
    return changes.CountOf(first) != before;
  };
  const auto apply = [&](TestReplica* source, NodeId by) {
    const auto encoded = source->Run([](storage::Transaction* work) {
      work->Clear(StringRow("k"));
      work->AddValue(StringRow("k"), "v");
    });
    causality::Event event;
    ASSERT_TRUE(causality::DecodeEvent(encoded->bytes, &event));
    ASSERT_TRUE(replica.slots().Apply(event, encoded, by).ok());
  };
  EXPECT_FALSE(counts([&] { apply(&maker, first); }));
  EXPECT_TRUE(counts([&] { apply(&maker, other); }));
  EXPECT_TRUE(counts([&] { apply(&maker, {}); }));
  EXPECT_TRUE(counts([&] { apply(&other_maker, other); }));
  EXPECT_TRUE(counts([&] { apply(&other_maker, first); }))
      << "forwarded by the first home, whose clock may lack the event";
  EXPECT_TRUE(counts([&] { replica.slots().PruneIncarnations(kSlot, {}); }));
  EXPECT_TRUE(counts([&] { replica.slots().SetAside(kSlot); }));
  EXPECT_TRUE(counts([&] { replica.slots().Drop(kSlot); }));
  EXPECT_TRUE(counts([&] { replica.slots().Touch(kSlot); }));
  EXPECT_TRUE(counts([&] {
    EXPECT_NE(replica.Run([](storage::Transaction* work) { work->AddValue(StringRow("k"), "w"); }), nullptr);
  }));
}

}  // namespace
}  // namespace orrery::replication
