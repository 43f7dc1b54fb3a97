#include "server/clients/turn_lines.h"

#include <algorithm>
#include <utility>

namespace orrery::server {

void TurnLines::OnStart(size_t age, SlotId slot, size_t weight) {
  periods_[age].total += weight;
  periods_[age].by_slot[slot] += weight;
}

void TurnLines::OnEnd(size_t age, SlotId slot, size_t weight) {
  periods_[age].total -= weight;
  periods_[age].by_slot[slot] -= weight;
}

void TurnLines::BeginPeriod() {
  periods_[1] = std::exchange(periods_[0], {});
}

bool TurnLines::SlotHasTurns(SlotId slot) const {
  size_t weight = 0;
  for (const Period& period : periods_) {
    if (const auto found = period.by_slot.find(slot); found != period.by_slot.end()) weight += found->second;
  }
  return weight < kWeightMax / 2;
}

std::list<SlotId>::const_iterator TurnLines::FirstDue() const {
  if (!has_turns()) return rota_.end();
  return std::ranges::find_if(rota_, [this](SlotId slot) { return SlotHasTurns(slot); });
}

void TurnLines::Join(SlotId slot, uint64_t client_id) {
  std::deque<uint64_t>& line = lines_[slot];
  if (line.empty()) rota_.push_back(slot);
  line.push_back(client_id);
}

std::optional<uint64_t> TurnLines::NextTurn() {
  const auto due = FirstDue();
  if (due == rota_.end()) return std::nullopt;
  const auto line = lines_.find(*due);
  const uint64_t client_id = line->second.front();
  line->second.pop_front();
  if (line->second.empty()) {
    lines_.erase(line);
    rota_.erase(due);
  } else {
    rota_.splice(rota_.end(), rota_, due);
  }
  return client_id;
}

}  // namespace orrery::server
