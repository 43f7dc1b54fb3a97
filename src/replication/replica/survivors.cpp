#include "replication/replica/survivors.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// A deep trim spares up to 10,000.
constexpr size_t kDoubtfulRowsMax = 32'768;
constexpr size_t kSurvivingBytesPerStep = 1024;
constexpr uint64_t kCreditMin = 16;

}  // namespace

bool Survivors::Outlast(const causality::ScopeRemoval& scope) const {
  if (ORRERY_MUTATION("survivors-outlast-every-scope")) return true;
  return std::ranges::none_of(lowest_counters_, [&](const auto& lowest) {
    return scope.covered.Covers({lowest.first, lowest.second});
  });
}

void Survivors::SpendOnDoubtful(const causality::ScopeRemoval& scope, RowBudget* budget) const {
  for (const auto& [row_key, bytes] : doubtful_) {
    if (scope.Contains(row_key)) budget->Spend(bytes);
  }
}

std::vector<std::string> Survivors::TakeDoubtful(const causality::ScopeRemoval& scope) {
  std::vector<std::string> row_keys;
  for (auto row = doubtful_.begin(); row != doubtful_.end();) {
    const auto here = row++;
    if (scope.Contains(here->first)) row_keys.push_back(std::move(doubtful_.extract(here).key()));
  }
  return row_keys;
}

void Survivors::Add(const causality::Row& row, size_t bytes) {
  saved_steps_ += 1 + bytes / kSurvivingBytesPerStep;
  for (const causality::Cell& cell : row.cells) {
    const causality::Dot dot = cell.id().dot;
    uint64_t& lowest = lowest_counters_.try_emplace(dot.actor, dot.counter).first->second;
    lowest = std::min(lowest, dot.counter);
  }
}

void Survivors::AddDoubtful(std::string_view row_key, size_t bytes) {
  saved_steps_ += bytes / kSurvivingBytesPerStep;
  Doubt(row_key, bytes);
}

void Survivors::EndWalk(const causality::ScopeRemoval& scope) {
  if (scope.end.empty()) unknown_from_.reset();
  if (unknown_from_) unknown_from_ = std::max(*unknown_from_, scope.end);
  credit_ = saved_steps_ == 0 ? 0 : kCreditMin + saved_steps_;
}

void Survivors::OnRowChange(std::string_view row_key, size_t bytes) {
  --credit_;
  if (!row_key.starts_with(prefix_) || (unknown_from_ && row_key >= *unknown_from_)) return;
  if (bytes > 0 && !ORRERY_MUTATION("survivors-miss-later-writes")) return Doubt(row_key, bytes);
  if (const auto row = doubtful_.find(row_key); row != doubtful_.end()) doubtful_.erase(row);
}

void Survivors::Doubt(std::string_view row_key, size_t bytes) {
  has_overflowed_ = has_overflowed_ || doubtful_.size() == kDoubtfulRowsMax;
  if (!has_overflowed_) doubtful_.insert_or_assign(std::string(row_key), bytes);
}

}  // namespace orrery::replication
