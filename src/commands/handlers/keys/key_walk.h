#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orrery/storage/transaction.h"

namespace orrery::commands {

/// Some keys of one database of a slot, in their hash order. Includes expired keys that are not purged yet.
struct KeyPage {
  std::vector<std::string> keys;
  uint64_t next_order = 0;  ///< where the next page begins; 0 after the last one
};

/// Gathers `count` keys from `order` on, and any further ones that a cursor cannot tell from the last. If one
/// page is the whole walk, the transaction fails unless the slot's count of keys agrees.
KeyPage WalkKeys(storage::Transaction* transaction, uint8_t db, uint64_t order, uint64_t count);

/// For the last of several pages. They cannot be added up, because keys come and go between them. So this
/// walks over all keys once more and checks that walk, unless the slot has very many.
void RecountKeys(storage::Transaction* transaction, uint8_t db);

}  // namespace orrery::commands
