#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/replication/pending_request.h"
#include "orrery/storage/transaction.h"
#include "replication/coordinator/coordinated_slot.h"

namespace orrery::replication {

/// A command that has run, with the changes that are not applied yet. One object serves many commands, so
/// that they reuse the memory of `event` and `rows`.
struct Execution {
  CoordinatedSlot* slot = nullptr;
  PendingPtr pending;
  Status status;
  bool has_event = false;
  bool is_part = false;           ///< the event belongs to a committed transaction
  bool brings_late_part = false;  ///< see SlotHolds::Effect
  bool is_malformed = false;      ///< the request was not run
  causality::Event event;
  std::vector<storage::RowUpdate> rows;  ///< one for each change of the event
  /// An event that needs slices. It takes the place of the changes in `event` and `rows`.
  causality::EventPtr packed;
  size_t bytes = 0;        ///< of the request and the reply
  size_t rows_read = 0;    ///< unless the command has paused
  size_t bytes_read = 0;   ///< likewise
  size_t shown_steps = 0;  ///< the EventWork that the size of the request lets expect
  size_t step_bytes = 0;   ///< about how many bytes it takes to apply the event
  std::vector<storage::KeyEvent> key_events;

  /// Takes the event, the key events and the status from the transaction. See TakeEvent for `sink`.
  void TakeChanges(storage::Transaction* transaction, storage::ChangeSink* sink = nullptr);
  /// Call this when the event is no longer needed.
  void FreeIfLarge();
};

/// A command that pauses keeps its Execution, and leaves another one in its place.
using ExecutionPtr = std::unique_ptr<Execution>;

}  // namespace orrery::replication
