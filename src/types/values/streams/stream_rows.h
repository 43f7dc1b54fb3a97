#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/causality/row.h"
#include "orrery/types/group_cursor.h"
#include "orrery/types/stream_value.h"

namespace orrery::types {

// The keys and payloads of a stream's rows (docs/internals/storage.md). Pure.

/// The first byte of a row key's element. These numbers are stored: never reuse one.
enum class StreamPart : char {
  kEntry = 1,
  kState = 2,
  kGroup = 3,
  kConsumer = 4,
  kPending = 5,
  kOwnedIds = 6,  ///< only in the index
};

inline bool IsPart(std::string_view element, StreamPart part) {
  return element.starts_with(static_cast<char>(part));
}
/// `stream` is the storage::TagPrefix of the key.
std::string PartPrefix(std::string_view stream, StreamPart part);
/// The key of the group's row, or the prefix of its consumers or pending entries.
std::string GroupPrefix(std::string_view stream, StreamPart part, std::string_view group);
std::string EntryKey(std::string_view stream, StreamId id);
std::string WithId(std::string_view prefix, StreamId id);
/// The ID that ends the key of an entry or a pending entry.
StreamId IdOfRow(std::string_view row_key);

std::string EncodeState(const StreamState& state);
/// Merges concurrent states by taking the greatest value of each field.
StreamState StateOfRow(const causality::Row& row);

/// `seen` may be null, as in Watermark.
std::string EncodeWatermark(const GroupPosition& position, const causality::SlotClock* seen);
Watermark WatermarkOf(const causality::Cell& cell);

/// The cells of a pending entry. The entry is pending while it has a delivery, and its newest cell describes
/// it. An update leaves the delivery in place, so it cannot undo a concurrent XACK.
enum class PendingCell : char { kDelivery = 1, kUpdate = 2 };
std::string EncodePending(PendingCell kind, const PendingEntry& pending);
inline bool IsDelivery(const causality::Cell& cell) {
  return cell.payload.starts_with(static_cast<char>(PendingCell::kDelivery));
}
/// nullopt if the entry is not pending.
std::optional<PendingEntry> PendingOfRow(std::string_view row_key, const causality::Row& row);

}  // namespace orrery::types
