#include "storage/rows/attached_rows.h"

#include <algorithm>
#include <utility>

namespace orrery::storage {

// Each fetch brings its rows in order, so there are few runs, and often just one.
AttachedRows::AttachedRows(EncodedRows rows, const AfterPiece& after_row) : memory_(std::move(rows)) {
  sorted_.reserve(memory_.size());
  std::vector<size_t> starts;
  for (const KeyAndRow row : memory_) {
    if (sorted_.empty() || row.first <= sorted_.back().first) starts.push_back(sorted_.size());
    sorted_.push_back(row);
    after_row(row.first.size());
  }
  if (starts.size() < 2) return;
  starts.push_back(sorted_.size());
  std::vector<Run> runs;
  runs.reserve(starts.size());
  for (size_t i = 1; i < starts.size(); ++i)
    runs.push_back(Run(sorted_).subspan(starts[i - 1], starts[i] - starts[i - 1]));
  sorted_ = Merge(std::move(runs), after_row);
}

// REQUIRES: the runs are the parts of one array, and none is empty.
std::vector<AttachedRows::KeyAndRow> AttachedRows::Merge(std::vector<Run> runs, const AfterPiece& after_row) {
  std::vector<KeyAndRow> merged;
  merged.reserve(static_cast<size_t>(runs.back().data() - runs.front().data()) + runs.back().size());
  const auto comes_later = [](Run a, Run b) {
    return std::pair(a.front().first, a.data()) > std::pair(b.front().first, b.data());
  };
  for (auto end = runs.begin(); end != runs.end(); after_row(0))
    std::push_heap(runs.begin(), ++end, comes_later);
  while (!runs.empty()) {
    std::ranges::pop_heap(runs, comes_later);
    Run& run = runs.back();
    if (!merged.empty() && merged.back().first == run.front().first) merged.pop_back();
    merged.push_back(run.front());
    run = run.subspan(1);
    if (run.empty()) {
      runs.pop_back();
    } else {
      std::ranges::push_heap(runs, comes_later);
    }
    after_row(merged.back().first.size());
  }
  return merged;
}

std::optional<std::string_view> AttachedRows::Find(std::string_view row_key) const {
  const auto found = std::ranges::lower_bound(sorted_, row_key, {}, &KeyAndRow::first);
  return found != sorted_.end() && found->first == row_key ? std::optional(found->second) : std::nullopt;
}

std::span<const AttachedRows::KeyAndRow> AttachedRows::Under(std::string_view prefix,
                                                             std::string_view from) const {
  const auto first = std::ranges::lower_bound(sorted_, std::max(prefix, from), {}, &KeyAndRow::first);
  const auto is_under = [prefix](const KeyAndRow& row) { return row.first.starts_with(prefix); };
  return {first, std::partition_point(first, sorted_.end(), is_under)};
}

}  // namespace orrery::storage
