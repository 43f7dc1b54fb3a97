#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "orrery/causality/row.h"
#include "orrery/storage/stored_row.h"

namespace orrery::storage {

/// A row that a Transaction has read or changed.
struct TouchedRow {
  const causality::Row& row() const { return differs ? now : before.row; }
  causality::Row& Modify() {
    if (!std::exchange(differs, true)) now = before.row;
    return now;
  }

  StoredRow before;
  causality::Row now;                      ///< as the command sees it; used only if `differs`
  std::vector<causality::CellId> removed;  ///< cells that existed before this command
  bool differs = false;
  bool attached = false;
  bool stood = false;    ///< see Transaction::VisitOwn
  bool is_lent = false;  ///< the command has got a reference to it since its last change
};

using TouchedRows = std::map<std::string, TouchedRow, std::less<>>;

}  // namespace orrery::storage
