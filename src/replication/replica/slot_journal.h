#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/storage/row_store.h"

namespace orrery::replication {

/// Up to version 0.2, each loop wrote the states of its slots to a journal in Table::kSlots
/// (docs/internals/storage.md). This file reads what such a version has left.

/// The contents of a slot's own entry. It replaces the slot's states in all journal records up to number
/// `as_of`.
struct OwnEntry {
  uint64_t as_of = 0;
  std::string_view state;
};
/// Returns nullopt for malformed bytes. The result points into `bytes`.
std::optional<OwnEntry> ParseOwnEntry(std::string_view bytes);
/// What comes before the state in a new entry: `as_of` is 0.
inline constexpr std::string_view kOwnEntryStart{"\0", 1};

/// Moves the newest state of every slot from the journals to the slot's own entry and deletes the journals,
/// in one commit. Must be called at every start, before the shards open. If a record cannot be read, all
/// slots count as damaged.
[[nodiscard]] Status FoldSlotJournals(storage::RowStore* store);
/// Whether there are journals, so that FoldSlotJournals has work to do.
Result<bool> HasSlotJournals(const storage::RowStore& store);

}  // namespace orrery::replication
