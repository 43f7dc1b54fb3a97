#include "replication/replica/index_ahead.h"

#include <algorithm>

#include "orrery/base/big_endian.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

std::vector<causality::RowChange> IndexAhead::NextChanges(const SliceSizes& sizes) {
  return unlisted_.NextChanges(sizes.slice, sizes.slice_bytes);
}

void IndexAhead::AddEdits(const PackedStrings& edits, const SliceSizes& sizes) {
  bytes_ += edits.bytes();
  is_listing_ = edits.size() > 0 && bytes_ < sizes.index_edit_bytes && !unlisted_.is_at_end();
  if (edits.size() == 0) return;
  if (runs_.empty()) usual_prefix_ = edits[0].substr(0, storage::KeyPrefixSize(edits[0]) + 1);
  std::vector<SortKey> sorted(edits.size());
  for (size_t i = 0; i < sorted.size(); ++i) sorted[i] = SortKeyOf(edits[i]);
  std::ranges::sort(sorted);
  PackedStrings& run = runs_.emplace_back();
  run.Reserve(edits.size(), edits.bytes());
  for (const SortKey& key : sorted) run.Append(key.edit);
  heads_.push({SortKeyOf(run[0]), runs_.size() - 1, 0});
}

IndexAhead::SortKey IndexAhead::SortKeyOf(std::string_view edit) const {
  if (!edit.starts_with(usual_prefix_)) return {edit < usual_prefix_ ? 0 : UINT64_MAX, edit};
  return {ReadBigEndian64(edit.substr(usual_prefix_.size())), edit};
}

std::string_view IndexAhead::TakeEdit() {
  const Head least = heads_.top();
  heads_.pop();
  const PackedStrings& run = runs_[least.run];
  if (const size_t next = least.position + 1; next < run.size())
    heads_.push({SortKeyOf(run[next]), least.run, next});
  return least.key.edit;
}

}  // namespace orrery::replication
