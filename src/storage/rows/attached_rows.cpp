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

// A command asks several times about one key, and often goes through rows in order.
AttachedRows::Run AttachedRows::From(std::string_view row_key) const {
  const auto is_before = [row_key](const KeyAndRow& row) { return row.first < row_key; };
  const Run all(sorted_);
  const size_t first = last_found_ - std::min<size_t>(last_found_, 1);
  const Run near = all.subspan(first, std::min<size_t>(3, all.size() - first));
  const bool is_near = !near.empty() && is_before(near.front()) && !is_before(near.back());
  const Run searched = is_near ? near : all;
  last_found_ =
      static_cast<size_t>(std::to_address(std::ranges::partition_point(searched, is_before)) - all.data());
  return all.subspan(last_found_);
}

std::optional<std::string_view> AttachedRows::Find(std::string_view row_key) const {
  const Run rest = From(row_key);
  return !rest.empty() && rest.front().first == row_key ? std::optional(rest.front().second) : std::nullopt;
}

// Most keys have few rows, so the search for their end begins with short steps.
std::span<const AttachedRows::KeyAndRow> AttachedRows::Under(std::string_view prefix,
                                                             std::string_view from) const {
  const auto is_under = [prefix](const KeyAndRow& row) { return row.first.starts_with(prefix); };
  const Run rest = From(std::max(prefix, from));
  size_t bound = 1;
  while (bound < rest.size() && is_under(rest[bound])) bound *= 8;
  const Run searched = rest.first(std::min(bound, rest.size()));
  return {searched.begin(), std::ranges::partition_point(searched, is_under)};
}

}  // namespace orrery::storage
