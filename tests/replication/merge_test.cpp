// Merges of whole slots between two nodes, including interruptions.

#include <gtest/gtest.h>

#include "replication/test_constants.h"
#include "replication/test_net.h"

namespace orrery::replication {
namespace {

using causality::EventPtr;

ShardOptions ShortBacklog() {
  ShardOptions options;
  options.backlog_bytes_max = 200;
  options.merge_part_bytes = 300;
  return options;
}

/// Two homes. The backlog of the first one is far too short for the events that the second one lacks.
class MergeTest : public ::testing::Test {
 protected:
  void Fill(SlotId slot, int rows) {
    for (int i = 0; i < rows; ++i) {
      const EventPtr event = a_.Set(slot, "key" + std::to_string(100 + i), "value");
      a_.slot(slot).committed().Raise(event->dot);
    }
    a_.EndTurn();
  }
  /// Steps until the second node has received this many parts.
  void StepUntilParts(size_t parts) {
    for (int i = 0; i < 1000 && b_.Received<MergePartMessage>() < parts; ++i) net_.Step();
    ASSERT_EQ(b_.Received<MergePartMessage>(), parts);
  }
  void ExpectSame(SlotId slot = kSlot) {
    EXPECT_EQ(a_.slot(slot).clock(), b_.slot(slot).clock());
    EXPECT_TRUE(a_.Rows(slot) == b_.Rows(slot));
    EXPECT_EQ(a_.slot(slot).digest(), b_.slot(slot).digest());
    EXPECT_FALSE(b_.catch_up.Merging(slot));
  }

