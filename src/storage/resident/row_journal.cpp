#include "storage/resident/row_journal.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"
#include "storage/resident/entries.h"

namespace orrery::storage {
namespace {

constexpr std::string_view kJournalFormat = "\x01";
constexpr std::string_view kStartPrefix = "\xff\xfd";  // in Table::kSlots
constexpr size_t kRecordNumberBytes = 8;

std::string WithJournalId(std::string_view prefix, JournalId id) {
  std::string key(prefix);
  AppendBigEndian(id.loops, 2, &key);
  AppendBigEndian(id.loop, 2, &key);
  return key;
}

}  // namespace

Status ListJournals(const RowStore& store, std::vector<JournalId>* ids) {
  const auto start = store.Scan(Table::kSlots, kStartPrefix);
  for (; start->Valid(); start->Next()) {
    const uint64_t id = ReadBigEndian64(start->key().substr(kStartPrefix.size())) >> 32;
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

bool AreEqualWords(const char* a, const char* b) {
  return std::memcmp(a, b, sizeof(uint64_t)) == 0;
}

bool HasValue(Kind kind) {
  return kind == Kind::kPut || kind == Kind::kPatch || kind == Kind::kRangeDeleted;
}

std::optional<Change> ReadChange(Decoder* in) {
  const uint8_t kind_and_table = in->GetU8();
  Change change{static_cast<Kind>(kind_and_table >> 4), static_cast<Table>(kind_and_table & 0xf),
                in->GetBytes()};
  if (HasValue(change.kind)) change.value = in->GetBytes();
  if (change.kind == Kind::kPatch) {
    change.kept_front = in->GetVarint();
    change.kept_back = in->GetVarint();
  }
  const bool is_known =
      change.kind >= Kind::kPut && change.kind <= Kind::kRangeDeleted && IsResident(change.table);
  const bool has_slot = change.key.size() >= kSlotPrefixBytes && SlotOfKey(change.key) < kSlotCount;
  return in->ok() && is_known && has_slot ? std::optional(change) : std::nullopt;
}

}  // namespace

// Compares whole words, so the patch may be a few bytes longer than it must be.
Change Difference(Table table, std::string_view key, std::string_view before, std::string_view after) {
  constexpr size_t kWord = sizeof(uint64_t);
  const size_t shorter = std::min(before.size(), after.size());
  if (shorter < kPatchedBytesMin) return {Kind::kPut, table, key, after};
  size_t front = 0;
  while (front + kWord <= shorter && AreEqualWords(&before[front], &after[front])) front += kWord;
  size_t back = 0;
  while (front + back + kWord <= shorter &&
         AreEqualWords(&before[before.size() - back - kWord], &after[after.size() - back - kWord]))
    back += kWord;
  if (front + back == 0) return {Kind::kPut, table, key, after};
  return {Kind::kPatch, table, key, after.substr(front, after.size() - front - back), front, back};
}

RowJournal::RowJournal(RowStore* disk, JournalId id)
    : disk_(*disk), prefix_(WithJournalId(kJournalFormat, id)), start_key_(WithJournalId(kStartPrefix, id)) {}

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
    Decoder in(cursor->value());
    while (in.remaining() > 0) {
      const std::optional<Change> change = ReadChange(&in);
      is_whole = is_whole && change;
      if (!change) break;
      apply(*change);
    }
    Keep(cursor->value().size());
  }
  if (!cursor->status().ok()) return cursor->status();
  // A walk can skip unreadable records without an error, also at its end. Reading a single key cannot.
  const auto next = disk_.View(Table::kJournal, KeyOf(open_.number));
  if (!next.ok()) return next.status();
  is_whole = is_whole && !*next;
  return is_whole ? Status::Ok() : Status::Corruption("row journal: a record is missing or does not decode");
}

void RowJournal::Add(const Change& change) {
  Encoder out(&changes_);
  out.PutU8(
      static_cast<uint8_t>(static_cast<uint8_t>(change.kind) << 4 | static_cast<uint8_t>(change.table)));
  out.PutBytes(change.key);
  if (HasValue(change.kind)) out.PutBytes(change.value);
  if (change.kind != Kind::kPatch) return;
  out.PutVarint(change.kept_front);
  out.PutVarint(change.kept_back);
}

void RowJournal::Close() {
  if (changes_.empty()) return;
  if (!has_start_) PutStart();
  disk_.Put(Table::kJournal, KeyOf(open_.number), changes_);
  Keep(changes_.size());
  changes_.clear();
  if (changes_.capacity() > kKeptBufferBytes) changes_.shrink_to_fit();
}

void RowJournal::Keep(size_t bytes) {
  // The copy of the slots has no spare room, and the open record keeps its memory.
  records_.push_back({open_.number++, bytes, open_.slots});
  open_.slots.clear();
  bytes_ += bytes;
}

void RowJournal::DeleteOldest() {
  disk_.DeleteOfSize(Table::kJournal, KeyOf(records_.front().number), records_.front().bytes);
  bytes_ -= records_.front().bytes;
  records_.pop_front();
  PutStart();
}

void RowJournal::PutStart() {
  std::string number;
  AppendBigEndian(records_.empty() ? open_.number : records_.front().number, kRecordNumberBytes, &number);
  disk_.Put(Table::kSlots, start_key_, number);
  has_start_ = true;
}

}  // namespace resident
}  // namespace orrery::storage
