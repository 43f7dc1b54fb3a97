#pragma once

#include <optional>
#include <string_view>
#include <tuple>

#include "orrery/storage/row_observer.h"

namespace orrery::replication {

/// Hears how the rows of a shard change. storage::RowObserver says when each function is called. A listener
/// has no access to the store, cannot fail, and does not know the other listeners.
class RowListener {
 public:
  virtual ~RowListener() = default;
  virtual void OnRowChange(const storage::ObservedChange& change) = 0;
  virtual void OnElementsRemoved(SlotId /*slot*/, std::string_view /*key_prefix*/) {}
  virtual void OnValueReplaced(SlotId /*slot*/, std::string_view /*row_key*/) {}
  virtual void OnFlush(SlotId /*slot*/) {}
  /// An event counts as applied, but the key changes only in its slices. See SlotTable::SliceEvents.
  virtual void OnKeyWillChange(SlotId /*slot*/, std::string_view /*key_prefix*/) {}
};

/// The observer of a shard's replicas. It tells each change to all listeners, and passes every call on to the
/// observer that keeps the derived tables. It owns none of them. The listeners' types are known so that
/// their empty functions cost a write nothing.
template <typename... Listeners>
class RowBroadcast final : public storage::RowObserver {
 public:
  explicit RowBroadcast(storage::RowObserver* tables, Listeners*... listeners)
      : tables_(*tables), listeners_(listeners...) {}

  Status OnRowChange(const storage::ObservedChange& change, storage::RowStore* store) override {
    (std::get<Listeners*>(listeners_)->OnRowChange(change), ...);
    return tables_.OnRowChange(change, store);
  }
  Result<std::optional<storage::RowTotals>> OnElementsRemoved(SlotId slot, std::string_view key_prefix,
                                                              storage::RowTag tag,
                                                              storage::RowStore* store) override {
    (std::get<Listeners*>(listeners_)->OnElementsRemoved(slot, key_prefix), ...);
    return tables_.OnElementsRemoved(slot, key_prefix, tag, store);
  }
  void OnValueReplaced(SlotId slot, std::string_view row_key) override {
    (std::get<Listeners*>(listeners_)->OnValueReplaced(slot, row_key), ...);
    tables_.OnValueReplaced(slot, row_key);
  }
  void OnFlush(SlotId slot) override {
    (std::get<Listeners*>(listeners_)->OnFlush(slot), ...);
    tables_.OnFlush(slot);
  }

  // These concern only the derived tables.
  void BeginEvent() override { tables_.BeginEvent(); }
  void EndEvent(storage::RowStore* store) override { tables_.EndEvent(store); }
  storage::DeferredEntries* deferred() override { return tables_.deferred(); }
  void OnSlotErased(SlotId slot) override { tables_.OnSlotErased(slot); }
  bool IsKnownAbsent(SlotId slot, std::string_view row_key, const storage::RowStore& store) const override {
    return tables_.IsKnownAbsent(slot, row_key, store);
  }
  storage::Audience AudienceOf(std::string_view row_key) const override {
    return tables_.AudienceOf(row_key);
  }
  bool IsSlowUntilIndexed(std::string_view row_key) const override {
    return tables_.IsSlowUntilIndexed(row_key);
  }
  bool IsWorthIndexingAhead(std::string_view row_key) const override {
    return tables_.IsWorthIndexingAhead(row_key);
  }
  void ListIndexEdits(std::string_view row_key, const causality::Row& before, const causality::Row& after,
                      PackedStrings* edits) override {
    tables_.ListIndexEdits(row_key, before, after, edits);
  }
  Status EditIndex(SlotId slot, std::string_view edit, storage::RowStore* store) override {
    return tables_.EditIndex(slot, edit, store);
  }
  std::optional<uint64_t> CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store) const override {
    return tables_.CountKeys(slot, db, store);
  }
  Result<std::optional<storage::ExpectedRows>> RowsOfWalk(SlotId slot, std::string_view prefix,
                                                          std::string_view from,
                                                          const storage::RowStore& store) const override {
    return tables_.RowsOfWalk(slot, prefix, from, store);
  }

 private:
  storage::RowObserver& tables_;
  std::tuple<Listeners*...> listeners_;
};

}  // namespace orrery::replication
