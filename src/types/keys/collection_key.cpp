#include "orrery/types/collection_key.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/base/short_bytes.h"
#include "orrery/storage/slot_row_key.h"
#include "orrery/types/key_summary.h"
#include "types/keys/deck_walk.h"
#include "types/keys/type_table.h"

namespace orrery::types {

using causality::Row;
using storage::RowTag;

CollectionKey::CollectionKey(storage::Transaction* transaction, uint8_t db, std::string_view key,
                             KeyType own_type)
    : KeyView(transaction, db, key),
      own_type_(own_type),
      elements_prefix_(storage::WithTag(row_key(), tag())) {}

const Row* CollectionKey::Find(std::string_view element) const {
  if (!Shows()) return nullptr;
  const Row& row = transaction().Peek(ElementKey(element), HadRows(tag()));
  return IsVisible(row, transaction().now_ms()) ? &row : nullptr;
}

std::string CollectionKey::StartOfWalk(std::string_view from_bytes) const {
  std::string start;
  if (from_bytes.empty()) return start;
  start.reserve(elements_prefix().size() + from_bytes.size());
  start.append(elements_prefix()).append(from_bytes);
  return start;
}

void CollectionKey::Visit(std::string_view from_bytes, const Visitor& visit) const {
  if (!Shows()) return;
  transaction().Scan(elements_prefix(), StartOfWalk(from_bytes),
                     [&](std::string_view row_key, const Row& row) {
                       return !IsVisible(row, transaction().now_ms()) ||
                              visit(ElementOf(tag(), row_key.substr(elements_prefix().size())), row);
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

// Whether the elements are exactly the stored rows: none is hidden, changed or attached.
bool CollectionKey::ShowsJustStoredRows() const {
  return !transaction().changed() && ReadSummary(&transaction(), key_prefix()).of(tag()).rows == Count();
}

// The element `steps` places after this point in the hash order, wrapping around once. REQUIRES: there are
// enough elements.
std::string CollectionKey::ElementAfter(uint64_t order, uint64_t steps) const {
  constexpr size_t kSkipsWithoutBreakMax = 1024;
  if (ShowsJustStoredRows()) {
    const storage::SlotRowKey from(transaction().context().slot, elements_prefix(), ElementOrderBytes(order));
    const std::string_view prefix = from.view().substr(0, from.view().size() - kElementOrderBytes);
    const auto cursor = transaction().store_before().ScanPart(storage::Table::kRows, prefix, from.view(),
                                                              kSkipsWithoutBreakMax);
    cursor->Skip(steps);
    if (cursor->Valid()) return std::string(ElementOf(tag(), cursor->key().substr(prefix.size())));
  } else if (transaction().changed()) {
    DeckWalk deck(*this, elements_prefix(), &transaction());
    if (auto element = deck.ElementAfter(order, steps)) return std::move(*element);
  }
  std::optional<std::string> found;
  const auto walk = [&](std::string_view element, const storage::Transaction::ShownRow&) {
    if (steps-- == 0) found = element;
    return !found;
  };
  VisitShown(ElementOrderBytes(order), walk);
  if (!found) VisitShown({}, walk);
  return std::move(found).value_or(std::string());
}

// Takes one of the kWindow elements after a random point. An element's chance is then the sum of the kWindow
// gaps before it. Trying again if it is far from the point cuts off the large sums. The chances differ by
// about a tenth, and five of six tries succeed.
std::string CollectionKey::SampleOne(Chance* chance) const {
  constexpr uint64_t kWindow = 16, kMeanGapsMax = 14;
  // Elements may fill only a small part of the order, for example after a scan has removed the others.
  constexpr int kTriesMax = 32;
  if (Count() <= kSampleAllMax) return ElementAfter(0, chance->Below(Count()));
  for (int tries = 1;; ++tries) {
    const uint64_t point = chance->Below(kElementOrders);
    std::string element = ElementAfter(point, chance->Below(kWindow));
    const bool is_near =
        (ElementOrder(element) - point) % kElementOrders < kElementOrders / Count() * kMeanGapsMax;
    if (is_near || tries == kTriesMax || !transaction().status().ok()) return element;
  }
}

// Whether one full scan is cheaper than a scan per sample.
bool CollectionKey::SamplesAll(uint64_t n) const {
  constexpr uint64_t kRowsPerSample = 32;
  return n > 1 && (Count() <= kSampleAllMax || n > Count() / kRowsPerSample);
}

std::vector<std::string> CollectionKey::Sample(uint64_t n, Chance* chance, const MayTake& may_take) const {
  std::vector<std::string> sample;
  if (empty()) return sample;
  sample.reserve(n);
  const auto take = [&](std::string_view element) {
    if (!transaction().status().ok() || (may_take && !may_take(element))) return false;
    sample.emplace_back(element);
    return true;
  };
  if (!SamplesAll(n)) {
    while (sample.size() < n && take(SampleOne(chance))) transaction().MayTakeBreak();
    return sample;
  }
  // The elements may be large, so the walk keeps only those that were drawn. Their repeats follow.
  transaction().MayTakeBreakAfter(Count() * sizeof(uint32_t));
  if (!transaction().status().ok()) return sample;
  std::vector<uint32_t> draws(Count());
  for (uint64_t i = 0; i < n && transaction().status().ok(); ++i, transaction().MayTakeBreak())
    ++draws[chance->Below(draws.size())];
  auto next = draws.begin();
  VisitShown({}, [&](std::string_view element, const auto&) {
    return (*next == 0 || take(element)) && ++next != draws.end();
  });
  if (next != draws.end()) return sample;
  std::erase(draws, 0);
  for (size_t i = 0; i < draws.size(); ++i) {
    for (; --draws[i] > 0; transaction().MayTakeBreak()) {
      if (!take(sample[i])) return sample;
    }
  }
  ShuffleFirst(n, chance, &sample);
  return sample;
}

// Moves n elements that are chosen at random to the front.
void CollectionKey::ShuffleFirst(uint64_t n, Chance* chance, std::vector<std::string>* elements) const {
  for (size_t i = 0; i < n; ++i, transaction().MayTakeBreak())
    std::swap((*elements)[i], (*elements)[i + chance->Below(elements->size() - i)]);
}

std::vector<std::string> CollectionKey::SampleDistinct(uint64_t n, Chance* chance) const {
  n = std::min(n, Count());
  if (n == 0) return {};
  if (n == 1) return Sample(1, chance);
  // If the elements fill a small part of the order, most draws find the same few.
  constexpr uint64_t kSpareDraws = 16;
  std::set<std::string> sample;
  const uint64_t draws_max = SamplesAll(n) ? 0 : 2 * n + kSpareDraws;
  for (uint64_t draws = 0; draws < draws_max && transaction().status().ok(); ++draws) {
    sample.insert(SampleOne(chance));
    if (sample.size() == n) return {sample.begin(), sample.end()};
    transaction().MayTakeBreak();
  }
  std::vector<std::string> all = AllElements();
  if (!transaction().status().ok()) return {};
  ShuffleFirst(n, chance, &all);
  all.resize(n);
  return all;
}

void CollectionKey::PrepareKey() {
  // This write will be the newest, so it reveals any elements of our type that another type hides.
  PrepareWrite();
  NoteIfNew();
  if (Elements() == 0 && HasCollectionRows()) {
    // An expiry left over from the old key must not apply to the new one.
    transaction().Clear(TagPrefix(RowTag::kHead));
    Changed();
  }
  KeepDeadline();
}

bool CollectionKey::PrepareElement(std::string_view element_key) {
  PrepareKey();
  // In a slot that is not in memory, each element of a new collection would cost a lookup in the table files.
  if (!HadRows(tag())) transaction().NoteAbsent(element_key);
  const Row& stored = transaction().Get(element_key);
  if (IsVisible(stored, transaction().now_ms())) return true;
  // A new field must not inherit the increments or the expiry of an old one.
  if (stored.HasValue()) Notify(storage::KeyEventClass::kHash, "hexpired");
  if (!stored.empty()) transaction().Clear(element_key);
  return false;
}

causality::Place CollectionKey::PlaceOf(std::string_view element_key, bool exists) {
  if (!InfoOf(tag()).has_fields) return {};
  if (exists) return transaction().Get(element_key).FirstPlace();
  return Count() < kOrderedFieldsMax ? transaction().NextPlace() : causality::Place();
}

// Writing a member again only protects it from a concurrent removal, which takes another copy of the slot.
bool CollectionKey::IsNeedless(std::string_view element_key, std::string_view payload) const {
  if (!transaction().context().is_only_copy && !ORRERY_MUTATION("members-not-added-again")) return false;
  if (!InfoOf(tag()).has_members || !Shows()) return false;
  const auto& cells = transaction().Get(element_key).cells;
  return cells.size() == 1 && cells.front().kind == causality::CellKind::kValue &&
         cells.front().payload == payload;
}

bool CollectionKey::Put(std::string_view element, std::string payload) {
  if (transaction().is_overfull()) return false;
  const ElementRowKey element_key = ElementKey(element);
  const bool was = PrepareElement(element_key);
  if (was && IsNeedless(element_key, payload)) return false;
  const causality::Place place = PlaceOf(element_key, was);
  if (was) transaction().Clear(element_key);
  transaction().AddValue(element_key, std::move(payload), {}, place);
  Recount(tag(), was ? 0 : 1);
  return !was;
}

void CollectionKey::PutNew(std::string_view element, std::string payload) {
  if (transaction().is_overfull()) return;
  const ElementRowKey element_key = ElementKey(element);
  PrepareKey();
  transaction().NoteAbsent(element_key);
  transaction().AddValue(element_key, std::move(payload));
  Recount(tag(), 1);
}

bool CollectionKey::Add(std::string_view element, const storage::Transaction::Combine& combine) {
  const ElementRowKey element_key = ElementKey(element);
  const bool was = PrepareElement(element_key);
  const causality::Place place = PlaceOf(element_key, was);
  FoldIncrements(&transaction(), tag(), element_key);
  transaction().AddIncrement(element_key, combine, place);
  Recount(tag(), was ? 0 : 1);
  return !was;
}

bool CollectionKey::Erase(std::string_view element) {
  if (!Shows() || transaction().is_overfull()) return false;
  const ElementRowKey element_key = ElementKey(element);
  if (!IsVisible(transaction().GetIfAny(element_key), transaction().now_ms())) return false;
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

// Each home writes the kept rows again in one step, so they must be few.
bool CollectionKey::IsDeepTrim(uint64_t kept) const {
  constexpr uint64_t kKeptMax = 10'000;
  const storage::Transaction::Context& context = transaction().context();
  return context.feature_level >= kSparingLevel && context.observer != nullptr && kept > 0 &&
         kept <= kKeptMax && Count() - kept >= std::max<uint64_t>(kept, context.deep_trim_min);
}

bool CollectionKey::TryKeepOnly(std::vector<std::string> elements) {
  constexpr size_t kKeptBytesMax = size_t{4} << 20;
  size_t bytes = 0;
  for (std::string& element : elements) {
    const ElementRowKey row_key = ElementKey(element);
    bytes += std::string_view(row_key).size() + transaction().Get(row_key).PayloadBytes();
    if (bytes > kKeptBytesMax) return false;
    element = std::string_view(row_key).substr(elements_prefix().size());
  }
  transaction().RemoveAllBut(elements_prefix(), std::move(elements));
  Changed();
  return true;
}

}  // namespace orrery::types
