#include "orrery/types/element.h"

#include <algorithm>

#include "orrery/base/big_endian.h"
#include "orrery/base/numbers.h"
#include "orrery/base/short_bytes.h"
#include "types/keys/type_table.h"
#include "types/keys/wide_integer.h"

namespace orrery::types {

using causality::Cell;
using causality::CellKind;
using causality::Row;
using storage::RowTag;

namespace {

struct Increments {
  bool any = false;
  Wide sum = 0;
};

Increments SumOf(const Row& row) {
  Increments increments;
  for (const Cell& cell : row.cells) {
    if (cell.kind != CellKind::kIncrement) continue;
    increments.any = true;
    increments.sum += WideFromText(cell.payload);
  }
  return increments;
}

// Concurrent increments may add up to more than an int64_t holds. The visible value is then clamped.
std::string_view IntegerText(Wide value, std::string* scratch) {
  scratch->clear();
  AppendInteger(ClampToInt64(value), scratch);
  return *scratch;
}

}  // namespace

bool HasElementOrder(RowTag tag) {
  return InfoOf(tag).is_in_hash_order;
}

uint64_t ElementOrder(std::string_view element) {
  return storage::KeyOrder(element);
}

std::string ElementOrderBytes(uint64_t order) {
  std::string bytes;
  AppendBigEndian(order, kElementOrderBytes, &bytes);
  return bytes;
}

uint64_t OrderOfElementBytes(std::string_view bytes) {
  uint64_t order = 0;
  for (const char c : bytes.substr(0, kElementOrderBytes)) order = (order << 8) | static_cast<uint8_t>(c);
  return order;
}

std::string ElementBytes(RowTag tag, std::string_view element) {
  return std::string(ElementRowKey({}, tag, element));
}

ElementRowKey::ElementRowKey(std::string_view prefix, RowTag tag, std::string_view element) {
  char* at = Reset(prefix.size() + (HasElementOrder(tag) ? kElementOrderBytes : 0) + element.size());
  at = CopyBytes(prefix, at);
  if (HasElementOrder(tag)) at = WriteBigEndian(ElementOrder(element), kElementOrderBytes, at);
  CopyBytes(element, at);
}

std::string_view ElementOf(RowTag tag, std::string_view bytes) {
  if (!HasElementOrder(tag)) return bytes;
  return bytes.size() < kElementOrderBytes ? std::string_view() : bytes.substr(kElementOrderBytes);
}

std::string_view ShowValue(const Row& row, std::string* scratch) {
  if (row.cells.size() == 1 && row.cells.front().kind == CellKind::kValue) return row.cells.front().payload;
  const Cell* newest = row.NewestValue();
  const Increments increments = SumOf(row);
  if (newest == nullptr) return IntegerText(increments.sum, scratch);
  if (!increments.any) return newest->payload;
  // Increments count only on an integer.
  const std::optional<int64_t> base = ParseInteger(newest->payload);
  return base ? IntegerText(increments.sum + *base, scratch) : std::string_view(newest->payload);
}

std::optional<int64_t> ShowInteger(const Row& row) {
  const Cell* newest = row.NewestValue();
  const std::optional<int64_t> base = newest == nullptr ? 0 : ParseInteger(newest->payload);
  return base.transform([&](int64_t value) { return ClampToInt64(SumOf(row).sum + value); });
}

std::string CopiedPayload(RowTag tag, const Row& row) {
  if (const auto own = InfoOf(tag).copied_payload) return own(row);
  std::string scratch;
  return std::string(ShowValue(row, &scratch));
}

std::string AddToSum(RowTag tag, std::string_view sum, std::string_view now, std::string_view seen) {
  if (const auto own = InfoOf(tag).add_to_sum) return own(sum, now, seen);
  const Wide total = WideFromText(sum) + WideFromText(now) - WideFromText(seen);
  return total == 0 ? std::string() : WideToText(total);
}

void FoldIncrements(storage::Transaction* transaction, RowTag tag, std::string_view row_key) {
  transaction->FoldIncrements(
      row_key, [tag](std::string_view sum, std::string_view more) { return AddToSum(tag, sum, more, {}); });
}

}  // namespace orrery::types
