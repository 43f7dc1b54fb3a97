#include "storage/resident/resident_cursor.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/prefetch.h"
#include "orrery/storage/disk_read.h"
#include "orrery/storage/row_key.h"
#include "storage/batch/pending_batch.h"

namespace orrery::storage::resident {
namespace {

using State = Entry::State;

// Many walks want only their first key.
constexpr size_t kFirstKeysToLoad = 8;
constexpr size_t kKeysToLoadMax = 2048;
constexpr size_t kPrefetchedEntries = 12;

void NoteWalked(Entry* entry) {
  entry->gap = std::max(entry->gap, Gap::kWalked);
}

class ReadRowsCursor final : public Cursor {
 public:
  ReadRowsCursor(const DiskRead& read, std::string_view from) : read_(read) {
    while (at_ < read.rows.size() && read.rows[at_].first < from) ++at_;
  }

  bool Valid() const override { return at_ < read_.rows.size(); }
  void Next() override { ++at_; }
  std::string_view key() const override { return read_.rows[at_].first; }
  std::string_view value() const override { return read_.rows[at_].second; }
  Status status() const override {
    return Valid() || read_.outcome == DiskRead::Outcome::kAll ? Status::Ok()
                                                               : Status::Unavailable("not read");
  }

 private:
  const DiskRead& read_;
  size_t at_ = 0;
};

}  // namespace

ResidentCursor::ResidentCursor(const Source& source, Table table, std::string_view prefix,
                               std::string_view start, size_t skips_max)
    : entries_(*source.entries),
      disk_(*source.disk),
      read_(source.read),
      limits_(*source.limits),
      progress_(*source.progress),
      table_(table),
      prefix_(prefix),
      order_(entries_.OrderOf(table, LeadingSlot(prefix))),
      at_(order_.Seek(start)),
      keys_to_load_(kFirstKeysToLoad),
      skips_max_(skips_max) {
  entries_.Pin(&entry_);
  if (order_.GapBefore(at_) == Gap::kUnknown) at_ = Bound(start, 0, at_);
  Settle();
}

void ResidentCursor::Next() {
  large_.reset();
  progress_.CountRow();
  if (version_ != entries_.version()) FindEntry();
  if (!Step()) return;
  if (steps_++ % kPrefetchedEntries == 0) Prefetch();
  Settle();
}

// Each entry of a complete order is a key, so it need not be read to be counted.
void ResidentCursor::Skip(uint64_t count) {
  if (!Valid() || !entries_.IsComplete(table_, LeadingSlot(prefix_))) return Cursor::Skip(count);
  large_.reset();
  if (version_ != entries_.version()) FindEntry();
  for (; count > 0 && at_ != order_.entries.end(); --count) ++at_;
  Settle();
}

// visit may use the store, which may free any entry but the current one.
uint64_t ResidentCursor::VisitRun(std::string_view end, const Visitor& visit) {
  if (large_ != nullptr || steps_ == 0) return Cursor::VisitRun(end, visit);
  Run run;
  const size_t size = FindRun(end, &run);
  for (size_t passed = 0;; ++passed) {
    if (!visit(entry_->key(), entry_->value())) return passed;
    const bool has_gap = entry_->gap == Gap::kUnknown && !ORRERY_MUTATION("runs-jump-over-gaps");
    if (passed == size || version_ != entries_.version() || has_gap ||
        (*run[passed])->state() != State::kPresent) {
      Next();
      return passed + 1;
    }
    progress_.CountRow();
    NoteUse();
    at_ = run[passed];
    entry_ = *at_;
  }
}

// Lists and prefetches the next entries of the walk, as far as their ranks show the same key. Returns their
// number.
size_t ResidentCursor::FindRun(std::string_view end, Run* run) {
  if (version_ != entries_.version()) FindEntry();
  const uint32_t head = at_->rank().head;
  const Order::Position last = order_.entries.end();
  size_t size = 0;
  for (Order::Position at = at_; size < run->size() && ++at != last && at->rank().head == head; ++size) {
    PrefetchBytes(*at, 3 * kCacheLineBytes);
    (*run)[size] = at;
  }
  const auto is_inside = [&](Order::Position at) { return IsInRange(**at, prefix_, end); };
  if (size == 0 || is_inside((*run)[size - 1])) return size;
  return static_cast<size_t>(std::partition_point(run->begin(), run->begin() + size, is_inside) -
                             run->begin());
}

// The first pass over a key does not count as a use, so one long walk does not push out all else.
void ResidentCursor::NoteUse() {
  if (!entry_->is_used && keys_to_load_ == kFirstKeysToLoad) entry_->is_used = true;
}

// Neighbors in the order are seldom neighbors in memory.
void ResidentCursor::Prefetch() const {
  Order::Position ahead = at_;
  for (size_t i = 0; i < kPrefetchedEntries && ahead != order_.entries.end(); ++i, ++ahead)
    PrefetchBytes(*ahead, 3 * kCacheLineBytes);
}

void ResidentCursor::FindEntry() {
  at_ = order_.Seek(entry_->key());
}

// Moves on from at_ to the first entry that has a value.
void ResidentCursor::Settle() {
  while (at_ != order_.entries.end() && (*at_)->key().starts_with(prefix_)) {
    entry_ = *at_;
    if (skips_ >= skips_max_) {
      stop_ = entry_->key();
      break;
    }
    if (entry_->state() == State::kUnknown && !Load(Need::kEntry)) return;
    if (entry_->state() == State::kPresent || large_ != nullptr) {
      version_ = entries_.version();
      return;
    }
    if (!Step()) return;
    CountSkip();
  }
  entry_ = nullptr;
}

// Returns whether the cursor may skip more.
bool ResidentCursor::CountSkip() {
  return ++skips_ < skips_max_;
}

// Moves at_ to the next entry. Returns false if the disk fails.
bool ResidentCursor::Step() {
  if (entry_->gap == Gap::kUnknown && !Load(Need::kGap)) return false;
  const bool has_no_value = entry_->state() == State::kAbsent || entry_->state() == State::kPassed;
  NoteUse();
  at_ = has_no_value ? entries_.DropIfNeedless(&order_, at_) : std::next(at_);
  return true;
}

// The position of the key's entry, which is made if necessary. `next`: the first entry that is not less.
Order::Position ResidentCursor::Bound(std::string_view key, size_t value_bytes, Order::Position next) {
  if (next != order_.entries.end() && (*next)->key() == key) return next;
  return entries_.AddToOrder(entries_.FindOrAdd(table_, key, value_bytes), &order_, next);
}

// Notes that the disk has no keys from *last up to `key`, and moves *last to the last entry before that key.
// The caller notes the gap after it. Returns false if it stops early: at keys that need no loading, or after
// many skips.
bool ResidentCursor::PassTo(std::string_view key, Order::Position* last) {
  for (auto next = std::next(*last); next != order_.entries.end() && (key.empty() || (*next)->key() < key);
       ++next) {
    NoteWalked(**last);
    *last = next;
    if ((*next)->state() == State::kUnknown) entries_.ClearValue(*next, State::kPassed);
    if ((*next)->gap != Gap::kUnknown || ((*next)->state() != State::kPresent && !CountSkip())) return false;
  }
  return true;
}

// The disk has no more keys with the prefix, or none before its cursor's stop.
void ResidentCursor::PassToEnd(const Cursor& stored, Order::Position last) {
  if (stored.stop()) skips_ = skips_max_;
  std::string end = stored.stop().value_or(PrefixEnd(prefix_));
  if (!end.starts_with(std::string_view(prefix_).substr(0, kSlotPrefixBytes))) end.clear();
  if (!PassTo(end, &last)) return;
  Entry* const entry = *last;
  if (!end.empty()) Bound(end, 0, std::next(last));
  NoteWalked(entry);
}

// Finds out the state of entry_, or the gap after it, and reads ahead. Returns false if the disk fails.
bool ResidentCursor::Load(Need need) {
  entries_.MakeRoom(limits_.BytesWithinATurn(entries_.dirty_bytes()));
  FindEntry();
  const bool needs_entry = need == Need::kEntry;
  const std::string from = std::string(entry_->key()) + std::string(needs_entry ? 0 : 1, '\0');
  std::unique_ptr<Cursor> stored = read_ != nullptr ? std::make_unique<ReadRowsCursor>(*read_, from)
                                                    : disk_.ScanPart(table_, prefix_, from, skips_max_);
  if (needs_entry && stored->Valid() && stored->key() == entry_->key()) {
    if (stored->value().size() > limits_.ValueBytesMax()) {
      large_ = std::move(stored);
      return true;
    }
    entries_.SetValue(entry_, stored->value());
    stored->Next();
  } else if (needs_entry && (stored->Valid() || stored->status().ok())) {
    entries_.ClearValue(entry_, State::kPassed);
  }
  if (entry_->gap == Gap::kUnknown) LoadFollowing(stored.get());
  FindEntry();
  if (needs_entry ? entry_->state() != State::kUnknown : entry_->gap != Gap::kUnknown) return true;
  status_ = stored->status();
  entry_ = nullptr;
  return false;
}

// An error does not matter yet, because the caller may never come that far.
void ResidentCursor::LoadFollowing(Cursor* stored) {
  ORRERY_MARK("resident entries loaded by a walk");
  size_t keys_left = std::exchange(keys_to_load_, std::min(4 * keys_to_load_, kKeysToLoadMax));
  const size_t bytes_end = entries_.bytes() + limits_.load_bytes;
  Order::Position last = at_;
  for (; stored->Valid(); stored->Next()) {
    const std::string_view key = stored->key();
    if (!PassTo(key, &last)) return;
    const Entry* const known = entries_.Find(table_, key, HashEntry(table_, key));
    const bool is_deleted =
        known != nullptr && known->state() == State::kAbsent && !ORRERY_MUTATION("walk-loads-deleted-keys");
    if (is_deleted && CountSkip() && !known->is_ordered) continue;
    Entry* const before = *last;
    const bool fits = stored->value().size() <= limits_.ValueBytesMax();
    last = Bound(key, fits ? stored->value().size() : 0, std::next(last));
    NoteWalked(before);
    Entry* const entry = *last;
    if (entry->state() != State::kPresent && !is_deleted)
      fits ? entries_.SetValue(entry, stored->value()) : entries_.ClearValue(entry, State::kUnknown);
    if (!fits || entry->gap != Gap::kUnknown || --keys_left == 0 || entries_.bytes() >= bytes_end) return;
    if (skips_ >= skips_max_) return;
  }
  if (stored->status().ok()) PassToEnd(*stored, last);
}

}  // namespace orrery::storage::resident
