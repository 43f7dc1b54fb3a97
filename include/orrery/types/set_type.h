#pragma once

#include <string_view>

#include "orrery/types/collection_key.h"

namespace orrery::types {

/// A set key, inside one command's transaction: each member is a row with an empty value
/// (docs/data-types.md). If one side of a partition adds a member while the other removes it, the member
/// stays. A removal affects only the additions that it saw.
class SetKey : public CollectionKey {
 public:
  SetKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : CollectionKey(transaction, db, key, KeyType::kSet) {}

  /// Returns true if the member is new. An existing member is rewritten, so that it survives a concurrent
  /// removal.
  bool Insert(std::string_view member) { return Put(member, {}); }
};

}  // namespace orrery::types
