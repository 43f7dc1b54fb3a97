#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/causality/row.h"
#include "orrery/storage/transaction.h"

namespace orrery::types {

/// Expiry of keys and hash fields. An Expiry cell's payload is its deadline, in decimal milliseconds since
/// the epoch. The newest Expiry cell applies unless a Value cell is strictly newer, because a later write of
/// the value clears the expiry. SET ... EX writes both cells with the same hybrid time
/// (docs/internals/data-model.md).

/// The deadline that applies to the row, if any.
std::optional<uint64_t> DeadlineOf(const causality::Row& row);
/// An expired row is hidden on every node, whether or not it has been purged.
bool IsExpired(const causality::Row& row, uint64_t now_ms);
/// Like DeadlineOf, for a string or a head row. But a key that was written well after its deadline has none:
/// it has *outlived* an expiry that the writer had not seen. newest_element: for a head row,
/// KeySummary::newest.
std::optional<uint64_t> DeadlineOfKey(const storage::Transaction& transaction, const causality::Row& row,
                                      causality::HybridTime newest_element = 0);
/// Whether a key's deadline has passed at the transaction's time. The coordinator learns of it if so.
bool HasKeyExpired(const storage::Transaction& transaction, std::string_view row_key,
                   std::optional<uint64_t> deadline_ms);
/// Whether the transaction's writes would make a key outlive this deadline.
bool WouldOutlive(const storage::Transaction& transaction, uint64_t deadline_ms);
/// Whether the row has a value that has not expired.
inline bool IsVisible(const causality::Row& row, uint64_t now_ms) {
  return row.HasValue() && (row.cells.size() == 1 || !IsExpired(row, now_ms));
}
/// Adds a deadline and keeps the existing ones. The new one applies because it is the newest.
void AddDeadline(storage::Transaction* transaction, std::string_view row_key, uint64_t deadline_ms);
/// Replaces all of the row's deadlines with this one.
void SetDeadline(storage::Transaction* transaction, std::string_view row_key, uint64_t deadline_ms);
void RemoveDeadline(storage::Transaction* transaction, std::string_view row_key);

/// Counts and reports the removal of the expired key that the row belongs to.
void NoteExpired(storage::Transaction* transaction, std::string_view row_key);

/// Removes up to rows_max expired rows from the transaction's slot. Returns how many it removed. A whole
/// collection counts as a quarter of its rows. But first it removes up to more_keys keys or fields, which
/// count as one each.
size_t PurgeExpired(storage::Transaction* transaction, size_t rows_max, size_t more_keys = 0);

}  // namespace orrery::types
