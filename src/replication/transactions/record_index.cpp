#include "replication/transactions/record_index.h"

#include "orrery/storage/stored_row.h"
#include "replication/protocol/record_format.h"

namespace orrery::replication {

Status RecordIndex::Reload(SlotId slot, const storage::RowStore& store) {
  storage::StoredRow stored;
  Status status = storage::ReadStoredRow(store, slot, storage::kCommitRecordsRow, &stored);
  if (status.ok()) Update(slot, stored.row);
  return status;
}

RecordIndex::Record* RecordIndex::Find(SlotId slot, const causality::Dot& dot) {
  const auto records = slots_.find(slot);
  return records != slots_.end() && records->second.contains(dot) ? &records->second.at(dot) : nullptr;
}

void RecordIndex::OnRowChange(const storage::ObservedChange& change) {
  if (change.row_key == storage::kCommitRecordsRow) Update(change.slot, change.after);
}

void RecordIndex::Update(SlotId slot, const causality::Row& row) {
  if (row.empty()) {
    if (const auto gone = slots_.extract(slot)) count_ -= gone.mapped().size();
    return;
  }
  Records& records = slots_[slot];
  count_ -= std::erase_if(records, [&](const auto& record) { return row.Find({record.first}) == nullptr; });
  for (const causality::Cell& cell : row.cells) {
    const auto [entry, is_new] = records.try_emplace(cell.dot);
    if (!is_new) continue;
    ++count_;
    entry->second.bytes = BytesInPieces(cell.payload).value_or(cell.payload.size());
    const Parts parts = PartsOf(cell.payload);
    entry->second.parts.reserve(parts.size());
    for (const std::string_view part : parts) entry->second.parts.emplace_back(&pending_, IdOfPart(part));
  }
}

}  // namespace orrery::replication
