#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/row_store.h"

namespace orrery::types {

/// Changes the time under which Table::kExpiry lists the row. nullopt: it is not listed.
/// Staged changes need no entries, as the commands of clients do not read that table.
inline void MoveExpiryEntry(SlotId slot, std::string_view row_key, std::optional<uint64_t> from_ms,
                            std::optional<uint64_t> to_ms, storage::RowStore* store) {
  if (from_ms == to_ms || store->is_overlay()) return;
  if (from_ms && !ORRERY_MUTATION("expiry-entries-outlive-their-rows"))
    store->Delete(storage::Table::kExpiry, storage::ExpiryKey(slot, *from_ms, row_key));
  if (to_ms) store->Put(storage::Table::kExpiry, storage::ExpiryKey(slot, *to_ms, row_key), "");
}

}  // namespace orrery::types
