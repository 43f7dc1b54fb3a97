#pragma once

#include <algorithm>

#include "orrery/causality/row.h"

namespace orrery::types {

/// When the row's newest value was written; 0 if it has none. An expiry is not a value.
inline causality::HybridTime NewestValueTime(const causality::Row& row) {
  causality::HybridTime newest = 0;
  for (const causality::Cell& cell : row.cells) {
    if (cell.kind != causality::CellKind::kExpiry) newest = std::max(newest, cell.hlc);
  }
  return newest;
}

}  // namespace orrery::types
