#include "replication/slots/slot_map.h"

#include <gtest/gtest.h>

#include <set>

namespace orrery::replication {
namespace {

TEST(SlotMapTest, KeepsTheOtherValuesInPlaceWhenOneIsErased) {
  const std::set<SlotId> all = {0, 7, 64, kSlotCount - 1};
  for (const SlotId erased : all) {
    SlotMap<int> map;
    for (const SlotId slot : all) map.Emplace(slot, slot + 1);
    const int* const seven = map.Find(7);
    map.Erase(erased);
    map.Erase(erased);
    EXPECT_EQ(map.Find(erased), nullptr);
    EXPECT_EQ(map.size(), all.size() - 1);
    EXPECT_EQ(map.Find(7), erased == 7 ? nullptr : seven);
    map.Emplace(erased, erased + 1);
    EXPECT_EQ(std::set(map.slots().begin(), map.slots().end()), all);
    for (const SlotId slot : all) EXPECT_EQ(*map.Find(slot), slot + 1);
  }
}

}  // namespace
}  // namespace orrery::replication
