#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/causality/row.h"

namespace orrery::storage {

/// About what a cell takes besides its payload.
inline constexpr uint64_t kLogicalCellBytes = 32;

/// What a row counts toward `maxmemory`. It is the same on all homes, however their files are compressed.
inline uint64_t LogicalBytes(std::string_view row_key, const causality::Row& row) {
  uint64_t bytes = row.empty() ? 0 : row_key.size();
  for (const causality::Cell& cell : row.cells) bytes += kLogicalCellBytes + cell.payload.size();
  return bytes;
}

/// The same for an encoded row. 0 if it is malformed.
inline uint64_t LogicalBytes(std::string_view row_key, std::string_view encoded) {
  if (const auto value = causality::SoleValue(encoded))
    return row_key.size() + kLogicalCellBytes + value->size();
  causality::Row row;
  return causality::DecodeRow(encoded, &row) ? LogicalBytes(row_key, row) : 0;
}

}  // namespace orrery::storage
