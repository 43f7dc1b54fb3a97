#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/causality/dot.h"
#include "orrery/causality/hybrid_clock.h"
#include "orrery/causality/version_vector.h"

namespace orrery::causality {

/// These numbers are stored: never reuse one.
enum class CellKind : uint8_t {
  kValue = 1,      ///< a value; several in one row are siblings
  kIncrement = 2,  ///< what one actor has added since the cell's birth; a row's increments add up
  kExpiry = 3,     ///< the expiration time, as decimal text, in milliseconds since the epoch
  kChunk = 4,      ///< a part of a large string, in a row of its own
};

constexpr bool IsCellKind(uint8_t byte) {
  return byte >= static_cast<uint8_t>(CellKind::kValue) && byte <= static_cast<uint8_t>(CellKind::kChunk);
}

/// Identifies a cell in removals, clocks and the voided set. Its dot is the cell's birth, which stays
/// the same in all versions of the cell.
struct CellId {
  Dot dot;
  CellKind kind = CellKind::kValue;
  auto operator<=>(const CellId&) const = default;
};

/// Where a field stands among the fields of a small hash: when it was first set
/// (docs/internals/data-model.md). The default value means "no place", and comes before all places.
struct Place {
  HybridTime time = 0;  ///< of the event that created the field
  uint64_t index = 0;   ///< how many places that event had given out before

  bool empty() const { return time == 0; }
  auto operator<=>(const Place&) const = default;
};

/// One part of a row, written by one event. Cells are immutable. An increment or a chunked value changes
/// by being replaced: the new version has the same birth and a later dot.
struct Cell {
  CellKind kind = CellKind::kValue;
  Dot dot;
  /// The counter of the event that wrote the first version.
  uint64_t birth = 0;
  HybridTime hlc = 0;
  std::string payload;
  /// For a value, what its writer had seen of the row, except what `dot` already covers. Only DGET's context
  /// uses it. It has at most kPastEntriesMax entries: the clock truncation of Dynamo, section 4.4. This is
  /// harmless here, because dots decide which values a write replaces.
  VersionVector past;
  /// For a value or an increment. Each write repeats the row's place, so any cell that outlives the others
  /// has it.
  Place place = {};
  /// For a value: its bytes are in chunks, and the payload only describes them
  /// (docs/internals/data-model.md).
  bool is_chunked = false;

  CellId id() const { return {{dot.actor, birth}, kind}; }
  bool operator==(const Cell&) const = default;
};

inline constexpr size_t kPastEntriesMax = 10;

/// The live cells of one row key, sorted by id, so that equal rows have equal bytes. An empty row
/// is not stored.
struct Row {
  std::vector<Cell> cells;

  bool empty() const { return cells.empty(); }
  /// False if the row is empty or has only an Expiry cell or a chunk: clients then see no value.
  bool HasValue() const {
    return std::ranges::any_of(cells, [](const Cell& cell) { return cell.kind <= CellKind::kIncrement; });
  }
  bool HasChunkedValue() const { return std::ranges::any_of(cells, &Cell::is_chunked); }
  size_t PayloadBytes() const {
    size_t bytes = 0;
    for (const Cell& cell : cells) bytes += cell.payload.size();
    return bytes;
  }
  Cell* Find(const CellId& id);
  const Cell* Find(const CellId& id) const;
  /// Inserts the cell, or replaces the one with the same id.
  void Upsert(Cell&& cell);
  void Upsert(const Cell& cell) { Upsert(Cell(cell)); }
  /// Returns whether there was such a cell.
  bool Erase(const CellId& id);

  /// The value that plain commands show: the newest one (see IsNewer), or nullptr if there is none.
  const Cell* NewestValue() const;
  /// Overwrites *written with copies of the cells that the event with this dot wrote, and reuses its memory.
  void CopyCellsOf(const Dot& dot, std::vector<Cell>* written) const;
  /// The row's version vector: all live dots and the pasts of the values (docs/internals/data-model.md).
  VersionVector Clock() const;
  HybridTime MaxHlc() const;
  /// The first of the places of the values and increments. They differ only after concurrent writes.
  Place FirstPlace() const;

  bool operator==(const Row&) const = default;
};

/// Whether a is newer than b. Compares their hybrid times and then their dots, so that all replicas agree.
bool IsNewer(const Cell& a, const Cell& b);

void EncodeCell(const Cell& cell, Encoder* out);
/// An upper bound for the number of bytes that EncodeCell writes.
size_t EncodedCellBytesMax(const Cell& cell);
/// Overwrites *cell and reuses its memory.
void DecodeCell(Decoder* in, Cell* cell);

std::string EncodeRow(const Row& row);
/// The same, but overwrites *bytes and reuses its memory.
void EncodeRow(const Row& row, std::string* bytes);
/// Reuses the memory of *row. Returns false if the bytes are malformed; *row is then unspecified.
[[nodiscard]] bool DecodeRow(std::string_view bytes, Row* row);
/// The payload of an encoded row, if its only cell is a plain value. Most rows are like this.
/// Returns nullopt for all other rows: callers then use DecodeRow. This takes a fraction of DecodeRow's time,
/// because it skips the dot and copies nothing.
std::optional<std::string_view> SoleValue(std::string_view bytes);
/// The same for walks, in which copying the result would take much of the time. If it returns false, *value
/// and *place are unspecified.
[[nodiscard]] bool ReadSoleValue(std::string_view bytes, std::string_view* value, Place* place);
/// True if the row has a SoleValue, and that is not `value`. This looks only at the two ends of the row, so
/// false means that the row may or may not show the value.
inline bool HasOtherSoleValue(std::string_view bytes, std::string_view value) {
  // One cell, which is a plain value. A value without a past is followed by a zero, and no past ends in one.
  constexpr char kStart[] = {1, static_cast<char>(CellKind::kValue)};
  if (!bytes.starts_with(std::string_view(kStart, sizeof(kStart))) || bytes.back() != 0) return false;
  bytes.remove_suffix(1);
  // Values that differ mostly do so in their last byte, which spares the call of memcmp.
  return (!value.empty() && bytes.back() != value.back()) || !bytes.ends_with(value);
}

/// Like SoleValue, for a row of a large string.
std::optional<std::string_view> SoleChunk(std::string_view bytes);

struct ExpiringValue {
  std::string_view value;
  std::string_view deadline;
};
/// The same for a row that has a plain value and then an expiry.
std::optional<ExpiringValue> SoleExpiringValue(std::string_view bytes);

}  // namespace orrery::causality