  TestNet net_{2, 2, ShortBacklog()};
  TestNode& a_ = net_.node(1);
  TestNode& b_ = net_.node(2);
};

TEST_F(MergeTest, SlotBeyondTheBacklogIsMergedInSeveralParts) {
  Fill(kSlot, 50);
  b_.Set(kSlot, "own", "of b");
  net_.LinkAll();
  net_.Settle();
  ExpectSame();
  EXPECT_GT(b_.Received<MergePartMessage>(), 5u);
  EXPECT_EQ(b_.context.stats.merges_done, 1u);
  EXPECT_GE(b_.context.stats.merge_rows, 50u);
  EXPECT_EQ(a_.Rows(kSlot).size(), 51u) << "rows that only the merging side had stay and are sent back";
  EXPECT_TRUE(a_.peer_clocks[std::pair(b_.id, kSlot)].CoversAll(a_.slot(kSlot).clock()))
      << "the source learns which events are safe now";
}

TEST_F(MergeTest, NothingIsVisibleBeforeTheLastPart) {
  Fill(kSlot, 50);
  net_.LinkAll();
  StepUntilParts(3);
  EXPECT_TRUE(b_.catch_up.Merging(kSlot));
  EXPECT_TRUE(b_.Rows(kSlot).empty());
  EXPECT_TRUE(b_.slot(kSlot).clock().empty());
  net_.Settle();
  ExpectSame();
}

TEST_F(MergeTest, EventsAreStillAppliedOnBothSides) {
  Fill(kSlot, 50);
  net_.LinkAll();
  StepUntilParts(2);
  // The image was taken before these events. One of them removes a row that has not been sent yet.
  const EventPtr late = a_.Set(kSlot, "late", "of a");
  const EventPtr removal = a_.Run(kSlot, [](storage::Transaction* t) { t->Clear(StringRow("key149")); });
  a_.Send(b_.id, EventMessage{0, late});
  const EventPtr own = b_.Set(kSlot, "own", "of b");
  net_.Step();
  EXPECT_EQ(b_.slot(kSlot).clock().Get(b_.context.self), 1u);
  net_.Settle();
  ExpectSame();
  EXPECT_EQ(b_.Rows(kSlot).size(), 51u);
}

TEST_F(MergeTest, LostSourceLeavesNoTraceAndTheMergeStartsAgain) {
  Fill(kSlot, 50);
  net_.LinkAll();
  StepUntilParts(3);
  net_.Unlink(1, 2);
  net_.Settle();
  EXPECT_FALSE(b_.catch_up.Merging(kSlot));
  EXPECT_TRUE(b_.Rows(kSlot).empty());
  EXPECT_TRUE(b_.slot(kSlot).clock().empty());
  net_.Link(1, 2);
  net_.Settle();
  ExpectSame();
  EXPECT_EQ(b_.context.stats.merges_done, 1u);
}

TEST_F(MergeTest, ASilentSourceIsGivenUp) {
  net_.LinkAll();
  net_.Settle();
  b_.catch_up.OnBehind(a_.id, BehindMessage{kSlot});
  EXPECT_TRUE(b_.catch_up.Merging(kSlot));
  net_.clock.Advance(MergeRequester::kPatienceUs + 1);
  b_.Tick();
  EXPECT_FALSE(b_.catch_up.Merging(kSlot));
}

TEST_F(MergeTest, AMalformedPartEndsTheMerge) {
  net_.LinkAll();
  net_.Settle();
  b_.catch_up.OnBehind(a_.id, BehindMessage{kSlot});
  b_.EndTurn();
  net_.Settle();
  EXPECT_EQ(b_.context.stats.merges_done, 1u) << "an empty slot is merged, too";

  MergeStaging staging(a_.id, 5);
  MergePartMessage part;
  part.merge_id = 5;
  part.rows = {{"row", "not a row"}};
  EXPECT_EQ(staging.Take(a_.id, part), MergeStaging::Step::kMalformed);
}

TEST_F(MergeTest, StagingAcceptsOnlyPartsOfItsOwnImageInOrder) {
  const std::string row =
      causality::EncodeRow({{{causality::CellKind::kValue, {{NodeId{1}, 1}, 1}, 1, 1, "v", {}}}});
  MergeStaging staging(a_.id, 5);
  MergePartMessage part;
  part.merge_id = 5;
  part.rows = {{"b", row}};
  EXPECT_EQ(staging.Take(b_.id, part), MergeStaging::Step::kForeign);
  part.merge_id = 6;
  EXPECT_EQ(staging.Take(a_.id, part), MergeStaging::Step::kForeign);
  part.merge_id = 5;
  EXPECT_EQ(staging.Take(a_.id, part), MergeStaging::Step::kNextPart);
  EXPECT_EQ(staging.Take(a_.id, part), MergeStaging::Step::kForeign) << "a repeated part";
  part.part = 1;
  part.last = true;
  part.rows = {{"a", row}};
  EXPECT_EQ(staging.Take(a_.id, part), MergeStaging::Step::kMalformed) << "rows out of order";
}

TEST_F(MergeTest, SourceReportsThatItHasDroppedTheImage) {
  Fill(kSlot, 50);
  net_.LinkAll();
  net_.Settle();
  b_.Send(a_.id, MergeRequestMessage{kSlot, 77, 3});
  net_.Step();
  const size_t parts = b_.Received<MergePartMessage>();
  net_.Step();
  EXPECT_EQ(b_.Received<MergePartMessage>(), parts + 1);
  EXPECT_FALSE(b_.catch_up.Merging(kSlot));
}

TEST_F(MergeTest, ManySlotsMergeAFewAtATime) {
  for (SlotId slot = 0; slot < 40; ++slot) Fill(slot, 20);
  net_.LinkAll();
  size_t most = 0;
  for (int i = 0; i < 1000 && net_.Step(); ++i) most = std::max(most, b_.catch_up.merges());
  EXPECT_GT(most, MergeRequester::kUnderWayMax) << "the other slots wait";
  net_.Pass(1'000'000);
  for (SlotId slot = 0; slot < 40; ++slot) ExpectSame(slot);
  EXPECT_EQ(b_.context.stats.merges_done, 40u);
}

TEST_F(MergeTest, ImagesAreLimitedAndDroppedWhenIdle) {
  net_.LinkAll();
  Fill(kSlot, 50);
  MergeSource source(&a_.context);
  for (SlotId slot = 0; slot < MergeSource::kImagesMax + 10; ++slot) {
    Fill(slot, 20);
    source.OnRequest(b_.id, {slot, 1, 0});
  }
  source.AfterCommit();
  EXPECT_EQ(source.images(), MergeSource::kImagesMax);
  source.Tick(net_.clock.MonotonicUs() + MergeSource::kIdleUs + 1);
  EXPECT_EQ(source.images(), 0u);
  source.OnRequest(b_.id, {kSlot, 1, 0});
  source.AfterCommit();
  EXPECT_EQ(source.images(), 1u);
  source.OnPeerDown(b_.id);
  EXPECT_EQ(source.images(), 0u);
}

// ---- damaged slots ----

class RepairTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kDamaged = 1;

