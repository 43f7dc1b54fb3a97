#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "orrery/storage/row_store.h"
#include "storage/batch/deleted_ranges.h"
#include "storage/batch/pending_batch.h"

namespace orrery::storage {

/// The part of a RowStore that does not depend on how committed rows are stored: the pending batch, reads
/// that include it, and the failed state. RocksRowStore and the in-memory store of the simulation share it,
/// so that simulations run the same code as production.
class BufferedRowStore : public RowStore {
 public:
  Result<std::optional<std::string_view>> View(Table table, std::string_view key) const final;
  void Put(Table table, std::string_view key, std::string_view value) final;
  void PutOwned(Table table, std::string_view key, std::string value) final;
  void Delete(Table table, std::string_view key) override;
  void DeleteOfSize(Table table, std::string_view key, size_t value_bytes) final;
  void DeletePrefix(Table table, std::string_view prefix, std::string_view end) override;
  std::unique_ptr<Cursor> ScanPart(Table table, std::string_view prefix, std::string_view from,
                                   size_t skips_max) const final;
  bool HasPending() const final { return !pending_.empty(); }
  Status Commit(Durability durability) final;
  std::unique_ptr<Snapshot> TakeSnapshot(std::span<const SlotId> slots) final;
  const PendingBatch& pending() const { return pending_; }

 protected:
  /// Like View, but without pending changes. hash: HashRow(table, key).
  virtual Result<std::optional<std::string_view>> ReadCommitted(Table table, std::string_view key,
                                                                uint64_t hash) const = 0;
  /// REQUIRES: start >= prefix.
  virtual std::unique_ptr<Cursor> ScanCommitted(Table table, std::string_view prefix, std::string_view start,
                                                size_t skips_max) const = 0;
  virtual std::unique_ptr<Snapshot> SnapshotCommitted() const = 0;
  /// Writes the whole batch atomically. Also called with an empty batch, so that a shard without changes
  /// finds out that the commit of another shard has failed.
  virtual Status Write(const PendingBatch& batch, Durability durability) = 0;

  /// Takes back the pending deletion of this key, if it has nothing to delete and no note. REQUIRES: no
  /// cursor is open.
  void RetractIfNeedless(Table table, std::string_view key);
  /// Takes back any pending change.
  void Retract(const PendingChange& change) { pending_.Retract(change.table, change.key, change.hash); }

  /// Puts the store into the failed state, like a failed Commit. The first cause is kept.
  void Fail(const Status& cause);
  const Status& failure() const { return failure_; }

 private:
  PendingBatch pending_;
  /// Runs of pending deletions. Without it, each trim of a stream would pass all that the batch has trimmed.
  mutable DeletedRanges gaps_;
  Status failure_;
};

}  // namespace orrery::storage
