#include "replication/hints/hinted_records.h"

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/protocol/record_format.h"

namespace orrery::replication {

void HintedRecords::Load() {
  for (const auto& [home, totals] : store_.totals()) {
    for (auto cursor = store_.Scan(home); cursor.Valid(); cursor.Next())
      OnHintAdded(home, cursor.hint().event);
  }
}

void HintedRecords::OnHintAdded(NodeId home, std::string_view event_bytes) {
  // Few events touch a record, and searching costs less than decoding.
  if (!event_bytes.contains(storage::kCommitRecordsRow)) return;
  causality::Event event;
  if (!causality::DecodeEvent(event_bytes, &event) || ORRERY_MUTATION("hinted-records-ignored")) return;
  for (const causality::RowChange& change : event.changes) {
    if (change.row_key != storage::kCommitRecordsRow) continue;
    for (const causality::CellId& removed : change.removed) records_.erase({home, event.slot, removed.dot});
    for (const causality::Cell& record : change.added) {
      auto& parts = records_[{home, event.slot, record.dot}];
      for (const std::string_view part : PartsOf(record.payload))
        parts.emplace_back(context_.pending_parts, IdOfPart(part));
    }
  }
}

void HintedRecords::Sweep() {
  std::erase_if(records_, [this](const auto& record) {
    const auto& [home, slot, dot] = record.first;
    const auto range = store_.FindRange(home, slot, dot.actor);
    return !range || dot.counter < range->first;
  });
}

}  // namespace orrery::replication
