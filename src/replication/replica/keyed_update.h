#pragma once

#include <cstddef>
#include <string>

#include "orrery/storage/stored_row.h"

namespace orrery::replication {

/// The change of one row. Changes are collected while a cursor is open and written afterwards.
struct KeyedUpdate {
  std::string row_key;
  storage::RowUpdate update;
};

inline size_t PayloadBytesOf(const causality::Row& row) {
  size_t bytes = 0;
  for (const causality::Cell& cell : row.cells) bytes += cell.payload.size();
  return bytes;
}

}  // namespace orrery::replication
