#include "replication/coordinator/execution.h"

namespace orrery::replication {

void Execution::TakeChanges(storage::Transaction* transaction, storage::ChangeSink* sink) {
  key_events.swap(transaction->key_events());
  const bool changed = transaction->changed() && !transaction->is_overfull();
  if (changed) transaction->TakeEvent(&event, &rows, sink);
  status = transaction->status();
  has_event = changed && status.ok();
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
