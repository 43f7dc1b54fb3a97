#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/counted_index.h"
#include "types/keys/type_table.h"

namespace orrery::types {

/// A hash's CountedIndex has only the rows that expire, ordered by deadline:
///
///     0 if the row has a value, else 1 | deadline (8, big-endian) | element part of the row key
///
/// A row has no value if one node deleted the field while another one set its expiry. Such a row does not
/// count as a field, but it must still be purged.
std::optional<std::string_view> FieldExpiryOrderOf(std::string_view element_bytes, const causality::Row& row,
                                                   std::string* scratch);
/// Updates KeySummary::first_field_deadline_ms and its entry in Table::kExpiry.
[[nodiscard]] Status IndexFieldDeadline(const ElementChange& change);

/// Reads that index as it was before the command. Lives on the stack.
class FieldExpiryIndex {
 public:
  /// prefix: the storage::TagPrefix of the hash. It must outlive this object.
  FieldExpiryIndex(storage::Transaction* transaction, std::string_view prefix)
      : index_(transaction, prefix) {}

  /// The number of fields that have expired. O(log n).
  uint64_t CountExpired(uint64_t now_ms);
  /// The earliest deadline of any row. O(log n).
  std::optional<uint64_t> FirstDeadline();
  /// The element parts of up to rows_max expired rows.
  std::vector<std::string> ExpiredRows(uint64_t now_ms, size_t rows_max);

 private:
  CountedIndexReader index_;
};

}  // namespace orrery::types
