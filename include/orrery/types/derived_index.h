#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/row_observer.h"
#include "orrery/storage/transaction.h"
#include "orrery/types/key_census.h"

namespace orrery::types {

class OpenIndex;
class OpenIndexes;

/// Maintains data derived from rows, so that commands need not scan them: key counts per slot and database
/// (for DBSIZE), sorted deadlines (for purging), a KeySummary per collection (for the type, HLEN and DEL),
/// and each CountedIndex. The data is stored under the slot's prefix in kCounts, kExpiry and kIndex, and is
/// never replicated. The first two tables and the summaries' counts are pure functions of the slot's rows.
class DerivedIndex final : public storage::RowObserver {
 public:
  /// census: gets every change of kCounts, unless it is nullptr.
  explicit DerivedIndex(KeyCensus* census = nullptr);
  ~DerivedIndex() override;

  [[nodiscard]] Status OnRowChange(const storage::ObservedChange& change, storage::RowStore* store) override;
  void BeginEvent() override { is_in_event_ = true; }
  void EndEvent(storage::RowStore* store) override;
  storage::DeferredEntries* deferred() override;
  Result<std::optional<storage::RowTotals>> OnElementsRemoved(SlotId slot, std::string_view key_prefix,
                                                              storage::RowTag tag,
                                                              storage::RowStore* store) override;
  void OnSlotErased(SlotId slot) override;
  bool IsKnownAbsent(SlotId slot, std::string_view row_key, const storage::RowStore& store) const override;
  storage::Audience AudienceOf(std::string_view row_key) const override;
  bool IsSlowUntilIndexed(std::string_view row_key) const override;
  bool IsWorthIndexingAhead(std::string_view row_key) const override;
  void ListIndexEdits(std::string_view row_key, const causality::Row& before, const causality::Row& after,
                      PackedStrings* edits) override;
  [[nodiscard]] Status EditIndex(SlotId slot, std::string_view edit, storage::RowStore* store) override;
  std::optional<uint64_t> CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store) const override;
  /// Knows the rows of a key and of a collection, and some parts of collections.
  Result<std::optional<storage::ExpectedRows>> RowsOfWalk(SlotId slot, std::string_view prefix,
                                                          std::string_view from,
                                                          const storage::RowStore& store) const override;

  /// How often a string or a hash field has gained a sibling. Only for monitoring.
  uint64_t siblings_gained() const { return siblings_gained_; }

  /// Recomputes the slot's entries from its rows and adds them to the pending batch.
  [[nodiscard]] Status Rebuild(SlotId slot, storage::RowStore* store);

 private:
  /// Keys of a CountedIndex.
  struct OrderChange {
    std::optional<std::string_view> erased, inserted;
  };

  OrderChange ChangeOfOrder(const storage::RowKeyParts& parts, const causality::Row& before,
                            const causality::Row& after);
  Status OnCollectionChange(const storage::ObservedChange& change, const storage::RowKeyParts& parts,
                            OpenIndex* index);
  Status Reorder(const storage::ObservedChange& change, const storage::RowKeyParts& parts, OpenIndex* index);
  Status IndexRows(SlotId slot, storage::RowStore* store);

  KeyCensus* census_;
  const std::unique_ptr<OpenIndexes> open_;
  std::string order_before_, order_after_, edit_;  // kept for their memory
  bool is_in_event_ = false;
  uint64_t siblings_gained_ = 0;
};

/// The counts for one database of a slot, including pending changes.
KeyCounts CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store);
/// The counts before the transaction's first command. Fails the transaction if they cannot be read.
/// REQUIRES: !transaction->changed().
KeyCounts CountKeys(storage::Transaction* transaction, uint8_t db);
/// Visits every non-empty database of every slot in a single scan. counts: a cursor at the start of kCounts.
using CountVisitor = std::function<void(SlotId slot, uint8_t db, const KeyCounts& counts)>;
void VisitCounts(storage::Cursor* counts, const CountVisitor& visit);

}  // namespace orrery::types
