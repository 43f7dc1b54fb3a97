#include "orrery/causality/voided_set.h"

#include <gtest/gtest.h>

#include <random>

#include "causality/builders.h"
#include "orrery/causality/merge.h"

namespace orrery::causality {
namespace {

TEST(VoidedSetTest, AnEntryMatchesItsRowAndKindOnly) {
  VoidedSet voided;
  voided.Add("row", CellId{D(1, 2), CellKind::kValue});
  EXPECT_TRUE(voided.Contains("row", {D(1, 2), CellKind::kValue}));
  EXPECT_FALSE(voided.Contains("other", {D(1, 2), CellKind::kValue}));
  EXPECT_FALSE(voided.Contains("row", {D(1, 2), CellKind::kExpiry}));
}

TEST(VoidedSetTest, AScopeMatchesItsPrefixAndClock) {
  VoidedSet voided;
  voided.Add(ScopeRemoval{"key/", Clock({D(1, 5)})});
  EXPECT_TRUE(voided.Contains("key/field", {D(1, 5), CellKind::kValue}));
  EXPECT_FALSE(voided.Contains("key/field", {D(1, 6), CellKind::kValue}));
  EXPECT_FALSE(voided.Contains("kez/field", {D(1, 5), CellKind::kValue}));
}

TEST(VoidedSetTest, AScopeStopsAtItsEnd) {
  VoidedSet voided;
  voided.Add(ScopeRemoval{"key/", Clock({D(1, 5)}), "key/m"});
  EXPECT_TRUE(voided.Contains("key/l", {D(1, 5), CellKind::kValue}));
  EXPECT_FALSE(voided.Contains("key/m", {D(1, 5), CellKind::kValue}));
}

TEST(VoidedSetTest, PruneDropsCoveredEntries) {
  VoidedSet voided;
  voided.Add("row", CellId{D(1, 2), CellKind::kValue});
  voided.Add(ScopeRemoval{"key/", Clock({D(1, 5), D(2, 1)})});
  voided.Prune(Clock({D(1, 2)}));
  EXPECT_EQ(voided.size(), 1u);
  voided.Prune(Clock({D(1, 5), D(2, 1)}));
  EXPECT_TRUE(voided.empty());
}

TEST(VoidedSetTest, AScopeWaitsForTheFloorsOfItsClock) {
  SlotClock pruned;
  pruned.RaiseFloor(NodeId{1}, 5);
  VoidedSet voided;
  voided.Add(ScopeRemoval{"key/", pruned});
  voided.Prune(Clock({D(1, 9)}));
  EXPECT_EQ(voided.size(), 1U);
  voided.Prune(pruned);
  EXPECT_TRUE(voided.empty());
}

TEST(VoidedSetTest, RepeatedRemovalsOfOneKeyTakeOneEntry) {
  VoidedSet voided;
  for (uint64_t i = 1; i <= 9; ++i) {
    voided.Add(ScopeRemoval{"deleted/", Clock({D(1, 5), D(2, i)})});
    voided.Add(ScopeRemoval{"trimmed/", Clock({D(1, 5), D(2, i)}), "trimmed/" + std::to_string(i)});
    voided.Add(ScopeRemoval{"emptied/", Clock({D(1, 5), D(2, i)}), "emptied/z", /*rows=*/i % 4});
  }
  EXPECT_EQ(voided.size(), 3U);
}

class RandomScopes {
 public:
  std::string Word(uint64_t size_max) {
    std::string word(random_() % (size_max + 1), 'a');
    for (char& letter : word) letter = static_cast<char>('a' + random_() % 2);
    return word;
  }
  Dot AnyDot() { return D(1 + random_() % 2, 1 + random_() % 9); }
  ScopeRemoval Scope() {
    ScopeRemoval scope{Word(3), Clock({AnyDot(), AnyDot()})};
    const uint64_t kind = random_() % 3;
    if (kind == 1) scope.end = scope.prefix + "a" + Word(1), scope.rows = random_() % 3;
    if (kind == 2) scope.spared = {Word(1)};
    return scope;
  }

 private:
  std::mt19937_64 random_{1};
};

TEST(VoidedSetTest, AgreesWithAListOfAllScopes) {
  RandomScopes draw;
  for (int round = 0; round < 300; ++round) {
    VoidedSet voided, reversed;
    std::vector<ScopeRemoval> all(20);
    for (ScopeRemoval& scope : all) voided.Add(scope = draw.Scope());
    std::for_each(all.rbegin(), all.rend(), [&](const ScopeRemoval& scope) { reversed.Add(scope); });
    ASSERT_EQ(voided, reversed);
    for (SlotClock clock; !all.empty(); clock.Raise(draw.AnyDot())) {
      voided.Prune(clock);
      std::erase_if(all, [&](const ScopeRemoval& scope) { return clock.CoversEveryDotOf(scope.covered); });
      ASSERT_EQ(voided.empty(), all.empty());
      const std::string row_key = draw.Word(4);
      const Dot dot = draw.AnyDot();
      ASSERT_EQ(voided.Contains(row_key, {dot}), std::ranges::any_of(all, [&](const ScopeRemoval& scope) {
                  return scope.Contains(row_key) && scope.covered.Covers(dot);
                }));
    }
  }
}

TEST(VoidedSetTest, ReadsBackInACanonicalOrder) {
  VoidedSet a, b;
  const ScopeRemoval x{"x", Clock({D(1, 1)})}, y{"y", Clock({D(1, 1)}), "yz"};
  a.Add(x), a.Add(y), b.Add(y), b.Add(x), b.Add(x);
  EXPECT_EQ(a, b);
  a.Add("row", CellId{D(1, 2), CellKind::kExpiry});
  std::string bytes;
  Encoder out(&bytes);
  a.Encode(&out);
  Decoder in(bytes);
  EXPECT_EQ(VoidedSet::Decode(&in), a);
  EXPECT_TRUE(in.done());
}

TEST(VoidedSetTest, VoidUnseenAddsOnlyUnseenCells) {
  Event event;
  event.dot = D(2, 1);
  event.changes.push_back({"row", {{D(1, 1), CellKind::kValue}, {D(1, 2), CellKind::kValue}}, {}});
  VoidedSet voided;
  VoidUnseen(event, Clock({D(1, 1)}), &voided);
  EXPECT_FALSE(voided.Contains("row", {D(1, 1), CellKind::kValue}));
  EXPECT_TRUE(voided.Contains("row", {D(1, 2), CellKind::kValue}));
}

}  // namespace
}  // namespace orrery::causality
