#include "server/clients/loop_window.h"

#include <utility>

namespace orrery::server {

// ---- commands in flight ----

void LoopWindow::Age(uint64_t now_us) {
  if (now_us < current_.begun_us + period_us_) return;
  const uint64_t usual_us = weighted_us_ / std::max<uint64_t>(ended_weight_, 1);
  period_us_ = std::clamp(2 * usual_us, kPeriodUsMin, kPeriodUsMax);
  ended_weight_ = weighted_us_ = 0;
  previous_ = std::exchange(current_, {now_us});
}

// Returns null if commands of that time no longer count.
LoopWindow::Period* LoopWindow::PeriodAt(uint64_t started_us) {
  if (started_us >= current_.begun_us) return &current_;
  return started_us >= previous_.begun_us ? &previous_ : nullptr;
}

void LoopWindow::OnStart(Load load, uint64_t started_us) {
  Age(started_us);
  Period* const period = PeriodAt(started_us);
  if (period == nullptr) return;
  period->weight += load.weight;
  if (load.turn_weight == 0) return;
  period->turn_weight += load.turn_weight;
  period->turn_weights[load.slot] += load.turn_weight;
}

void LoopWindow::OnEnd(Load load, uint64_t started_us, uint64_t now_us) {
  ended_weight_ += load.weight;
  weighted_us_ += load.weight * (now_us - started_us);
  Period* const period = PeriodAt(started_us);
  if (period == nullptr) return;
  period->weight -= load.weight;
  if (load.turn_weight == 0) return;
  period->turn_weight -= load.turn_weight;
  period->turn_weights[load.slot] -= load.turn_weight;
}

// ---- turns ----

size_t LoopWindow::Period::TurnWeightOf(SlotId slot) const {
  const auto found = turn_weights.find(slot);
  return found == turn_weights.end() ? 0 : found->second;
}

bool LoopWindow::HasTurnFor(SlotId slot) const {
  return has_turns() && current_.TurnWeightOf(slot) + previous_.TurnWeightOf(slot) < kWeightMax / 2;
}

std::list<SlotId>::const_iterator LoopWindow::FirstDue() const {
  if (!has_turns()) return rota_.end();
  return std::ranges::find_if(rota_, [this](SlotId slot) { return HasTurnFor(slot); });
}

void LoopWindow::JoinLine(SlotId slot, uint64_t client_id) {
  std::deque<uint64_t>& line = lines_[slot];
  if (line.empty()) rota_.push_back(slot);
  line.push_back(client_id);
}

std::optional<uint64_t> LoopWindow::NextTurn() {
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
