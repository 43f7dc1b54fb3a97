#include "server/clients/loop_window.h"

namespace orrery::server {

void LoopWindow::Age(uint64_t now_us) {
  if (now_us < periods_[0].begun_us + period_us_) return;
  const uint64_t usual_us = weighted_us_ / std::max<uint64_t>(ended_weight_, 1);
  period_us_ = std::clamp(2 * usual_us, kPeriodUsMin, kPeriodUsMax);
  ended_weight_ = weighted_us_ = 0;
  periods_ = {Period{now_us}, periods_[0]};
  for (TurnLines& lines : lines_) lines.BeginPeriod();
}

// Returns nullopt if commands of that time no longer count.
std::optional<size_t> LoopWindow::AgeOf(uint64_t started_us) const {
  for (size_t age = 0; age < periods_.size(); ++age) {
    if (started_us >= periods_[age].begun_us) return age;
  }
  return std::nullopt;
}

void LoopWindow::OnStart(Load load, uint64_t started_us) {
  Age(started_us);
  const auto age = AgeOf(started_us);
  if (!age) return;
  periods_[*age].weight += load.weight;
  if (load.needs_turn()) LinesFor(load).OnStart(*age, load.slot, load.turn_weight);
}

void LoopWindow::OnEnd(Load load, uint64_t started_us, uint64_t now_us) {
  ended_weight_ += load.weight;
  weighted_us_ += load.weight * (now_us - started_us);
  const auto age = AgeOf(started_us);
  if (!age) return;
  periods_[*age].weight -= load.weight;
  if (load.needs_turn()) LinesFor(load).OnEnd(*age, load.slot, load.turn_weight);
}

TurnLines& LoopWindow::LinesFor(Load load) {
  size_t index = load.is_transaction ? kSizes : 0;
  if (load.turn_weight >= 4 * kLargeWeight) ++index;
  if (load.turn_weight == kTurnWeightMax) ++index;
  return lines_[index];
}

std::optional<uint64_t> LoopWindow::NextTurn() {
  for (TurnLines& lines : lines_) {
    if (const auto client_id = lines.NextTurn()) return client_id;
  }
  return std::nullopt;
}

}  // namespace orrery::server