  void Spread(TestNode* from, const EventPtr& event) {
    for (uint64_t peer = 1; peer <= 3; ++peer) from->Send(NodeId{peer}, EventMessage{0, event});
  }
  /// Each node sets one row: k1, k2 and k3. After Settle() all nodes have all three.
  void EachMakesARow() {
    for (uint64_t maker = 1; maker <= 3; ++maker) {
      Spread(&net_.node(maker), net_.node(maker).Set(kSlot, "k" + std::to_string(maker), "v"));
    }
  }
  void Corrupt(TestNode* node, const std::string& key) {
    node->EndTurn();
    node->database.CorruptValue(storage::Table::kRows, storage::WithSlot(kSlot, StringRow(key)));
    node->catch_up.OnCorruption(kSlot, Status::Corruption("simulated"));
  }

  TestNet net_{3, 3};
  TestNode& damaged_ = net_.node(kDamaged);
};

TEST_F(RepairTest, ADamagedSlotIsMergedFromEnoughOfTheOtherHomes) {
  net_.LinkAll();
  EachMakesARow();
  net_.Settle();
  const auto rows = net_.node(2).Rows(kSlot);
  ASSERT_EQ(rows.size(), 3u);
  Corrupt(&damaged_, "k2");
  EXPECT_TRUE(damaged_.catch_up.Merging(kSlot));
  EXPECT_TRUE(damaged_.slot(kSlot).clock().empty());
  net_.Settle();
  EXPECT_FALSE(damaged_.catch_up.Merging(kSlot));
  EXPECT_EQ(damaged_.Rows(kSlot), rows);
  EXPECT_EQ(damaged_.slot(kSlot).clock(), net_.node(2).slot(kSlot).clock());
  EXPECT_EQ(damaged_.context.stats.corrupt_slots, 1u);
  EXPECT_EQ(damaged_.context.stats.merges_done, 2u)
      << "merges with N - W + 1 other homes, because one of them may lack an event";
}

TEST_F(RepairTest, OneHomeWithAllEventsIsEnough) {
  net_.Link(1, 2);
  Spread(&damaged_, damaged_.Set(kSlot, "k", "v"));
  net_.Settle();
  Corrupt(&damaged_, "k");
  net_.Settle();
  EXPECT_FALSE(damaged_.catch_up.Merging(kSlot));
  EXPECT_EQ(damaged_.Rows(kSlot).size(), 1u);
}

TEST_F(RepairTest, WaitsForHomesThatAreAway) {
  net_.Link(1, 2);
  Spread(&damaged_, damaged_.Set(kSlot, "k", "v"));
  net_.Settle();
  net_.Unlink(1, 2);
  damaged_.slot(kSlot).backlog().Clear();
  Corrupt(&damaged_, "k");
  net_.Pass(500'000);
  EXPECT_TRUE(damaged_.catch_up.Merging(kSlot));
  net_.LinkAll();
  net_.Pass(500'000);
  EXPECT_FALSE(damaged_.catch_up.Merging(kSlot));
  EXPECT_EQ(damaged_.Rows(kSlot).size(), 1u);
}

// The dot of an event that only this node had must not be reused.
TEST_F(RepairTest, OwnEventsThatNoOtherNodeHasAreKept) {
  Spread(&damaged_, damaged_.Set(kSlot, "shared", "v"));
  net_.LinkAll();
  net_.Settle();
  damaged_.Set(kSlot, "only here", "v");
  Corrupt(&damaged_, "shared");
  net_.Settle();
  EXPECT_FALSE(damaged_.catch_up.Merging(kSlot));
  EXPECT_EQ(damaged_.slot(kSlot).clock().Get(damaged_.context.self), 2u);
  EXPECT_EQ(damaged_.Rows(kSlot).size(), 2u);
}

// Each home has lost a different row. Together they have all rows.
TEST_F(RepairTest, HomesWithDifferentDamagedRowsRepairEachOther) {
  net_.LinkAll();
  EachMakesARow();
  net_.Settle();
  const auto rows = net_.node(2).Rows(kSlot);
  for (uint64_t node = 1; node <= 3; ++node) Corrupt(&net_.node(node), "k" + std::to_string(node));
  net_.Pass(2'000'000);
  for (uint64_t node = 1; node <= 3; ++node) {
    EXPECT_FALSE(net_.node(node).catch_up.Merging(kSlot)) << node;
    EXPECT_EQ(net_.node(node).Rows(kSlot), rows) << node;
    EXPECT_EQ(net_.node(node).slot(kSlot).clock().counters().entries().size(), 3u);
  }
}

// Rows that were lost with a file look absent. An image must mark them as unknown instead.
TEST_F(RepairTest, HomesThatLostFilesTellEachOtherWhichRowsAreUnknown) {
  net_.LinkAll();
  EachMakesARow();
  net_.Settle();
  const auto rows = net_.node(3).Rows(kSlot);
  ASSERT_EQ(rows.size(), 3u);
  for (uint64_t number = 1; number <= 2; ++number) {
    TestNode& node = net_.node(number);
    const std::string row_key = StringRow("k" + std::to_string(number));
    node.slot(kSlot).backlog().Clear();
    node.context.store->Delete(storage::Table::kRows, storage::WithSlot(kSlot, row_key));
    node.EndTurn();
    const Status loss = node.slot(kSlot).NoteLoss({false, {KeyRange::Of(row_key)}});
    ASSERT_EQ(loss.code(), StatusCode::kCorruption);
    node.catch_up.OnCorruption(kSlot, loss);
  }
  net_.Pass(2'000'000);
  for (uint64_t number = 1; number <= 3; ++number) {
    EXPECT_FALSE(net_.node(number).catch_up.Merging(kSlot)) << number;
    EXPECT_EQ(net_.node(number).Rows(kSlot), rows) << number;
  }
}

// After some time, a row that no home can read is given up. The slot keeps all other rows and goes back into
// service.
TEST_F(RepairTest, RowThatNoHomeCanReadIsGivenUp) {
  net_.LinkAll();
  Spread(&net_.node(2), net_.node(2).Set(kSlot, "lost", "v"));
  Spread(&net_.node(2), net_.node(2).Set(kSlot, "kept", "v"));
  net_.Settle();
  for (uint64_t node = 1; node <= 3; ++node) {
    net_.node(node).slot(kSlot).backlog().Clear();
    Corrupt(&net_.node(node), "lost");
  }
  net_.Pass(60'000'000);
  for (uint64_t node = 1; node <= 3; ++node) {
    EXPECT_FALSE(net_.node(node).catch_up.Merging(kSlot)) << node;
    EXPECT_EQ(net_.node(node).Rows(kSlot).size(), 1u) << node;
  }
}

// The rows are readable but wrong. The cause is unknown, but two of the three homes agree.
TEST_F(RepairTest, RowsThatDifferFromMostHomesAreReplaced) {
  net_.LinkAll();
  EachMakesARow();
  net_.Settle();
  const auto rows = net_.node(2).Rows(kSlot);
  SlotImage wrong = *damaged_.slot(kSlot).Image();
  wrong.rows.erase(StringRow("k1"));
  wrong.rows.at(StringRow("k2")).cells[0].payload = "w";
  damaged_.slots().Touch(kSlot);
  ASSERT_TRUE(damaged_.slot(kSlot).Replace(wrong).ok());
  // Events continue while the homes find the difference.
  for (int i = 0; i < 30; ++i) {
    net_.Pass(5'000'000);
    Spread(&net_.node(2), net_.node(2).Set(kSlot, "later", std::to_string(i)));
  }
  net_.Settle();
  EXPECT_GE(damaged_.context.stats.digest_mismatches, 2u);
  EXPECT_EQ(damaged_.context.stats.repaired_slots, 1u);
  EXPECT_EQ(net_.node(2).context.stats.repaired_slots + net_.node(3).context.stats.repaired_slots, 0u);
  EXPECT_EQ(damaged_.Rows(kSlot), net_.node(2).Rows(kSlot));
  EXPECT_EQ(damaged_.Rows(kSlot).at(storage::WithSlot(kSlot, StringRow("k1"))),
            rows.at(storage::WithSlot(kSlot, StringRow("k1"))));
  EXPECT_EQ(damaged_.slot(kSlot).digest(), net_.node(2).slot(kSlot).digest());
}

TEST(RepairAloneTest, OnlyHomeKeepsItsRows) {
  TestNet net(1, 3);
  TestNode& node = net.node(1);
  node.Set(kSlot, "k", "v");
  node.EndTurn();
  for (int i = 0; i < 3; ++i) node.catch_up.OnCorruption(kSlot, Status::Corruption("simulated"));
  EXPECT_FALSE(node.catch_up.Merging(kSlot));
  EXPECT_EQ(node.Rows(kSlot).size(), 1u);
  EXPECT_EQ(node.logged.size(), 1u);
}

TEST(RepairAloneTest, FailingDiskIsNotTreatedAsCorruption) {
  TestNet net(3, 3);
  TestNode& node = net.node(1);
  node.Set(kSlot, "k", "v");
  node.EndTurn();
  node.catch_up.OnCorruption(kSlot, Status::IoError("simulated"));
  EXPECT_EQ(node.Rows(kSlot).size(), 1u);
  EXPECT_EQ(node.context.stats.corrupt_slots, 0u);
}

}  // namespace
}  // namespace orrery::replication
