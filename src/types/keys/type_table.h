#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/status.h"
#include "orrery/causality/row.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/row_observer.h"
#include "orrery/types/key_summary.h"

namespace orrery::types {

class OpenIndex;

/// A changed element, and all that a type needs to update derived entries of its own.
struct ElementChange {
  const storage::ObservedChange& row;
  const storage::RowKeyParts& parts;
  KeySummary* summary;
  OpenIndex* index;
  storage::RowObserver* observer;
};

/// What is special about a type. The shared code of keys and derived tables asks this table. `element` is the
/// part of a row key after the tag. A type has only the functions that it needs.
struct TypeInfo {
  /// The name that TYPE returns.
  std::string_view name;
  /// Row keys have the element's hash before the element (element.h).
  bool is_in_hash_order = false;
  /// Elements have places, and deadlines of their own (field_expiry.h).
  bool has_fields = false;
  /// Writing an element's value again is no change for clients.
  bool has_members = false;
  /// A command that reads its own changes must build the order again (RowObserver::IsSlowUntilIndexed).
  bool is_slow_until_indexed = false;
  /// See RowObserver::IsWorthIndexingAhead. The type needs order_of, and must not have index_element.
  bool is_worth_indexing_ahead = false;

  /// See element.h. Without these two, increments are integers.
  std::string (*copied_payload)(const causality::Row& row) = nullptr;
  std::string (*add_to_sum)(std::string_view sum, std::string_view now, std::string_view seen) = nullptr;

  /// The row's key in the type's CountedIndex, if it has one. It points into `element` or *scratch.
  std::optional<std::string_view> (*order_of)(std::string_view element, const causality::Row& row,
                                              std::string* scratch) = nullptr;
  /// Updates other derived entries. The CountedIndex has the change already.
  Status (*index_element)(const ElementChange& change) = nullptr;
  /// See RowObserver::IsKnownAbsent.
  bool (*is_known_absent)(std::string_view element, const KeySummary& summary) = nullptr;
  /// See RowObserver::RowsOfWalk. For walks over a part of the elements. `part` and `from` follow the tag.
  std::optional<uint64_t> (*rows_of_part)(std::string_view part, std::string_view from,
                                          const TagSummary& totals) = nullptr;
  /// Without it, each change concerns all requests that wait for the key.
  storage::Audience (*audience_of)(std::string_view element) = nullptr;
};

/// Indexed by RowTag and by KeyType.
extern const std::array<TypeInfo, std::size(storage::kRowTags)> kTypeTable;

inline const TypeInfo& InfoOf(storage::RowTag tag) {
  return kTypeTable[static_cast<size_t>(tag)];
}

}  // namespace orrery::types
