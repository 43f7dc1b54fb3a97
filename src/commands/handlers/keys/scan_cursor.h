#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/slot.h"

namespace orrery::commands {

/// The progress of a SCAN, which has returned all earlier keys, ordered by slot and then by
/// storage::KeyOrder. It is a point in that order, not an index, so concurrent changes cannot shift keys past
/// it.
struct ScanPosition {
  uint32_t slot = 0;   ///< kSlotCount: the end
  uint64_t order = 0;  ///< 48 bits

  bool operator==(const ScanPosition&) const = default;
};

/// Clients in JavaScript hold cursors as doubles, which are exact below 2^53. So a cursor has only the upper
/// 24 of the 48 bits of the order, above the 14 bits of the slot: 38 bits in all. Pages end where those 24
/// bits change.
inline constexpr uint64_t kOrderStep = uint64_t{1} << 24;
/// Rounds an order down to one that a cursor can represent.
inline constexpr uint64_t CutOrder(uint64_t order) {
  return order & ~(kOrderStep - 1);
}

/// Encodes a position as a cursor, rounding down. As in Redis, both the start and the end are 0.
uint64_t CursorOf(const ScanPosition& position);
/// Parses a cursor like strtoul, as Redis does: an empty string is 0, and a negative number wraps around
/// 2^64. Returns nullopt if the text is not a number.
std::optional<uint64_t> ParseCursorNumber(std::string_view text);
/// Decodes a client's cursor. Returns the end for a number that no node produces, and nullopt for a
/// non-number.
/// Also accepts the cursors of older nodes, which hold all 48 bits of the order and are therefore larger. One
/// with an order below 2^24 would be misread, but that takes two keys in the first sixteen-millionth of a
/// slot.
std::optional<ScanPosition> ParseCursor(std::string_view text);

}  // namespace orrery::commands
