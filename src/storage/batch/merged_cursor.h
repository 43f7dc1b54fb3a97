#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/row_store.h"
#include "storage/batch/deleted_ranges.h"
#include "storage/batch/pending_batch.h"

namespace orrery::storage {

/// Iterates over committed and pending entries as if they were one table. Pending changes replace committed
/// entries, and deleted keys are left out. Must not be used after the next change of the batch.
class MergedCursor final : public Cursor {
 public:
  /// Opens a cursor over the table's committed entries.
  using ScanCommitted =
      std::function<std::unique_ptr<Cursor>(std::string_view prefix, std::string_view start)>;
  /// gaps: the long runs of pending deletions. The cursor skips them, and notes new ones. skips_max: see
  /// RowStore::ScanPart. REQUIRES: start >= prefix.
  MergedCursor(ScanCommitted scan_committed, const PendingBatch& pending, DeletedRanges* gaps, Table table,
               std::string_view prefix, std::string_view start, size_t skips_max = kAllSkips);

  bool Valid() const override { return at_ != Source::kNowhere; }
  void Next() override;
  uint64_t VisitRun(std::string_view end, const Visitor& visit) override;
  std::string_view key() const override;
  std::string_view value() const override;
  Status status() const override { return committed_ != nullptr ? committed_->status() : Status::Ok(); }

 private:
  enum class Source : uint8_t { kNowhere, kCommitted, kPending };

  void SeekCommitted(std::string_view from);
  void Settle();
  bool MustStop(bool has_pending);
  void PassDeletion();
  std::optional<std::string_view> NextChangedKey() const;
  bool HasCommitted() const { return committed_ != nullptr && committed_->Valid(); }
  bool IsAtUnchangedKey() const {
    return committed_->Valid() && (!unchanged_until_ || committed_->key() < *unchanged_until_);
  }
  bool AtPendingEnd() const {
    return next_pending_.change() == nullptr || !pending_key().starts_with(prefix_);
  }
  std::string_view pending_key() const { return next_pending_.change()->key; }

  const ScanCommitted scan_committed_;
  std::unique_ptr<Cursor> committed_;  // null if the batch deletes all the rest
  const PendingBatch& pending_;
  DeletedRanges& gaps_;
  const Table table_;
  const std::string prefix_;
  ChangeOrder::Walk next_pending_;
  size_t skips_left_;
  Source at_ = Source::kNowhere;
  // While at_ is kCommitted: the batch changes nothing between the current key and this one, or the end.
  std::optional<std::string_view> unchanged_until_;
};

}  // namespace orrery::storage
