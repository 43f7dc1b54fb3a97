#include "orrery/replication/slot_loss.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

using storage::LeadingSlot;
using storage::LostRange;
using storage::Table;

namespace {

// Sorts after the states of the slots and before the journals (slot_journal.cpp).
constexpr std::string_view kLossPrefix = "\xff\xfe";
constexpr std::string_view kAfterTheSlots = "\xff";
constexpr std::string_view kHintsKey = "hints-lost";  // in Table::kNode
constexpr uint8_t kLossFormat = 1;

std::string LossKeyOf(SlotId slot) {
  return std::string(kLossPrefix) + storage::SlotPrefix(slot);
}

std::string WithoutSlot(std::string_view key) {
  return std::string(key.substr(std::min(key.size(), storage::kSlotPrefixBytes)));
}

void NoteInSlot(const LostRange& range, SlotId slot, SlotLoss* loss) {
  if (range.table == Table::kSlots) loss->state = true;
  // Derived tables need no note: they are rebuilt from the rows, together with the slot.
  if (range.table != Table::kRows) return;
  KeyRange rows;
  if (LeadingSlot(range.first) == slot) rows.begin = WithoutSlot(range.first);
  if (LeadingSlot(range.last) == slot) rows.end = WithoutSlot(range.last) + '\0';
  if (!std::ranges::contains(loss->rows, rows)) loss->rows.push_back(std::move(rows));
}

void NoteAll(std::map<SlotId, SlotLoss>* losses) {
  for (SlotId slot = 0; slot < kSlotCount; ++slot) (*losses)[slot].state = true;
}

std::string Encoded(const SlotLoss& loss) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutU8(kLossFormat);
  out.PutU8(loss.state ? 1 : 0);
  out.PutVarint(loss.rows.size());
  for (const KeyRange& range : loss.rows) {
    out.PutBytes(range.begin);
    out.PutBytes(range.end);
  }
  return bytes;
}

bool Decode(std::string_view key, std::string_view bytes, std::map<SlotId, SlotLoss>* losses) {
  if (key.size() != kLossPrefix.size() + storage::kSlotPrefixBytes) return false;
  const uint32_t slot = LeadingSlot(key.substr(kLossPrefix.size()));
  Decoder in(bytes);
  if (in.GetU8() != kLossFormat || slot >= kSlotCount) return false;
  SlotLoss loss;
  loss.state = in.GetU8() != 0;
  const uint64_t count = in.GetCount(2);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    std::string begin(in.GetBytes());
    loss.rows.push_back({std::move(begin), std::string(in.GetBytes())});
  }
  (*losses)[static_cast<SlotId>(slot)] = std::move(loss);
  return in.done();
}

}  // namespace

Status NoteLosses(const std::vector<LostRange>& ranges, storage::RowStore* store) {
  auto losses = LoadLosses(*store);
  if (!losses.ok()) return losses.status();
  for (const LostRange& range : ranges) {
    if (range.table == Table::kHints) store->Put(Table::kNode, kHintsKey, "1");
    if (range.table == Table::kJournal) NoteAll(&*losses);
    if (range.table == Table::kHints || range.table == Table::kNode || range.table == Table::kJournal)
      continue;
    // The range may have contained journals of slot states, or notes like these. Their slots are unknown.
    if (range.table == Table::kSlots && range.last >= kAfterTheSlots) NoteAll(&*losses);
    const uint32_t last = std::min<uint32_t>(LeadingSlot(range.last), kSlotCount - 1);
    for (uint32_t slot = LeadingSlot(range.first); slot <= last; ++slot) {
      NoteInSlot(range, static_cast<SlotId>(slot), &(*losses)[static_cast<SlotId>(slot)]);
    }
  }
  for (const auto& [slot, loss] : *losses) NoteLoss(slot, loss, store);
  return store->Commit(storage::Durability::kDisk);
}

void NoteLoss(SlotId slot, const SlotLoss& loss, storage::RowStore* store) {
  store->Put(Table::kSlots, LossKeyOf(slot), Encoded(loss));
}

Result<std::map<SlotId, SlotLoss>> LoadLosses(const storage::RowStore& store) {
  std::map<SlotId, SlotLoss> losses;
  const auto cursor = store.Scan(Table::kSlots, kLossPrefix);
  bool readable = true;
  for (; cursor->Valid() && readable; cursor->Next())
    readable = Decode(cursor->key(), cursor->value(), &losses);
  const Status status = cursor->status();
  if (!status.ok() && status.code() != StatusCode::kCorruption) return status;
  if (!status.ok() || !readable) NoteAll(&losses);
  return losses;
}

Result<bool> HasLostHints(const storage::RowStore& store) {
  const auto noted = store.View(Table::kNode, kHintsKey);
  if (!noted.ok()) return noted.status();
  return noted->has_value();
}

void ForgetLostHints(storage::RowStore* store) {
  store->Delete(Table::kNode, kHintsKey);
}

void ForgetLoss(SlotId slot, storage::RowStore* store) {
  store->Delete(Table::kSlots, LossKeyOf(slot));
}

}  // namespace orrery::replication
