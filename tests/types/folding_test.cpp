// Increments from a node's pruned incarnations and earlier births are folded into its current increment.

#include <gtest/gtest.h>

#include "orrery/storage/row_key.h"
#include "orrery/types/string_type.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using causality::Event;
using causality::Row;
using storage::Transaction;

constexpr std::string_view kCounterKey = "n";

class FixedRule final : public storage::FoldRule {
 public:
  Foldable FoldableIn(SlotId) const override { return foldable; }
  Foldable foldable{1000, true};
};

class FoldingTest : public ::testing::Test {
 protected:
  FoldingTest() { slot_.set_folding(&rule_); }

  static std::optional<Event> Increment(TestSlot& slot, int64_t delta) {
    return slot.Run(
        [&](Transaction& transaction) { StringKey(&transaction, 0, kCounterKey).Increment(delta); });
  }
  static std::string Shown(TestSlot& slot) {
    std::string shown;
    slot.Run([&](Transaction& transaction) { shown = StringKey(&transaction, 0, kCounterKey).Value(); });
    return shown;
  }
  static Row RowOf(const TestSlot& slot) {
    return slot.Row(storage::EncodeRowKey({0, kCounterKey, storage::RowTag::kString, {}}));
  }
  /// Adds 40 in an old incarnation and 2 in the current one, whose second event is the latest birth.
  void CountInTwoIncarnations() {
    Increment(slot_, 40);
    slot_.BeginNewIncarnation();
    slot_.Run([](Transaction& transaction) { StringKey(&transaction, 0, "another").Increment(1); });
    Increment(slot_, 2);
  }

  FixedRule rule_;
  TestSlot slot_;
};

TEST_F(FoldingTest, APrunedIncarnationIsFoldedIntoTheCurrentIncrement) {
  CountInTwoIncarnations();
  EXPECT_EQ(RowOf(slot_).cells.size(), 2u);
  slot_.PruneEarlierIncarnations();
  const auto event = Increment(slot_, 1);
  const Row row = RowOf(slot_);
  ASSERT_EQ(row.cells.size(), 1u);
  EXPECT_EQ(row.cells[0].payload, "43");
  EXPECT_EQ(row.cells[0].birth, 2u) << "the birth is continued";
  EXPECT_EQ(event->changes.size(), 1u) << "in one event";
  EXPECT_EQ(Shown(slot_), "43");
}

TEST_F(FoldingTest, NothingIsFoldedWhileAHomeMayLackTheBirth) {
  CountInTwoIncarnations();
  slot_.PruneEarlierIncarnations();
  rule_.foldable.births_everywhere = 1;
  Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 2u);
  rule_.foldable.births_everywhere = 2;
  Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 1u);
  EXPECT_EQ(Shown(slot_), "44");
}

TEST_F(FoldingTest, AnIncarnationThatIsNotPrunedEverywhereStays) {
  CountInTwoIncarnations();
  Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 2u) << "it is not pruned here";
  slot_.PruneEarlierIncarnations();
  rule_.foldable.pruned_incarnations = false;
  Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 2u) << "another home may not have pruned it";
}

TEST_F(FoldingTest, CellsOfOtherNodesStay) {
  TestSlot other(2);
  slot_.Apply(*Increment(other, 7));
  slot_.PruneIncarnationsOf(other.actor());
  CountInTwoIncarnations();
  slot_.PruneEarlierIncarnations();
  Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 2u);
  EXPECT_EQ(Shown(slot_), "50");
}

TEST_F(FoldingTest, AnEarlierBirthOfTheSameIncarnationIsCountedIn) {
  Increment(slot_, 40);
  slot_.RaiseBirthFloor();
  Increment(slot_, 2);
  const auto folded = Increment(slot_, 1);
  EXPECT_EQ(RowOf(slot_).cells.size(), 1u);
  EXPECT_EQ(Shown(slot_), "43");
  EXPECT_EQ(folded->changes[0].removed.size(), 1u);
}

TEST_F(FoldingTest, ARemovalOnTheOtherSideTakesWhatWasFolded) {
  TestSlot other(2);
  const auto first = Increment(slot_, 40);
  slot_.RaiseBirthFloor();
  const auto second = Increment(slot_, 2);
  other.Apply(*first);
  other.Apply(*second);
  const auto removal =
      other.Run([](Transaction& transaction) { StringKey(&transaction, 0, kCounterKey).Remove(); });
  const auto folded = Increment(slot_, 1);
  slot_.Apply(*removal);
  other.Apply(*folded);
  EXPECT_TRUE(RowOf(slot_).empty());
  EXPECT_TRUE(RowOf(other).empty());
}

}  // namespace
}  // namespace orrery::types
