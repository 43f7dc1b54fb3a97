#include "replication/coordinator/execution.h"

#include <functional>
#include <memory>

#include "replication/coordinator/request_rows.h"

namespace orrery::replication {

void Execution::TakeChanges(storage::Transaction* transaction) {
  key_events.swap(transaction->key_events());
  const bool changed = transaction->changed() && !transaction->is_overfull();
  if (changed) transaction->TakeEvent(&event, &rows);
  status = transaction->status();
  has_event = changed && status.ok();
}

void Execution::Pack(const ShardOptions& options, storage::Breaks* breaks) {
  for (; !rows.empty() && status.ok(); breaks->AfterRow()) {
    status = CheckRowSize(options, rows.back().after);
    rows.pop_back();
  }
  size_t content_bytes = 0;
  for (const causality::RowChange& change : event.changes) {
    content_bytes += ContentBytesOf(change);
    breaks->AfterRow();
  }
  if (status.ok()) status = CheckEventSize(options, content_bytes);
  if (status.ok()) {
    packed = std::make_shared<const causality::EncodedEvent>(causality::EncodedEvent{
        event.slot, event.dot,
        causality::EncodeLargeEvent(event, std::bind_front(&storage::Breaks::AfterRow, breaks))});
    status = CheckEventSize(options, packed->bytes.size());
  }
  for (; !event.changes.empty(); event.changes.pop_back())
    breaks->AfterRow(ContentBytesOf(event.changes.back()));
  for (; !event.scopes.empty(); breaks->AfterRow()) event.scopes.pop_back();
}

void Execution::FreeIfLarge() {
  if (!has_event && status.ok()) return;
  if (packed == nullptr && event.scopes.capacity() == 0 && storage::AreWorthReusing(event.changes, rows))
    return;
  event = causality::Event();
  rows = std::vector<storage::RowUpdate>();
  packed.reset();
}

}  // namespace orrery::replication
