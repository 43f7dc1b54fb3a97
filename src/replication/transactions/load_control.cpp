#include "replication/transactions/load_control.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

Footprint Footprint::Of(std::vector<SlotId> slots, size_t wide_min) {
  constexpr size_t kSlotsPerProbe = 8, kProbesMax = 128;
  std::ranges::sort(slots);
  const auto width = static_cast<size_t>(std::unique(slots.begin(), slots.end()) - slots.begin());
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

void LoadControl::Add(const TransactionId& id, size_t width, std::optional<size_t> member_width) {
  Release(id);
  const size_t counted = std::max(width, wide_min_);
  const size_t weight_max = member_width ? budget() / 2 : budget();
  LaneFor(member_width.value_or(width)).waiting.emplace(id, std::min(counted * counted, weight_max));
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
    if (lane.weight > 0 && lane.weight + weight > lane.limit && !ORRERY_MUTATION("all-transactions-compete"))
      continue;
    lane.admitted.insert(lane.waiting.extract(lane.waiting.begin()));
    lane.weight += weight;
    lane.has_moved = true;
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
    lane.has_moved = true;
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
void LoadControl::Tick() {
  constexpr size_t kBudgetsMax = size_t{1} << 16;
  for (Lane& lane : lanes_) {
    const bool has_moved = std::exchange(lane.has_moved, false);
    if (lane.waiting.empty()) {
      lane.limit = budget();
    } else if (!has_moved && !ORRERY_MUTATION("lanes-wait-for-stuck-transactions")) {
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
