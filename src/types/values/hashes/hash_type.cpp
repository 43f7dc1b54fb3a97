#include "orrery/types/hash_type.h"

#include <algorithm>
#include <vector>

#include "orrery/base/packed_strings.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "types/keys/wide_integer.h"
#include "types/values/hashes/field_expiry.h"

namespace orrery::types {

using causality::Row;
using ShownRow = storage::Transaction::ShownRow;

std::optional<std::string> HashKey::Get(std::string_view field) const {
  const Row* row = Find(field);
  if (row == nullptr) return std::nullopt;
  std::string scratch;
  return std::string(ShowValue(*row, &scratch));
}

bool HashKey::GetInteger(std::string_view field, int64_t* value) const {
  const Row* row = Find(field);
  const std::optional<int64_t> shown = row == nullptr ? 0 : ShowInteger(*row);
  *value = shown.value_or(0);
  return shown.has_value();
}

void HashKey::Increment(std::string_view field, int64_t delta) {
  Add(field, [delta](std::string_view old_sum) { return WideToText(WideFromText(old_sum) + delta); });
}

void HashKey::SetKeepingDeadline(std::string_view field, std::string_view value) {
  const auto kept = FieldDeadline(field);
  Set(field, value);
  if (kept) ExpireFieldAt(field, *kept);
}

std::optional<uint64_t> HashKey::FieldDeadline(std::string_view field) const {
  const Row* found = Find(field);
  return found == nullptr ? std::nullopt : DeadlineOf(*found);
}

void HashKey::ExpireFieldAt(std::string_view field, uint64_t deadline_ms) {
  if (!transaction().is_overfull()) SetDeadline(&transaction(), ElementKey(field), deadline_ms);
}

bool HashKey::PersistField(std::string_view field) {
  if (!FieldDeadline(field)) return false;
  RemoveDeadline(&transaction(), ElementKey(field));
  return true;
}

size_t HashKey::PurgeFields(size_t rows_max) {
  PrepareWrite();
  if (transaction().IsRemoved(elements_prefix())) return 1;
  const uint64_t now_ms = transaction().now_ms();
  size_t purged = 0;
  bool had_value = false;
  for (const std::string& element :
       FieldExpiryIndex(&transaction(), elements_prefix()).ExpiredRows(now_ms, rows_max)) {
    const std::string element_key = std::string(elements_prefix()) + element;
    const Row& stored = transaction().Get(element_key);
    if (!IsExpired(stored, now_ms)) continue;
    had_value = had_value || stored.HasValue();
    transaction().Clear(element_key);
    ++purged;
  }
  if (had_value) Notify(storage::KeyEventClass::kHash, "hexpired");
  Changed();
  return purged;
}

void HashKey::VisitFields(const FieldVisitor& visit, Order order) const {
  if (order == Order::kShown && Count() <= kOrderedFieldsMax)
    return VisitByPlace(visit, /*with_values=*/true);
  std::string scratch;
  VisitShown({}, [&](std::string_view name, const ShownRow& shown) {
    visit({name, ShowValue(shown, &scratch), shown.row != nullptr ? DeadlineOf(*shown.row) : std::nullopt});
    return true;
  });
}

void HashKey::VisitNames(const FieldVisitor& visit) const {
  Count() <= kOrderedFieldsMax ? VisitByPlace(visit, /*with_values=*/false) : VisitFields(visit);
}

// Fields with equal places, or with none, stay in the order of their rows.
void HashKey::VisitByPlace(const FieldVisitor& visit, bool with_values) const {
  constexpr size_t kUsualFieldBytes = 96;
  // One number sorts much faster than a struct. It has the time of the place, its index, and the field's
  // number.
  std::vector<UnsignedWide> order;
  order.reserve(Count());
  std::vector<std::optional<uint64_t>> deadlines;  // up to the last field that has one
  PackedStrings texts;
  texts.Reserve(2 * Count(), kUsualFieldBytes * Count());
  std::string scratch;
  VisitShown({}, [&](std::string_view name, const ShownRow& shown) {
    if (shown.row != nullptr) {
      deadlines.resize(order.size());
      deadlines.push_back(DeadlineOf(*shown.row));
    }
    texts.Append(name);
    texts.Append(with_values ? ShowValue(shown, &scratch) : std::string_view());
    // Last, or these reads would wait for the walk's write.
    order.push_back(UnsignedWide{shown.place.time} << 64 | shown.place.index << 32 | order.size());
    return true;
  });
  std::ranges::sort(order);
  for (const UnsignedWide placed : order) {
    const size_t field = static_cast<uint32_t>(placed);
    visit(
        {texts[2 * field], texts[2 * field + 1], field < deadlines.size() ? deadlines[field] : std::nullopt});
  }
}

}  // namespace orrery::types
