#include "replication/transfer/transfer_source.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "replication/test_net.h"

namespace orrery::replication {
namespace {

/// Node 1 of four, which was alone when the data was written. It must give out two or three placements of
/// each slot.
class TransferSourceTest : public testing::Test, private runtime::Transport {
 protected:
  TransferSourceTest() {
    context_.hybrid = &hybrid_;
    context_.outbox = &outbox_;
    context_.placements.SetFounders(
        std::make_shared<const ring::Ring>(ring::Ring::Build({{NodeId{1}, 1, "", 0}}, 3)));
    net_.LinkAll();
  }
  void Send(NodeId, std::string frame) override { frames_.push_back(std::move(frame)); }

  void SetFeatureLevel(uint32_t level) {
    auto view = std::make_shared<ClusterView>(*context_.view);
    view->feature_level = level;
    context_.view = std::move(view);
  }
  void Ask(NodeId target, uint8_t index, uint64_t version) {
    source_.OnAsk(target, TransferAskMessage{slot_, index, version, context_.slots->At(slot_).clock()});
  }
  void Tick() {
    net_.clock.Advance(100'000);
    context_.pace.Tick(net_.clock.MonotonicUs(), true);
    source_.Tick(net_.clock.MonotonicUs());
    EndTurn();
    EndTurn();  // after the sync
  }
  void EndTurn() {
    for (const SlotId slot : book_.TakeSynced()) source_.OnPrepared(slot);
    coordinator_.BeforeCommit();
    source_.BeforeCommit();
    synced_turns_ += source_.needs_sync() ? 1 : 0;
    coordinator_.AfterCommit();
    book_.AfterCommit();
    source_.AfterCommit();
  }

  TestNet net_{4};
  ShardContext& context_ = net_.node(1).context;
  causality::HybridClock hybrid_{300'000};
  Outbox outbox_{this};
  Coordinator coordinator_{&context_, &net_.node(1).catch_up, &net_.node(1).hints};
  OwnershipSync book_{&context_, [](const auto& done) { done(Status::Ok()); }};
  TransferSource source_{&context_, &net_.node(1).catch_up, &coordinator_, &book_};
  std::vector<std::string> frames_;
  int synced_turns_ = 0;
  /// A slot that node 1 must leave: it gives away its own placement and two new ones.
  const SlotId slot_ = net_.SlotOf(1, false);
  const std::vector<NodeId> wanted_{net_.view->ring->Homes(slot_).begin(),
                                    net_.view->ring->Homes(slot_).end()};
};

TEST_F(TransferSourceTest, GivesItsPlacementToTheAssignedNode) {
  SetFeatureLevel(kCurrentFeatureLevel);
  Ask(wanted_[0], 0, 0);
  Tick();
  const Placement placement = context_.placements.PlacementAt(slot_, 0);
  EXPECT_EQ(placement.owner, wanted_[0]);
  EXPECT_EQ(placement.version, 1u);
  EXPECT_EQ(placement.source, NodeId{1});
  EXPECT_FALSE(placement.in_service);
  EXPECT_EQ(synced_turns_, 0);
}

TEST_F(TransferSourceTest, SyncsItsLastEventsWhileAMemberIsOfAnOlderRelease) {
  SetFeatureLevel(kUnsyncedGrantsLevel - 1);
  Ask(wanted_[0], 0, 0);
  Tick();
  EXPECT_EQ(synced_turns_, 1);
}

// Regression: the last request before each tick displaced a request for another placement of the slot.
// Placements are added one at a time, so the last request could never be granted.
TEST_F(TransferSourceTest, RequestsForOneSlotDoNotDisplaceEachOther) {
  for (int i = 0; i < 3; ++i) {
    Ask(wanted_[0], 0, 0);
    Ask(wanted_[2], 2, 0);
    Tick();
  }
  EXPECT_EQ(context_.placements.PlacementAt(slot_, 0).owner, wanted_[0]);
  EXPECT_FALSE(context_.placements.PlacementAt(slot_, 2).owner);
}

TEST_F(TransferSourceTest, AnotherPlacementWaitsUntilTheFirstOneIsInService) {
  Ask(wanted_[0], 0, 0);
  Tick();
  Ask(wanted_[1], 1, 0);
  Tick();
  EXPECT_FALSE(context_.placements.PlacementAt(slot_, 1).owner);
}

}  // namespace
}  // namespace orrery::replication
