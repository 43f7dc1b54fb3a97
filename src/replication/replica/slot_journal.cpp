#include "replication/replica/slot_journal.h"

#include <map>
#include <set>
#include <utility>

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

using storage::Table;

namespace {

// No slot's prefix begins with these bytes.
constexpr std::string_view kJournalPrefix = "\xff\xff";
// A value that ParseOwnEntry rejects.
constexpr std::string_view kDamaged = "\xff";

// A key has the prefix, the loop (2) and the sequence (8).
uint64_t SequenceOf(std::string_view key) {
  return ReadBigEndian64(key.substr(key.size() - 8));
}

std::string OwnValue(uint64_t as_of, std::string_view state) {
  std::string value;
  value.reserve(Encoder::kVarintBytesMax + state.size());
  Encoder out(&value);
  out.PutVarint(as_of);
  out.PutRaw(state);
  return value;
}

struct Newest {
  uint64_t sequence = 0;
  std::string state;
};

Status ReadRecord(std::string_view key, std::string_view bytes, std::map<SlotId, Newest>* newest) {
  if (key.size() != kJournalPrefix.size() + 10) return Status::Corruption("slot journal: malformed key");
  const uint64_t sequence = SequenceOf(key);
  Decoder in(bytes);
  while (in.ok() && in.remaining() > 0) {
    const SlotId slot = in.GetU16();
    const std::string_view state = in.GetBytes();
    if (slot >= kSlotCount) in.Fail();
    if (!in.ok()) break;
    Newest& known = (*newest)[slot];
    if (sequence >= known.sequence) known = {sequence, std::string(state)};
  }
  return in.ok() ? Status::Ok() : Status::Corruption("slot journal: a record does not decode");
}

Status PutIfNewer(SlotId slot, const Newest& newest, storage::RowStore* store) {
  const std::string key = storage::SlotPrefix(slot);
  const auto own = store->Get(Table::kSlots, key);
  if (!own.ok()) return own.status();
  if (*own) {
    // An entry that does not parse stays, so that loading the slot finds the damage.
    const auto parsed = ParseOwnEntry(**own);
    if (!parsed || parsed->as_of >= newest.sequence) return Status::Ok();
  }
  store->Put(Table::kSlots, key, OwnValue(newest.sequence, newest.state));
  return Status::Ok();
}

// The records of a loop have consecutive numbers. If the walk has skipped some, one is next to a seen one.
Status CheckNeighbors(const storage::RowStore& store, const std::set<std::string>& seen) {
  for (const std::string& key : seen) {
    for (const uint64_t sequence : {SequenceOf(key) - 1, SequenceOf(key) + 1}) {
      std::string neighbor = key.substr(0, key.size() - 8);
      AppendBigEndian(sequence, 8, &neighbor);
      if (seen.contains(neighbor)) continue;
      const auto record = store.View(Table::kSlots, neighbor);
      if (!record.ok()) return record.status();
      if (*record) return Status::Corruption("slot journal: the walk has skipped a record");
    }
  }
  return Status::Ok();
}

Status ReadJournals(const storage::RowStore& store, std::map<SlotId, Newest>* newest) {
  std::set<std::string> seen;
  const auto cursor = store.Scan(Table::kSlots, kJournalPrefix);
  for (; cursor->Valid(); cursor->Next()) {
    if (Status s = ReadRecord(cursor->key(), cursor->value(), newest); !s.ok()) return s;
    seen.emplace_hint(seen.end(), cursor->key());
  }
  return cursor->status().ok() ? CheckNeighbors(store, seen) : cursor->status();
}

// The slots in an unreadable record are unknown, so every slot is rebuilt from the other homes.
void MarkAllDamaged(storage::RowStore* store) {
  for (SlotId slot = 0; slot < kSlotCount; ++slot)
    store->Put(Table::kSlots, storage::SlotPrefix(slot), kDamaged);
}

}  // namespace

std::optional<OwnEntry> ParseOwnEntry(std::string_view bytes) {
  Decoder in(bytes);
  OwnEntry own;
  own.as_of = in.GetVarint();
  own.state = in.GetRaw(in.remaining());
  if (!in.ok()) return std::nullopt;
  return own;
}

Status FoldSlotJournals(storage::RowStore* store) {
  std::map<SlotId, Newest> newest;
  Status read = ReadJournals(*store, &newest);
  if (read.ok() && newest.empty()) return Status::Ok();
  if (read.code() == StatusCode::kCorruption) {
    newest.clear();
    MarkAllDamaged(store);
  } else if (!read.ok()) {
    return read;
  }
  for (const auto& [slot, state] : newest) {
    if (Status s = PutIfNewer(slot, state, store); !s.ok()) return s;
  }
  store->DeletePrefix(Table::kSlots, kJournalPrefix);
  return store->Commit(storage::Durability::kDisk);
}

Result<bool> HasSlotJournals(const storage::RowStore& store) {
  const auto cursor = store.Scan(Table::kSlots, kJournalPrefix);
  if (!cursor->status().ok()) return cursor->status();
  return cursor->Valid();
}

}  // namespace orrery::replication
