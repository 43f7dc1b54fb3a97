#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/collection_key.h"

namespace orrery::types {

/// A set key, inside one command's transaction: each member is a row with an empty value
/// (docs/internals/data-model.md). If one side of a partition adds a member while the other removes it, the
/// member stays. A removal affects only the additions that it saw.
class SetKey : public CollectionKey {
 public:
  SetKey(storage::Transaction* transaction, uint8_t db, std::string_view key)
      : CollectionKey(transaction, db, key, KeyType::kSet) {}

  /// Returns true if the member is new. An existing member is rewritten, so that it survives a concurrent
  /// removal.
  bool Insert(std::string_view member) { return Put(member, {}); }

  /// Calls visit for each member, in the order of SortIfFewIntegers. visit must not change the key.
  void VisitMembers(const std::function<void(std::string_view member)>& visit) const;
};

/// Sorts the members by their numbers if they are all integers, and at most kOrderedIntegersMax. Redis shows
/// such a set in this order.
void SortIfFewIntegers(std::vector<std::string>* members);

}  // namespace orrery::types
