#include <gtest/gtest.h>

#include <map>
#include <set>
#include <vector>

#include "orrery/ring/ring.h"
#include "ring/members.h"

namespace orrery::ring {
namespace {

// The slot's preference list: its homes, then its fallbacks (Dynamo, section 4.3).
std::vector<NodeId> HomesAndFallbacks(const Ring& ring, SlotId slot) {
  const auto homes = ring.Homes(slot);
  const std::vector<NodeId> fallbacks = ring.Fallbacks(slot);
  std::vector<NodeId> all(homes.begin(), homes.end());
  all.append_range(fallbacks);
  return all;
}

TEST(FallbacksTest, AreAllMembersThatAreNotHomes) {
  const Ring ring = Ring::Build(MemberMaker(1).Many(8), 3);
  for (SlotId slot : {SlotId{0}, SlotId{1}, SlotId{5000}, SlotId{16383}}) {
    const std::vector<NodeId> all = HomesAndFallbacks(ring, slot);
    EXPECT_EQ(all.size(), 8u);
    EXPECT_EQ(std::set<NodeId>(all.begin(), all.end()).size(), 8u);
  }
}

TEST(FallbacksTest, ZonesWithoutAHomeComeFirst) {
  MemberMaker maker(5);
  std::vector<RingMember> members;
  for (int i = 0; i < 12; ++i) members.push_back(maker.One(1, std::to_string(i % 4)));
  const Ring ring = Ring::Build(members, 2);
  std::map<NodeId, std::string> zone_of;
  for (const RingMember& member : members) zone_of[member.id] = member.zone;
  for (uint32_t i = 0; i < kSlotCount; i += 97) {
    const std::vector<NodeId> all = HomesAndFallbacks(ring, static_cast<SlotId>(i));
    for (size_t round = 0; round < 3; ++round) {
      std::set<std::string> zones;
      for (size_t k = 0; k < 4; ++k) zones.insert(zone_of.at(all.at(4 * round + k)));
      EXPECT_EQ(zones.size(), 4u) << "slot " << i << " round " << round;
    }
  }
}

// If one node were the first fallback in all slots of an absent node, it would have to do the work of two.
TEST(FallbacksTest, SlotsOfAnAbsentNodeHaveDifferentFallbacks) {
  const Ring ring = Ring::Build(MemberMaker(6).Many(10), 3);
  const NodeId absent = ring.members()[4].id;
  std::map<NodeId, int> taken;
  for (uint32_t i = 0; i < kSlotCount; ++i) {
    const auto slot = static_cast<SlotId>(i);
    if (ring.IsHome(slot, absent)) ++taken[ring.Fallbacks(slot).front()];
  }
  EXPECT_EQ(taken.size(), 9u);
  for (const auto& [node, count] : taken) EXPECT_LT(count, 2 * static_cast<int>(ring.HomeCount(absent)) / 9);
}

}  // namespace
}  // namespace orrery::ring
