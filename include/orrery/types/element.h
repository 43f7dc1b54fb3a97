#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/base/inline_bytes.h"
#include "orrery/causality/row.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/transaction.h"

namespace orrery::types {

/// How collection elements are encoded in row keys, and how their visible values are computed. Pure.

/// The element part of the row key. Fields and members (hash, set, zset) are prefixed with 48 bits of their
/// hash, so scans visit them in a uniform order and a cursor can identify a point in it. List positions are
/// already ordered.
std::string ElementBytes(storage::RowTag tag, std::string_view element);
/// The inverse of ElementBytes. Returns a view into bytes, or an empty view if they are invalid.
std::string_view ElementOf(storage::RowTag tag, std::string_view bytes);
/// Whether elements of the tag are stored in hash order.
bool HasElementOrder(storage::RowTag tag);

inline constexpr int kElementOrderBits = 48;
inline constexpr uint64_t kElementOrders = uint64_t{1} << kElementOrderBits;
inline constexpr size_t kElementOrderBytes = kElementOrderBits / 8;
/// The hash that such elements are sorted by.
uint64_t ElementOrder(std::string_view element);
/// The hash at the start of an element part. REQUIRES: ElementBytes produced the part, for a tag in hash
/// order.
uint64_t OrderOfElementBytes(std::string_view bytes);
/// A lower bound for all element parts with this hash or a greater one.
std::string ElementOrderBytes(uint64_t order);

/// The row key of an element.
class ElementRowKey : public InlineBytes {
 public:
  /// prefix: the storage::TagPrefix of its key.
  ElementRowKey(std::string_view prefix, storage::RowTag tag, std::string_view element);
};

/// Redis's default limits for the encodings that keep hashes and sets of integers in order.
inline constexpr uint64_t kOrderedFieldsMax = 512;
inline constexpr uint64_t kOrderedIntegersMax = 512;

/// The visible value of a row with values and integer increments: the newest Value, plus all Increments if it
/// is an integer. The result points into the row or into *scratch. REQUIRES: row.HasValue().
std::string_view ShowValue(const causality::Row& row, std::string* scratch);
inline std::string_view ShowValue(const storage::Transaction::ShownRow& shown, std::string* scratch) {
  return shown.row == nullptr ? shown.value : ShowValue(*shown.row, scratch);
}
/// ShowValue as an integer; nullopt if it is not an integer.
std::optional<int64_t> ShowInteger(const causality::Row& row);

/// The payload of the single Value cell that COPY and RENAME write for an element: the row's visible value,
/// including increments.
std::string CopiedPayload(storage::RowTag tag, const causality::Row& row);

/// Returns sum + (now - seen) for the Increment payloads of this tag. "" means zero, both in the arguments
/// and in the result.
std::string AddToSum(storage::RowTag tag, std::string_view sum, std::string_view now, std::string_view seen);

/// Calls Transaction::FoldIncrements with this tag's rule for adding.
void FoldIncrements(storage::Transaction* transaction, storage::RowTag tag, std::string_view row_key);

}  // namespace orrery::types
