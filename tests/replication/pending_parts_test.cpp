#include "replication/slots/pending_parts.h"

#include <gtest/gtest.h>

#include <optional>

namespace orrery::replication {
namespace {

TEST(PendingPartsTest, ListsAPartInItsSlotUntilItsLastEntryEnds) {
  const causality::Actor actor{NodeId{2}, 5};
  OldIncarnations old{{{actor.node, 0, 6}}, {}};
  old.counters.Raise(actor, 3);
  const PendingParts::Part next{9, {actor, 4}};

  PendingParts parts;
  std::optional<PendingParts::Entry> first(std::in_place, &parts, next);
  const PendingParts::Entry later(&parts, {9, {actor, 5}});
  std::optional<PendingParts::Entry> second(std::in_place, &parts, next);
  for (SlotId slot = 0; slot < kSlotCount; ++slot) ASSERT_EQ(parts.HoldsNext(slot, old), slot == 9);
  first.reset();
  EXPECT_TRUE(parts.HoldsNext(9, old));
  second.reset();
  EXPECT_FALSE(parts.HoldsNext(9, old));
}

}  // namespace
}  // namespace orrery::replication
