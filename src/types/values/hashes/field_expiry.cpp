#include "types/values/hashes/field_expiry.h"

#include <algorithm>
#include <utility>

#include "orrery/base/big_endian.h"
#include "orrery/types/expiry.h"
#include "types/derived/expiry_entry.h"
#include "types/derived/open_index.h"

namespace orrery::types {
namespace {

constexpr size_t kFieldOrderBytes = 9;

std::string FieldOrder(bool has_value, uint64_t deadline_ms) {
  std::string order(1, has_value ? '\0' : '\1');
  AppendBigEndian(deadline_ms, sizeof(deadline_ms), &order);
  return order;
}

uint64_t DeadlineInOrder(std::string_view order) {
  uint64_t deadline_ms = 0;
  for (size_t i = 1; i < std::min(kFieldOrderBytes, order.size()); ++i)
    deadline_ms = (deadline_ms << 8) | static_cast<uint8_t>(order[i]);
  return deadline_ms;
}

}  // namespace

std::optional<std::string_view> FieldExpiryOrderOf(std::string_view element_bytes, const causality::Row& row,
                                                   std::string* scratch) {
  const auto deadline_ms = DeadlineOf(row);
  if (!deadline_ms) return std::nullopt;
  return scratch->assign(FieldOrder(row.HasValue(), *deadline_ms)).append(element_bytes);
}

Status IndexFieldDeadline(const ElementChange& change) {
  const auto before = DeadlineOf(change.row.before), after = DeadlineOf(change.row.after);
  if (before == after) return Status::Ok();
  const std::string_view prefix = change.row.row_key.substr(0, change.parts.key_prefix.size() + 1);
  storage::RowStore* const store = change.index->store();
  std::optional<uint64_t> first = change.summary->first_field_deadline_ms;
  if (after && (!first || *after < *first)) {
    first = after;
  } else if (before == first) {
    storage::Transaction::Context context;
    context.slot = change.row.slot;
    context.observer = change.observer;
    storage::Transaction reading(*store, context);
    first = FieldExpiryIndex(&reading, prefix).FirstDeadline();
    if (!reading.status().ok()) return reading.status();
  }
  MoveExpiryEntry(change.row.slot, prefix, std::exchange(change.summary->first_field_deadline_ms, first),
                  first, store);
  return Status::Ok();
}

uint64_t FieldExpiryIndex::CountExpired(uint64_t now_ms) {
  return index_.CountBefore(FieldOrder(true, now_ms + 1));
}

std::optional<uint64_t> FieldExpiryIndex::FirstDeadline() {
  const auto first = index_.At(0);
  if (!first) return std::nullopt;
  const auto without_value = index_.At(index_.CountBefore(FieldOrder(false, 0)));
  return std::min(DeadlineInOrder(*first), DeadlineInOrder(without_value.value_or(*first)));
}

std::vector<std::string> FieldExpiryIndex::ExpiredRows(uint64_t now_ms, size_t rows_max) {
  std::vector<std::string> rows;
  for (const bool has_value : {true, false}) {
    const std::string end = FieldOrder(has_value, now_ms + 1);
    index_.Ascend(index_.CountBefore(FieldOrder(has_value, 0)), [&](std::string_view order) {
      if (rows.size() == rows_max || order >= end || order.size() < kFieldOrderBytes) return false;
      rows.emplace_back(order.substr(kFieldOrderBytes));
      return true;
    });
  }
  return rows;
}

}  // namespace orrery::types
