#include "replication/replica/readable_rows.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/causality/row.h"
#include "orrery/storage/checked_cursor.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/stored_row.h"

namespace orrery::replication {
namespace {

// The keys at which damage ends are determined up to this many bytes. After a longer key, the hole becomes
// larger than the damage.
constexpr size_t kExactBytes = 256;
// Reading more unknown rows at once, only to count them, would hold up the loop.
constexpr size_t kUnknownRowsMax = 1024;

bool IsReadable(std::string_view bytes) {
  causality::Row row;
  return causality::DecodeRow(bytes, &row);
}

}  // namespace

ReadableRows::ReadableRows(SlotId slot, Scan scan, bool go_on, std::optional<storage::RowTotals> totals,
                           std::vector<KeyRange> unknown)
    : prefix_(storage::SlotPrefix(slot)),
      scan_(std::move(scan)),
      go_on_(go_on),
      totals_(totals),
      unknown_(std::move(unknown)),
      resume_at_(prefix_) {
  Reopen();
}

std::string_view ReadableRows::row_key() const {
  return cursor_->key().substr(prefix_.size());
}

void ReadableRows::Next() {
  resume_at_ = std::string(cursor_->key()) + '\0';
  cursor_->Next();
  Settle();
}

void ReadableRows::CloseAfterRow() {
  resume_at_ = std::string(cursor_->key()) + '\0';
  cursor_ = nullptr;
  valid_ = false;
}

void ReadableRows::Reopen() {
  cursor_ = scan_(prefix_, resume_at_);
  Settle();
}

// Moves to the next row that can be read, past any number of damaged places.
void ReadableRows::Settle() {
  valid_ = false;
  while (cursor_ != nullptr) {
    SkipUnreadable();
    if (valid_ || cursor_ == nullptr) return;
    status_ = cursor_->status();
    if (status_.ok()) return CheckTotals();
    if (status_.code() != StatusCode::kCorruption || !go_on_) return;
    status_ = Status::Ok();
    SkipDamage(resume_at_);
  }
}

// Nothing shows which rows are missing. Even those that were found may be older versions.
void ReadableRows::CheckTotals() {
  if (!totals_ || !holes_.empty() || ORRERY_MUTATION("short-images-believed")) return;
  status_ = storage::CheckWalk(seen_, {totals_->rows, totals_->digest});
  if (status_.ok() || !go_on_) return;
  ORRERY_MARK("image of a damaged slot does not add up");
  status_ = Status::Ok();
  holes_.emplace_back();
}

std::vector<KeyRange> ReadableRows::TakeHoles() {
  holes_.append_range(unknown_);
  return std::move(holes_);
}

// Skips rows that do not decode, and those in unknown ranges.
void ReadableRows::SkipUnreadable() {
  size_t unknown_rows = 0;
  while (cursor_->Valid()) {
    if (IsReadable(cursor_->value())) {
      seen_.Add(storage::RowHash(row_key(), bytes()));
      const auto unknown =
          std::ranges::find_if(unknown_, [&](const KeyRange& range) { return range.Contains(row_key()); });
      valid_ = unknown == unknown_.end();
      if (valid_) return;
      resume_at_ = std::string(cursor_->key()) + '\0';
      ++unknown_rows < kUnknownRowsMax ? cursor_->Next() : JumpOver(*unknown);
      if (cursor_ == nullptr) return;
      continue;
    }
    if (!go_on_) {
      status_ = Status::Corruption("row does not decode");
      cursor_ = nullptr;
      return;
    }
    std::string end = std::string(cursor_->key()) + '\0';
    holes_.push_back({std::string(row_key()), end.substr(prefix_.size())});
    resume_at_ = std::move(end);
    cursor_->Next();
  }
}

// The rows in the range are not counted, so the walk can no longer add up.
void ReadableRows::JumpOver(const KeyRange& range) {
  totals_.reset();
  resume_at_ = prefix_ + range.end;
  cursor_ = range.end.empty() ? nullptr : scan_(prefix_, resume_at_);
}

// Whether a read of the keys with this prefix, from `from` on, meets damage before it finds a key. The prefix
// matters: without it, the read would also report damage further on, and the readable rows before that would
// be skipped.
bool ReadableRows::IsDamagedUnder(const std::string& prefix, const std::string& from) const {
  const auto cursor = scan_(prefix, std::max(prefix, from));
  return !cursor->Valid() && !cursor->status().ok();
}

// Finds the next byte of a damaged key: the first byte that, appended to `key`, gives a prefix with damage;
// with `widest`, the last such byte.
char ReadableRows::DamagedByte(const std::string& key, const std::string& begin, bool widest) const {
  const bool on_the_way = begin.size() > key.size() && begin.starts_with(key);
  int low = on_the_way ? static_cast<unsigned char>(begin[key.size()]) : 0;
  const auto is_damaged = [&](int byte) { return IsDamagedUnder(key + static_cast<char>(byte), begin); };
  while (low < 255 && !is_damaged(low)) ++low;
  while (widest && low < 255 && is_damaged(low + 1)) ++low;
  return static_cast<char>(low);
}

// Determines the first damaged key, byte by byte; with `widest`, the last key from which a read still meets
// the damage. Returns false if the key is too long to determine. The damage then extends beyond `last`.
bool ReadableRows::FindDamaged(const std::string& begin, bool widest, std::string* last) const {
  *last = prefix_;
  while (last->size() < prefix_.size() + kExactBytes) {
    if (*last >= begin && !IsDamagedUnder(*last, *last + '\0')) return true;
    *last += DamagedByte(*last, begin, widest);
  }
  return false;
}

// A single damaged row becomes a hole of its own. If everything between two keys is damaged, as in a block of
// a table file, all of it becomes one hole. The readable rows up to the next damage may be in this hole, too,
// if all these keys begin with the same bytes.
void ReadableRows::SkipDamage(const std::string& begin) {
  ORRERY_MARK("rows after a damaged range are read");
  std::string last;
  const bool exact = FindDamaged(begin, false, &last) || FindDamaged(begin, true, &last);
  std::string end = last + '\0';
  if (!exact) {
    while (static_cast<unsigned char>(last.back()) == 0xff && last.size() > prefix_.size()) last.pop_back();
    if (last.size() > prefix_.size()) ++last.back();
    end = last;
  }
  if (end.size() <= prefix_.size() || end <= begin) {
    holes_.push_back({begin.substr(prefix_.size()), {}});
    cursor_ = nullptr;
    return;
  }
  holes_.push_back({begin.substr(prefix_.size()), end.substr(prefix_.size())});
  cursor_ = scan_(prefix_, end);
  resume_at_ = end;
}

}  // namespace orrery::replication
