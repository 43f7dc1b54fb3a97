#include "types/keys/type_table.h"

#include "orrery/types/element.h"
#include "orrery/types/zset_score.h"
#include "types/values/hashes/field_expiry.h"
#include "types/values/streams/stream_index.h"

namespace orrery::types {
namespace {

using causality::Row;

std::string CopiedScore(const Row& row) {
  return ScorePayload(ShowScore(row));
}

std::optional<std::string_view> OrderByScore(std::string_view element, const Row& row, std::string* scratch) {
  if (!row.HasValue()) return std::nullopt;
  return scratch->assign(ScoreOrder(ShowScore(row))).append(ElementOf(storage::RowTag::kZset, element));
}

std::optional<std::string_view> OrderByPosition(std::string_view element, const Row& row,
                                                std::string* /*scratch*/) {
  return row.HasValue() ? std::optional(element) : std::nullopt;
}

}  // namespace

constinit const std::array<TypeInfo, std::size(storage::kRowTags)> kTypeTable = {{
    {.name = "none"},
    {.name = "string"},
    {.name = "hash",
     .is_in_hash_order = true,
     .has_fields = true,
     .order_of = FieldExpiryOrderOf,
     .index_element = IndexFieldDeadline},
    {.name = "set", .is_in_hash_order = true, .has_members = true},
    {.name = "zset",
     .is_in_hash_order = true,
     .has_members = true,
     .is_slow_until_indexed = true,
     .is_worth_indexing_ahead = true,
     .copied_payload = CopiedScore,
     .add_to_sum = AddToScoreSum,
     .order_of = OrderByScore},
    {.name = "list", .order_of = OrderByPosition},
    {.name = "stream",
     .index_element = IndexStreamRow,
     .is_known_absent = IsAboveAllEntries,
     .rows_of_part = RowsOfStreamPart,
     .audience_of = AudienceOfStreamRow},
    {.name = "chunk"},
}};

}  // namespace orrery::types
