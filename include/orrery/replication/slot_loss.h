#pragma once

#include <map>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/storage/lost_range.h"
#include "orrery/storage/row_store.h"
#include "replication/slots/key_range.h"

namespace orrery::replication {

/// What a slot has lost: rows in table files that were taken out of the store (storage::LostRange), or rows
/// that an event or a merge had changed when it stopped halfway. The store may show such rows as missing, too
/// old or too new. A note in Table::kSlots keeps a restart from trusting them until the slot has been
/// rebuilt. Value type.
struct SlotLoss {
  bool state = false;          ///< the slot's clock is lost, too: the stored one may be too old
  std::vector<KeyRange> rows;  ///< ranges whose rows are unknown
};

/// Adds the meaning of the ranges for each slot to the slots' notes, and commits them to the disk.
[[nodiscard]] Status NoteLosses(const std::vector<storage::LostRange>& ranges, storage::RowStore* store);
/// Replaces the slot's note, in the pending batch.
void NoteLoss(SlotId slot, const SlotLoss& loss, storage::RowStore* store);
/// Returns all notes. If one is unreadable, any slot may have lost anything, so all slots are returned as
/// lost.
Result<std::map<SlotId, SlotLoss>> LoadLosses(const storage::RowStore& store);
/// Deletes the slot's note, in the pending batch, because the slot is whole again.
void ForgetLoss(SlotId slot, storage::RowStore* store);

/// Whether hints may have been lost. This node may then lack events that it has acknowledged as a fallback.
Result<bool> HasLostHints(const storage::RowStore& store);
void ForgetLostHints(storage::RowStore* store);

}  // namespace orrery::replication
