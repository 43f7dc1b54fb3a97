#include "replication/transactions/load_control.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {

Footprint Footprint::Of(std::span<const SlotId> slots, size_t wide_min) {
  constexpr size_t kSlotsPerProbe = 8, kProbesMax = 128;
  const size_t width = slots.size();
  if (width < wide_min) return {width};
  const size_t probes = std::min(1 + (width - 1) / kSlotsPerProbe, kProbesMax);
  return {width, {slots.begin(), slots.begin() + static_cast<ptrdiff_t>(probes)}};
}

LoadControl::Lane& LoadControl::LaneFor(size_t width) {
  constexpr size_t kGrowth = 8;
  size_t index = 0;
  for (size_t limit = wide_min_; width >= limit && index + 1 < lanes_.size(); limit *= kGrowth) ++index;
  return lanes_[ORRERY_MUTATION("all-transactions-share-a-lane") ? 0 : index];
}

bool LoadControl::Add(const TransactionId& id, size_t width, std::optional<size_t> member_width) {
  Release(id);
  const size_t counted = std::max(width, wide_min_);
  const size_t weight = std::min(counted * counted, member_width ? budget() / 2 : budget());
  Lane& lane = LaneFor(member_width.value_or(width));
  lane.waiting.emplace(id, weight);
  return lane.waiting.size() > 1 || !lane.HasRoomFor(weight);
}

// A first loss says little, because that is also how a transaction finds a long holder.
void LoadControl::OnLostAgain(const TransactionId& id) {
  for (Lane& lane : lanes_) {
    if (lane.admitted.contains(id)) lane.limit = std::min(lane.limit, budget()) / 2;
  }
}

std::optional<TransactionId> LoadControl::Admit() {
  for (Lane& lane : lanes_) {
    if (lane.waiting.empty()) continue;
    const auto [id, weight] = *lane.waiting.begin();
    if (!lane.HasRoomFor(weight) && !ORRERY_MUTATION("all-transactions-compete")) continue;
    lane.admitted.insert(lane.waiting.extract(lane.waiting.begin()));
    lane.weight += weight;
    lane.ticks = 0;
    return id;
  }
  return std::nullopt;
}

// Returns null if the transaction does not count in any lane.
LoadControl::Lane* LoadControl::Release(const TransactionId& id) {
  for (Lane& lane : lanes_) {
    const auto entry = lane.admitted.extract(id);
    if (entry.empty()) continue;
    lane.weight -= entry.mapped();
    lane.ticks = 0;
    return &lane;
  }
  return nullptr;
}

void LoadControl::OnEnded(const TransactionId& id) {
  constexpr size_t kEndsToRecover = 32;
  if (Lane* const lane = Release(id); lane != nullptr && lane->limit < budget())
    lane->limit = std::min(lane->limit + 1 + budget() / kEndsToRecover, budget());
}

// If a lane stands still, its transactions wait for something that the later ones may not need.
void LoadControl::Tick(uint64_t turn_ticks) {
  constexpr size_t kBudgetsMax = size_t{1} << 16;
  for (Lane& lane : lanes_) {
    ++lane.ticks;
    if (lane.waiting.empty()) {
      lane.limit = budget();
    } else if (lane.ticks > turn_ticks && !ORRERY_MUTATION("lanes-wait-for-stuck-transactions")) {
      ORRERY_MARK("lane of transactions stands still");
      lane.limit =
          std::min(2 * std::max(lane.limit, std::min(lane.weight, budget())), kBudgetsMax * budget());
      lane.admitted.clear();
      lane.weight = 0;
    }
  }
}

size_t LoadControl::waiting() const {
  size_t count = 0;
  for (const Lane& lane : lanes_) count += lane.waiting.size();
  return count;
}

}  // namespace orrery::replication
