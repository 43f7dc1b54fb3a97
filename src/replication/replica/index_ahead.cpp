#include "replication/replica/index_ahead.h"

#include <algorithm>

namespace orrery::replication {

std::vector<causality::RowChange> IndexAhead::NextChanges(const SliceSizes& sizes) {
  return unlisted_.NextChanges(sizes.slice, sizes.slice_bytes);
}

void IndexAhead::AddEdits(const PackedStrings& edits, const SliceSizes& sizes) {
  bytes_ += edits.bytes();
  is_listing_ = edits.size() > 0 && bytes_ < sizes.index_edit_bytes && !unlisted_.is_at_end();
  if (edits.size() == 0) return;
  std::vector<std::string_view> sorted(edits.size());
  for (size_t i = 0; i < sorted.size(); ++i) sorted[i] = edits[i];
  std::ranges::sort(sorted);
  runs_.emplace_back(sorted);
  heads_.push({runs_.back()[0], runs_.size() - 1, 0});
}

std::string_view IndexAhead::TakeEdit() {
  const Head least = heads_.top();
  heads_.pop();
  const PackedStrings& run = runs_[least.run];
  if (const size_t next = least.position + 1; next < run.size()) heads_.push({run[next], least.run, next});
  return least.edit;
}

}  // namespace orrery::replication
