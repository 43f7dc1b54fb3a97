#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/causality/row.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/chance.h"
#include "orrery/types/element.h"
#include "orrery/types/expiry.h"
#include "orrery/types/key_view.h"

namespace orrery::types {

/// The base of hashes, sets, sorted sets and lists. The key has one row per element and exists as long as any
/// element is visible. An operation on one element touches one row, regardless of the collection's size.
///
/// Reads return what plain commands see: the newest of an element's concurrent Values, plus its Increments.
/// There are no elements if the key is absent or has another type (commands then reply WRONGTYPE). An element
/// is a field or a member, depending on the type. element.h describes its encoding in the row key.
class CollectionKey : public KeyView {
 public:
  CollectionKey(storage::Transaction* transaction, uint8_t db, std::string_view key, KeyType own_type);

  /// The number of visible elements. O(1).
  uint64_t Count() const { return Shows() ? Elements() : 0; }
  bool empty() const { return Count() == 0; }

  /// The element's row, or nullptr if it is not visible. Valid until the next read or change.
  const causality::Row* Find(std::string_view element) const;
  bool Contains(std::string_view element) const { return Find(element) != nullptr; }

  /// Calls visit for each visible element until it returns false. Follows row key order: list order for
  /// lists, otherwise hash order, which is uniform and the same on every node. Starts at from_bytes (see
  /// element.h), or at the first element if that is empty. visit must not change the key.
  using Visitor = std::function<bool(std::string_view element, const causality::Row& row)>;
  void Visit(std::string_view from_bytes, const Visitor& visit) const;

  /// Like Visit, but does not decode rows that consist of a single value. visit gets the element and a
  /// storage::Transaction::ShownRow.
  template <typename ShownVisitor>
  void VisitShown(std::string_view from_bytes, const ShownVisitor& visit,
                  storage::Transaction::Sieve* sieve = nullptr) const {
    if (!Shows()) return;
    const size_t element_at = elements_prefix().size() + (HasElementOrder(tag()) ? kElementOrderBytes : 0);
    const auto visit_row = [&](std::string_view row_key,
                               const storage::Transaction::ShownRow& shown) -> bool {
      if (shown.row != nullptr && !IsVisible(*shown.row, transaction().now_ms())) return true;
      row_key.remove_prefix(std::min(element_at, row_key.size()));
      return visit(row_key, shown);
    };
    transaction().ScanShown(elements_prefix_, StartOfWalk(from_bytes), std::cref(visit_row), sieve);
  }

  /// Sample picks n random elements and may repeat some. SampleDistinct picks min(n, Count()) different
  /// elements, in no particular order. The choice is uniform for up to kSampleAllMax elements. For larger
  /// collections it is nearly uniform and reads O(n) rows: it picks a point in the hash order, then one of
  /// the elements after it. A transaction that draws often uses a storage::Deck instead. Sample ends early if
  /// may_take refuses an element. REQUIRES: a type in hash order.
  using MayTake = std::function<bool(std::string_view element)>;
  std::vector<std::string> Sample(uint64_t n, Chance* chance, const MayTake& may_take = nullptr) const;
  std::vector<std::string> SampleDistinct(uint64_t n, Chance* chance) const;
  static constexpr uint64_t kSampleAllMax = 512;

  /// Replaces the element's cells with one Value. Returns true if the element is new. In a slot without other
  /// copies, a member that has this value already stays as it is.
  bool Put(std::string_view element, std::string payload);
  /// Adds to this actor's sum for the element and keeps all other cells (storage::Transaction::AddIncrement).
  /// Returns true if the element is new.
  bool Add(std::string_view element, const storage::Transaction::Combine& combine);
  /// Removes the element and returns whether it existed. Removing the last element also removes the key's
  /// expiry.
  bool Erase(std::string_view element);

  KeyType own_type() const { return own_type_; }
  storage::RowTag tag() const { return TagOfType(own_type_); }

 protected:
  ElementRowKey ElementKey(std::string_view element) const { return {elements_prefix_, tag(), element}; }
  /// Like Put, but does not look for the row. REQUIRES: it does not exist, or this command has touched it.
  void PutNew(std::string_view element, std::string payload);
  /// Prefix of all element rows, and of the type's CountedIndex.
  std::string_view elements_prefix() const { return elements_prefix_; }
  /// In the order of Visit.
  std::vector<std::string> AllElements() const;
  /// A *deep trim* names the elements that stay, and costs only as much as they do.
  bool IsDeepTrim(uint64_t kept) const;
  /// Makes a deep trim, unless these elements are too large. See Transaction::RemoveAllBut.
  /// REQUIRES: they are distinct and all exist.
  bool TryKeepOnly(std::vector<std::string> elements);

 private:
  std::string StartOfWalk(std::string_view from_bytes) const;
  bool ShowsJustStoredRows() const;
  std::string ElementAfter(uint64_t order, uint64_t steps) const;
  std::string SampleOne(Chance* chance) const;
  bool SamplesAll(uint64_t n) const;
  void ShuffleFirst(uint64_t n, Chance* chance, std::vector<std::string>* elements) const;
  bool Shows() const { return type() == own_type_; }
  void PrepareKey();
  /// Prepares to write an element. Returns whether it already exists.
  bool PrepareElement(std::string_view element_key);
  bool IsNeedless(std::string_view element_key, std::string_view payload) const;
  /// The place that a write gives to the prepared element. Only hashes have places.
  causality::Place PlaceOf(std::string_view element_key, bool exists);

  KeyType own_type_;
  InlineBytes elements_prefix_;
};

}  // namespace orrery::types
