#include "orrery/types/collection_key.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"

namespace orrery::types {

using causality::Row;
using storage::RowTag;

CollectionKey::CollectionKey(storage::Transaction* transaction, uint8_t db, std::string_view key,
                             KeyType own_type)
    : KeyView(transaction, db, key), own_type_(own_type), elements_prefix_(TagPrefix(TagOfType(own_type))) {}

std::string CollectionKey::ElementKey(std::string_view element) const {
  return ElementRowKey(elements_prefix_, tag(), element);
}

uint64_t CollectionKey::Count() const {
  return Shows() ? Elements() : 0;
}

const Row* CollectionKey::Find(std::string_view element) const {
  if (!Shows()) return nullptr;
  const Row& row = transaction().Get(ElementKey(element));
  return IsVisible(row, transaction().now_ms()) ? &row : nullptr;
}

void CollectionKey::Visit(std::string_view from_bytes, const Visitor& visit) const {
  if (!Shows()) return;
  const std::string from = elements_prefix_ + std::string(from_bytes);
  transaction().Scan(elements_prefix_, from, [&](std::string_view row_key, const Row& row) {
    return !IsVisible(row, transaction().now_ms()) ||
           visit(ElementOf(tag(), row_key.substr(elements_prefix_.size())), row);
  });
}

void CollectionKey::VisitShown(std::string_view from_bytes, const ShownVisitor& visit) const {
  if (!Shows()) return;
  const std::string from = elements_prefix_ + std::string(from_bytes);
  transaction().ScanShown(elements_prefix_, from,
                          [&](std::string_view row_key, const storage::Transaction::ShownRow& shown) {
                            if (shown.row != nullptr && !IsVisible(*shown.row, transaction().now_ms()))
                              return true;
                            return visit(ElementOf(tag(), row_key.substr(elements_prefix_.size())), shown);
                          });
}

std::vector<std::string> CollectionKey::AllElements() const {
  std::vector<std::string> elements;
  elements.reserve(Count());
  VisitShown({}, [&](std::string_view element, const auto&) {
    elements.emplace_back(element);
    return true;
  });
  return elements;
}

// The element `steps` places after this point in the hash order, wrapping around once. REQUIRES: there are
// enough elements.
std::string CollectionKey::ElementAfter(uint64_t order, uint64_t steps) const {
  std::optional<std::string> found;
  const auto walk = [&](std::string_view element, const storage::Transaction::ShownRow&) {
    if (steps-- == 0) found = element;
    return !found;
  };
  VisitShown(ElementOrderBytes(order), walk);
  if (!found) VisitShown({}, walk);
  return std::move(found).value_or(std::string());
}

// Always picking the next element would favor those after large gaps in the hash order. Picking among the
// next few dozen evens out the gaps.
std::string CollectionKey::SampleOne(Chance* chance) const {
  constexpr uint64_t kWindow = 64;
  if (Count() <= kSampleAllMax) return ElementAfter(0, chance->Below(Count()));
  return ElementAfter(chance->Next() >> (64 - kElementOrderBits), chance->Below(kWindow));
}

// Whether one full scan is cheaper than a scan per sample.
bool CollectionKey::SamplesAll(uint64_t n) const {
  return n > 1 && (Count() <= kSampleAllMax || n > Count() / kSampleAllMax);
}

std::vector<std::string> CollectionKey::Sample(uint64_t n, Chance* chance) const {
  std::vector<std::string> sample;
  if (empty()) return sample;
  const bool walk_all = SamplesAll(n);
  const std::vector<std::string> all = walk_all ? AllElements() : std::vector<std::string>();
  while (sample.size() < n && transaction().status().ok())
    sample.push_back(walk_all ? all[chance->Below(all.size())] : SampleOne(chance));
  return sample;
}

std::vector<std::string> CollectionKey::SampleDistinct(uint64_t n, Chance* chance) const {
  n = std::min(n, Count());
  if (n == 0) return {};
  if (SamplesAll(n)) {
    std::vector<std::string> all = AllElements();
    if (!transaction().status().ok()) return {};
    for (size_t i = 0; i < n; ++i) std::swap(all[i], all[i + chance->Below(all.size() - i)]);
    all.resize(n);
    return all;
  }
  std::set<std::string> sample;
  while (sample.size() < n && transaction().status().ok()) sample.insert(SampleOne(chance));
  return {sample.begin(), sample.end()};
}

bool CollectionKey::PrepareElement(const std::string& element_key) {
  // This write will be the newest, so it reveals any elements of our type that another type hides.
  PrepareWrite();
  NoteIfNew();
  if (Elements() == 0 && HasCollectionRows()) {
    // An expiry left over from the old key must not apply to the new one.
    transaction().Clear(TagPrefix(RowTag::kHead));
    Changed();
  }
  const Row& stored = transaction().Get(element_key);
  if (IsVisible(stored, transaction().now_ms())) return true;
  // A new field must not inherit the increments or the expiry of an old one.
  if (stored.HasValue()) Notify(storage::KeyEventClass::kHash, "hexpired");
  if (!stored.empty()) transaction().Clear(element_key);
  return false;
}

causality::Place CollectionKey::PlaceOf(const std::string& element_key, bool exists) {
  if (own_type_ != KeyType::kHash) return {};
  if (exists) return transaction().Get(element_key).FirstPlace();
  return Count() < kOrderedFieldsMax ? transaction().NextPlace() : causality::Place();
}

bool CollectionKey::Put(std::string_view element, std::string payload) {
  const std::string element_key = ElementKey(element);
  const bool was = PrepareElement(element_key);
  if (was && payload.empty() && ORRERY_MUTATION("members-not-added-again")) return false;
  const causality::Place place = PlaceOf(element_key, was);
  transaction().Clear(element_key);
  transaction().AddValue(element_key, std::move(payload), {}, place);
  Recount(tag(), was ? 0 : 1);
  return !was;
}

bool CollectionKey::Add(std::string_view element, const storage::Transaction::Combine& combine) {
  const std::string element_key = ElementKey(element);
  const bool was = PrepareElement(element_key);
  const causality::Place place = PlaceOf(element_key, was);
  FoldIncrements(&transaction(), tag(), element_key);
  transaction().AddIncrement(element_key, combine, place);
  Recount(tag(), was ? 0 : 1);
  return !was;
}

bool CollectionKey::Erase(std::string_view element) {
  const std::string element_key = ElementKey(element);
  if (!Shows() || !IsVisible(transaction().Get(element_key), transaction().now_ms())) return false;
  transaction().Clear(element_key);
  Recount(tag(), -1);
  if (HasOnlyExpiredFields()) {
    // A later purge would report the end of the key a second time.
    Notify(storage::KeyEventClass::kHash, "hexpired");
    transaction().RemoveScope(TagPrefix(RowTag::kHash));
    Changed();
  }
  if (Elements() == 0) {
    transaction().Clear(TagPrefix(RowTag::kHead));
    Changed();
  }
  return true;
}

}  // namespace orrery::types
