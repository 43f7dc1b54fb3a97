#include "storage/resident/row_journal.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"
#include "orrery/base/varint.h"
#include "orrery/storage/row_key.h"
#include "storage/resident/entries.h"
#include "storage/rows/journal_keys.h"

namespace orrery::storage {

Status ListJournals(const RowStore& store, std::vector<JournalId>* ids) {
  const auto start = store.Scan(Table::kSlots, kJournalStartPrefix);
  for (; start->Valid(); start->Next()) {
    const uint64_t id = ReadBigEndian64(start->key().substr(kJournalStartPrefix.size())) >> 32;
    ids->push_back({.loop = id & 0xffff, .loops = id >> 16});
  }
  return start->status();
}

void DeleteJournals(RowStore* store) {
  store->DeletePrefix(Table::kJournal, kJournalFormat);
}

namespace resident {
namespace {

using Kind = Change::Kind;

// A patch takes two more numbers, and finding it takes time.
constexpr size_t kPatchedBytesMin = 32;
// A larger buffer is not kept for the next record.
constexpr size_t kKeptBufferBytes = size_t{1} << 20;

bool HasValue(Kind kind) {
  return kind != Kind::kDelete && kind != Kind::kStored && kind != Kind::kPatch;
}

std::optional<Change> ReadChange(Decoder* in) {
  const uint8_t kind_and_table = in->GetU8();
  Change change{static_cast<Kind>(kind_and_table >> 4), static_cast<Table>(kind_and_table & 0xf),
                in->GetBytes()};
  if (HasValue(change.kind)) change.value = in->GetBytes();
  if (change.kind == Kind::kPatch) change.patch = Patch::Read(in);
  const bool is_state =
      change.table == Table::kSlots && change.kind == Kind::kPut && change.key.size() == kSlotPrefixBytes;
  const bool is_known =
      is_state || (change.kind >= Kind::kPut && change.kind <= Kind::kEdit && IsResident(change.table));
  const bool has_slot = change.key.size() >= kSlotPrefixBytes && LeadingSlot(change.key) < kSlotCount;
  return in->ok() && is_known && has_slot ? std::optional(change) : std::nullopt;
}

// Returns false if the record has a change that does not decode.
bool VisitChanges(std::string_view record, const std::function<void(const Change&)>& visit) {
  for (Decoder in(record); in.remaining() > 0;) {
    const std::optional<Change> change = ReadChange(&in);
    if (!change) return false;
    visit(*change);
  }
  return true;
}

}  // namespace

RowJournal::RowJournal(RowStore* disk, JournalId id)
    : disk_(*disk), prefix_(JournalPrefix(id.loop, id.loops)), start_key_(JournalStartKey(prefix_)) {}

std::string RowJournal::KeyOf(uint64_t number) const {
  std::string key = prefix_;
  AppendBigEndian(number, kRecordNumberBytes, &key);
  return key;
}

// Deleted records can come back when a damaged file is removed. They would undo later changes, so the start
// of the journal is in another table.
Status RowJournal::Replay(const std::function<void(const Change&)>& apply) {
  const auto start = disk_.View(Table::kSlots, start_key_);
  if (!start.ok() && start.status().code() != StatusCode::kCorruption) return start.status();
  bool is_whole = start.ok();
  has_start_ = start.ok() && *start;
  if (has_start_) open_.number = ReadBigEndian64(**start);
  const auto cursor = disk_.Scan(Table::kJournal, prefix_, KeyOf(open_.number));
  for (; cursor->Valid(); cursor->Next()) {
    const uint64_t number = ReadBigEndian64(cursor->key().substr(prefix_.size()));
    is_whole = is_whole && number == open_.number;
    open_.number = number;
    is_whole = VisitChanges(cursor->value(), apply) && is_whole;
    Keep(cursor->value().size());
  }
  if (!cursor->status().ok()) return cursor->status();
  // A walk can skip unreadable records without an error, also at its end. Reading a single key cannot.
  const auto next = disk_.View(Table::kJournal, KeyOf(open_.number));
  if (!next.ok()) return next.status();
  is_whole = is_whole && !*next;
  return is_whole ? Status::Ok() : Status::Corruption("row journal: a record is missing or does not decode");
}

void RowJournal::LookAhead(const std::function<void(const Change&)>& visit) const {
  const auto cursor = disk_.Scan(Table::kJournal, prefix_, KeyOf(open_.number));
  while (cursor->Valid() && VisitChanges(cursor->value(), visit)) cursor->Next();
}

void RowJournal::Add(const Change& change) {
  const size_t needed =
      size_ + 1 + change.key.size() + change.value.size() + 2 * kVarintBytesMax + change.patch.BytesMax();
  if (needed > buffer_.size()) buffer_.resize(std::max(needed, 2 * buffer_.size()));
  char* out = &buffer_[size_];
  *out++ = static_cast<char>(static_cast<uint8_t>(change.kind) << 4 | static_cast<uint8_t>(change.table));
  out = varint::WriteSized(change.key, out);
  if (HasValue(change.kind)) out = varint::WriteSized(change.value, out);
  if (change.kind == Kind::kPatch) out = change.patch.Write(out);
  size_ = static_cast<size_t>(out - buffer_.data());
}

// Inner nodes of trees change in a few places that are far apart. Each of these gets its own patch.
void RowJournal::AddDifference(const Change& put, std::string_view before) {
  if (std::min(before.size(), put.value.size()) < kPatchedBytesMin) return Add(put);
  for (PatchFinder finder(before, put.value, 2 * put.key.size()); !finder.is_done();) {
    const Patch patch = finder.Next();
    Add(patch.kept_front + patch.kept_back == 0 ? put : Change{Kind::kPatch, put.table, put.key, {}, patch});
  }
}

void RowJournal::Close() {
  if (size_ == 0) return;
  if (!has_start_) PutStart();
  disk_.Put(Table::kJournal, KeyOf(open_.number), {buffer_.data(), size_});
  Keep(std::exchange(size_, 0));
  if (buffer_.size() > kKeptBufferBytes) {
    buffer_.clear();
    buffer_.shrink_to_fit();
  }
}

void RowJournal::Keep(size_t stored_bytes) {
  open_.stored_bytes = stored_bytes;
  open_.bytes += stored_bytes;
  needed_bytes_ += open_.bytes;
  needed_.push_back(std::exchange(open_, {.number = open_.number + 1}));
}

void RowJournal::ReleaseBefore(uint64_t number) {
  for (; !needed_.empty() && needed_.front().number < number; needed_.pop_front()) {
    released_.push_back(needed_.front());
    needed_bytes_ -= released_.back().bytes;
    released_bytes_ += released_.back().bytes;
  }
}

void RowJournal::DeleteReleased(size_t bytes) {
  if (released_.empty()) return;
  for (size_t deleted = 0; !released_.empty() && deleted < bytes; released_.pop_front()) {
    const Record& oldest = released_.front();
    disk_.DeleteOfSize(Table::kJournal, KeyOf(oldest.number), oldest.stored_bytes);
    released_bytes_ -= oldest.bytes;
    deleted += oldest.bytes;
  }
  PutStart();
}

void RowJournal::PutStart() {
  const Record& oldest = !released_.empty() ? released_.front() : !needed_.empty() ? needed_.front() : open_;
  std::string number;
  AppendBigEndian(oldest.number, kRecordNumberBytes, &number);
  disk_.Put(Table::kSlots, start_key_, number);
  has_start_ = true;
}

}  // namespace resident
}  // namespace orrery::storage
