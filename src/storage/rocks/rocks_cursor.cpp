#include "storage/rocks/rocks_cursor.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/batch/pending_batch.h"
#include "storage/rocks/large_entries.h"
#include "storage/rocks/rocks_options.h"
#include "storage/rocks/rocks_status.h"
#include "storage/rocks/skip_count.h"

namespace orrery::storage {

RocksCursor::RocksCursor(std::shared_ptr<RocksInstance> instance, Table table, std::string_view prefix,
                         std::string_view start, const rocksdb::Snapshot* snapshot,
                         DeletedRanges* deleted_ranges, ScanProgress* progress, uint64_t skips_max)
    : instance_(std::move(instance)),
      table_(table),
      deleted_ranges_(DeletedRanges::Covers(table) && DeletedRanges::IsOfOneSlot(prefix) ? deleted_ranges
                                                                                         : nullptr),
      progress_(progress),
      prefix_(prefix),
      end_(PrefixEnd(prefix)),
      end_slice_(end_),
      snapshot_(snapshot),
      skips_max_(std::max(skips_max, DeletedRanges::kWorthNoting)) {
  const uint64_t skips_before_failing = deleted_ranges == nullptr ? skips_max : kAllSkips;
  Open(deleted_ranges_ != nullptr ? DeletedRanges::kWorthNoting : skips_before_failing);
  Seek(start);
}

// The iterator gives up if it would have to pass more than skips_max deleted entries in a row.
void RocksCursor::Open(uint64_t skips_max) {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.max_skippable_internal_keys = skips_max == kAllSkips ? 0 : skips_max;
  if (!end_.empty()) options.iterate_upper_bound = &end_slice_;
  options.table_filter = FilterByGaps(prefix_);
  const bool is_wide = prefix_.size() < kFilterPrefixBytes;
  options.total_order_seek = is_wide || !HasPrefixFilter(table_);
  // A walk over a whole slot or table must not push frequently used blocks out of the cache.
  options.fill_cache = !is_wide || !HasPrefixFilter(table_);
  const auto end_of_gap = [this](const rocksdb::Slice& key) {
    return deleted_ranges_ != nullptr ? deleted_ranges_->EndOf(table_, ToView(key)) : nullptr;
  };
  iterator_ = GuardedIterator(&instance_->db(), instance_->family(table_), options,
                              instance_->may_have_range_deletions(), progress_, end_of_gap);
}

// Moves the iterator to the first entry at or after `from`, and notes a long gap on the way. Returns false if
// the iterator has given up. It is then replaced by one that skips more.
template <typename Move>
bool RocksCursor::TryMove(std::string_view from, const Move& move) {
  std::optional<SkipCount> skipped;
  if (counts_) skipped.emplace();
  move();
  if (HasMetGap()) {
    if (counts_ && TryStop(from)) return true;
    Open(std::exchange(counts_, true) ? kAllSkips : skips_max_);
    return false;
  }
  const uint64_t skips = iterator_.hidden_rows() + (skipped ? skipped->Get() : 0);
  if (skips >= DeletedRanges::kWorthNoting) NoteGap(from);
  skips_ += skips;
  return true;
}

// Stops where the iterator has given up. Returns false if that is no progress: it has passed only old
// versions of one key.
bool RocksCursor::TryStop(std::string_view from) {
  std::string reached = iterator_.KeyReached();
  if (reached <= from) return false;
  deleted_ranges_->Note(table_, from, reached);
  stop_ = std::move(reached);
  at_end_ = true;
  return true;
}

void RocksCursor::Seek(std::string_view from) {
  if (deleted_ranges_ == nullptr) return iterator_.Seek(ToSlice(from));
  std::string begin(from);
  if (const std::string* successor = deleted_ranges_->EndOf(table_, begin)) {
    begin = *successor;
    at_end_ = begin.empty() || (!end_.empty() && begin >= end_);
    if (at_end_) return;
  }
  while (!TryMove(begin, [&] { iterator_.Seek(ToSlice(begin)); })) continue;
}

void RocksCursor::Next() {
  if (deleted_ranges_ == nullptr) return iterator_.Next();
  position_.assign(key());
  position_.push_back('\0');
  if (skips_ >= skips_max_) {
    stop_ = position_;
    at_end_ = true;
  } else if (ShouldSeek() || !TryMove(position_, [&] { iterator_.Next(); })) {
    Seek(position_);
  }
}

// If a collection was deleted and filled again, a known range follows each key, but has few deleted entries.
// A seek pays off only once the walk has met a long gap, or if the guard sees one ahead.
bool RocksCursor::ShouldSeek() {
  if (!counts_ && !iterator_.is_guarded()) return false;
  const std::string* const end = deleted_ranges_->EndOf(table_, position_);
  return end != nullptr && (counts_ || !iterator_.IsNear(ToSlice(*end), DeletedRanges::kWorthNoting));
}

// Whether the iterator has given up because it would have had to skip too many deleted entries.
bool RocksCursor::HasMetGap() const {
  return !iterator_.Valid() && iterator_.status().IsIncomplete();
}

// There are no committed entries between `from` and the iterator's position.
void RocksCursor::NoteGap(std::string_view from) {
  if (!iterator_.status().ok()) return;
  deleted_ranges_->Note(table_, from, iterator_.Valid() ? ToView(iterator_.key()) : std::string_view(end_));
}

bool RocksCursor::Valid() const {
  return !at_end_ && iterator_.Valid() && (!end_.empty() || ToView(iterator_.key()).starts_with(prefix_));
}

std::string_view RocksCursor::key() const {
  return ToView(iterator_.key());
}
std::string_view RocksCursor::value() const {
  return ToView(iterator_.value());
}
Status RocksCursor::status() const {
  if (stop_) return Status::Ok();
  const rocksdb::Status status = iterator_.status();
  if (!status.ok()) instance_->NoteRead(status);
  return FromRead(status, "walk");
}

RocksSnapshot::RocksSnapshot(std::shared_ptr<RocksInstance> instance)
    : instance_(std::move(instance)), snapshot_(instance_->db().GetSnapshot()) {}

RocksSnapshot::~RocksSnapshot() {
  instance_->db().ReleaseSnapshot(snapshot_);
}

Result<std::optional<std::string>> RocksSnapshot::Get(Table table, std::string_view key) const {
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  std::string value;
  const rocksdb::Status read = instance_->db().Get(options, instance_->family(table), ToSlice(key), &value);
  if (read.IsNotFound()) return std::optional<std::string>();
  if (!read.ok()) {
    instance_->NoteRead(read);
    return FromRead(read, "read");
  }
  return std::optional<std::string>(std::move(value));
}

std::unique_ptr<Cursor> RocksSnapshot::Scan(Table table, std::string_view prefix,
                                            std::string_view from) const {
  return std::make_unique<RocksCursor>(instance_, table, prefix, std::max(prefix, from), snapshot_, nullptr,
                                       nullptr);
}

}  // namespace orrery::storage
