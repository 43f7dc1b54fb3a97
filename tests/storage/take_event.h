#pragma once

#include <vector>

#include "orrery/storage/transaction.h"

namespace orrery::storage {

/// Transaction::TakeEvent, for tests that need no rows.
inline causality::Event TakeEvent(Transaction* transaction) {
  causality::Event event;
  std::vector<RowUpdate> rows;
  transaction->TakeEvent(&event, &rows);
  return event;
}

}  // namespace orrery::storage
