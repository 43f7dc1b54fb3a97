#include "storage/batch/merged_cursor.h"

#include <algorithm>
#include <utility>

namespace orrery::storage {

MergedCursor::MergedCursor(ScanCommitted scan_committed, const PendingBatch& pending, DeletedRanges* gaps,
                           Table table, std::string_view prefix, std::string_view start, size_t skips_max)
    : scan_committed_(std::move(scan_committed)),
      pending_(pending),
      gaps_(*gaps),
      table_(table),
      prefix_(prefix),
      next_pending_(pending.InOrder(table).From(start)),
      skips_left_(skips_max) {
  SeekCommitted(start);
  Settle();
}

void MergedCursor::Next() {
  if (at_ == Source::kPending) {
    next_pending_.Next();
  } else {
    committed_->Next();
    if (IsAtUnchangedKey()) return;
  }
  Settle();
}

uint64_t MergedCursor::VisitRun(std::string_view end, const Visitor& visit) {
  if (at_ == Source::kPending) return Cursor::VisitRun(end, visit);
  if (unchanged_until_ && (end.empty() || *unchanged_until_ < end)) end = *unchanged_until_;
  const uint64_t passed = committed_->VisitRun(end, visit);
  if (!IsAtUnchangedKey()) Settle();
  return passed;
}

// The first pending key or deleted prefix after the current committed key, if the walk may reach one.
std::optional<std::string_view> MergedCursor::NextChangedKey() const {
  std::optional<std::string_view> changed;
  if (!AtPendingEnd()) changed = pending_key();
  const PendingBatch::Prefixes& prefixes = pending_.deleted_prefixes(table_);
  const auto deleted = prefixes.upper_bound(committed_->key());
  if (deleted == prefixes.end() || !deleted->first.starts_with(prefix_)) return changed;
  return changed && *changed < deleted->first ? changed : deleted->first;
}

// Skips a deleted prefix, which may have millions of committed keys.
void MergedCursor::SeekCommitted(std::string_view from) {
  const std::string* const end = pending_.DeletedUntil(table_, from);
  const bool has_more = end == nullptr || (!end->empty() && end->starts_with(prefix_));
  committed_ = has_more ? scan_committed_(prefix_, end != nullptr ? *end : from) : nullptr;
}

// Moves both sides forward to the first visible key.
void MergedCursor::Settle() {
  at_ = Source::kNowhere;
  std::string_view first_deleted;
  size_t deletions = 0;
  while (!Valid()) {
    // We cannot tell which committed keys follow an unreadable block. So the walk ends here, even if there
    // are more pending keys.
    if (!HasCommitted() && !status().ok()) return;
    const bool has_pending = !AtPendingEnd();
    if (MustStop(has_pending) || (!has_pending && !HasCommitted())) break;
    if (has_pending && (!HasCommitted() || pending_key() <= committed_->key())) {
      if (HasCommitted() && committed_->key() == pending_key()) committed_->Next();
      if (next_pending_.change()->deleted) {
        if (deletions++ == 0) first_deleted = pending_key();
        PassDeletion();
      } else {
        at_ = Source::kPending;
      }
    } else if (pending_.DeletedUntil(table_, committed_->key()) != nullptr) {
      SeekCommitted(committed_->key());
    } else {
      at_ = Source::kCommitted;
      unchanged_until_ = NextChangedKey();
    }
  }
  if (table_ == Table::kRows && deletions >= DeletedRanges::kWorthNoting && status().ok())
    gaps_.Note(table_, first_deleted, Valid() ? std::string(key()) : stop_.value_or(PrefixEnd(prefix_)));
}

bool MergedCursor::MustStop(bool has_pending) {
  const bool has_stopped = committed_ != nullptr && committed_->stop();
  if (has_stopped && (!has_pending || *committed_->stop() <= pending_key())) {
    stop_ = committed_->stop();
  } else if (skips_left_ == 0 && has_pending) {
    stop_ = HasCommitted() ? std::min(committed_->key(), pending_key()) : pending_key();
  }
  return stop_.has_value();
}

void MergedCursor::PassDeletion() {
  --skips_left_;
  const std::string* const gap_end = gaps_.EndOf(table_, pending_key());
  if (gap_end == nullptr || !status().ok()) {
    next_pending_.Next();
  } else if (gap_end->starts_with(prefix_)) {
    SeekCommitted(*gap_end);
    next_pending_ = pending_.InOrder(table_).From(*gap_end);
  } else {
    committed_ = nullptr;
    next_pending_ = {};
  }
}

std::string_view MergedCursor::key() const {
  return at_ == Source::kPending ? pending_key() : committed_->key();
}

std::string_view MergedCursor::value() const {
  return at_ == Source::kPending ? std::string_view(next_pending_.change()->value) : committed_->value();
}

}  // namespace orrery::storage
