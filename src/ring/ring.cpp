#include "orrery/ring/ring.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <unordered_map>

#include "orrery/base/check.h"
#include "orrery/base/codec.h"
#include "orrery/base/hash.h"
#include "ring/coordinators.h"
#include "ring/dealing.h"
#include "ring/token_order.h"

namespace orrery::ring {
namespace {

void SortAndCheck(std::vector<RingMember>* members) {
  std::erase_if(*members, [](const RingMember& member) { return member.weight == 0; });
  std::sort(members->begin(), members->end(),
            [](const RingMember& a, const RingMember& b) { return a.id < b.id; });
  for (size_t i = 0; i < members->size(); ++i) {
    ORRERY_CHECK((*members)[i].id);
    ORRERY_CHECK(i == 0 || (*members)[i - 1].id != (*members)[i].id);
  }
}

/// Extends the last range if the slot is adjacent to it; otherwise starts a new range.
void Extend(std::vector<SlotRange>* ranges, SlotId slot) {
  if (!ranges->empty() && ranges->back().last + 1 == slot) {
    ranges->back().last = slot;
  } else {
    ranges->push_back({slot, slot});
  }
}

}  // namespace

Ring::Ring() : order_(std::make_shared<const TokenOrder>(std::vector<RingMember>{}, 0)) {}

Ring Ring::Build(std::vector<RingMember> members, int replication_factor) {
  ORRERY_CHECK(replication_factor >= 1);
  SortAndCheck(&members);
  Ring ring;
  ring.replication_factor_ = replication_factor;
  if (members.empty()) return ring;

  const int count = static_cast<int>(std::min(members.size(), static_cast<size_t>(replication_factor)));
  const auto order = std::make_shared<const TokenOrder>(std::move(members), count);
  Dealing dealing = Dealing::ByTokens(*order, count);
  dealing.BoundLoads(*order);
  const std::vector<uint32_t> coordinators = ChooseCoordinators(*order, dealing);

  ring.homes_per_slot_ = count;
  ring.order_ = order;
  std::vector<NodeId> all;
  all.reserve(static_cast<size_t>(kSlotCount) * count);
  for (uint32_t i = 0; i < kSlotCount; ++i) {
    Home* homes = dealing.HomesOf(static_cast<SlotId>(i));
    std::swap(homes[0], homes[coordinators[i]]);
    std::sort(homes + 1, homes + count);
    for (int k = 0; k < count; ++k) all.push_back(order->members()[homes[k].member].id);
  }
  ring.SetHomes(all);
  return ring;
}

Ring Ring::Only(const std::bitset<kSlotCount>& kept) const {
  std::vector<NodeId> all = AllHomes();
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (kept[slot]) continue;
    std::fill_n(all.begin() + static_cast<std::ptrdiff_t>(slot) * homes_per_slot_, homes_per_slot_, NodeId{});
  }
  Ring ring = *this;
  ring.SetHomes(all);
  return ring;
}

void Ring::SetHomes(std::span<const NodeId> homes) {
  std::unordered_map<std::string_view, uint16_t> numbers;
  lists_.clear();
  for (size_t slot = 0; slot < kSlotCount; ++slot) {
    const auto list = homes.subspan(slot * homes_per_slot_, homes_per_slot_);
    const std::string_view bytes(reinterpret_cast<const char*>(list.data()), list.size_bytes());
    const auto [known, is_new] = numbers.try_emplace(bytes, static_cast<uint16_t>(numbers.size()));
    if (is_new) lists_.append_range(list);
    list_of_slot_[slot] = known->second;
  }
  fingerprint_ = HashHomes();
}

std::vector<NodeId> Ring::AllHomes() const {
  std::vector<NodeId> all(size_t{kSlotCount} * homes_per_slot_);
  auto end = all.begin();
  for (SlotId slot = 0; end != all.end(); ++slot) end = std::ranges::copy(Homes(slot), end).out;
  return all;
}

const std::vector<RingMember>& Ring::members() const {
  return order_->members();
}

bool Ring::Contains(NodeId node) const {
  return order_->IndexOf(node) != order_->size();
}

bool Ring::IsHome(SlotId slot, NodeId node) const {
  const auto homes = Homes(slot);
  return std::ranges::contains(homes, node);
}

std::vector<NodeId> Ring::Fallbacks(SlotId slot) const {
  std::vector<Home> others;
  std::vector<uint32_t> listed(order_->zones().count);
  for (MemberIndex member = 0; member < order_->size(); ++member) {
    if (IsHome(slot, members()[member].id)) {
      ++listed[order_->zone(member)];
    } else {
      others.push_back({order_->At(member, slot), member});
    }
  }
  std::sort(others.begin(), others.end());
  // A member's round is the number of members of its zone that are already in the preference list, homes
  // included. Members are listed round by round, and by the strength of their tokens within a round.
  std::multimap<uint32_t, NodeId> rounds;
  for (const Home& home : others) {
    rounds.emplace(listed[order_->zone(home.member)]++, members()[home.member].id);
  }
  std::vector<NodeId> fallbacks;
  fallbacks.reserve(rounds.size());
  for (const auto& [round, node] : rounds) fallbacks.push_back(node);
  return fallbacks;
}

std::vector<SlotRange> Ring::SlotsOf(NodeId node) const {
  std::vector<SlotRange> ranges;
  if (!node) return ranges;
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    if (Coordinator(static_cast<SlotId>(slot)) == node) Extend(&ranges, static_cast<SlotId>(slot));
  }
  return ranges;
}

std::vector<SlotRange> Ring::SlotsHeldBy(NodeId node) const {
  std::vector<SlotRange> ranges;
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    if (IsHome(static_cast<SlotId>(slot), node)) Extend(&ranges, static_cast<SlotId>(slot));
  }
  return ranges;
}

std::vector<CoordinatedRange> Ring::CoordinatedRanges() const {
  std::vector<CoordinatedRange> ranges;
  if (homes_per_slot_ == 0) return ranges;
  for (uint32_t i = 0; i < kSlotCount; ++i) {
    const auto slot = static_cast<SlotId>(i);
    if (ranges.empty() || ranges.back().coordinator != Coordinator(slot)) {
      ranges.push_back({{slot, slot}, Coordinator(slot)});
    }
    ranges.back().slots.last = slot;
  }
  return ranges;
}

uint32_t Ring::CoordinatorCount(NodeId node) const {
  uint32_t count = 0;
  for (const SlotRange& range : SlotsOf(node)) count += range.last - range.first + 1u;
  return count;
}

uint32_t Ring::HomeCount(NodeId node) const {
  uint32_t count = 0;
  for (SlotId slot = 0; slot < kSlotCount; ++slot) count += IsHome(slot, node) ? 1 : 0;
  return count;
}

uint64_t Ring::HashHomes() const {
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(static_cast<uint64_t>(homes_per_slot_));
  for (NodeId home : AllHomes()) out.PutU64(home.value);
  return Hash64(bytes);
}

}  // namespace orrery::ring
