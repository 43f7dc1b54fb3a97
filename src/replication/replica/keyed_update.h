#pragma once

#include <string>

#include "orrery/storage/stored_row.h"

namespace orrery::replication {

/// The change of one row. Changes are collected while a cursor is open and written afterwards.
struct KeyedUpdate {
  std::string row_key;
  storage::RowUpdate update;
};

}  // namespace orrery::replication
