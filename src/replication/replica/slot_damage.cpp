// The part of SlotReplica that handles stored data that cannot be read or trusted.

#include <algorithm>
#include <utility>

#include "orrery/storage/may_have_any.h"
#include "orrery/storage/row_key.h"
#include "replication/replica/readable_rows.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

using storage::Table;

void SlotReplica::Forget() {
  clock_ = causality::SlotClock();
  synced_ = causality::SlotClock();
  voided_ = causality::VoidedSet();
  digest_ = 0;
  row_count_ = 0;
  collection_rows_ = 0;
  if (bytes_ != nullptr) bytes_->OnAllErased();
  backlog_.Clear();
  unfinished_.reset();
}

void SlotReplica::NoteHalfApplied(const causality::Event& event) {
  if (!has_written_) return;
  half_done_ = true;
  for (const auto& scope : event.scopes)
    unknown_rows_.push_back(scope.end.empty() ? KeyRange::Under(scope.prefix)
                                              : KeyRange{scope.prefix, scope.end});
  // Each row of an image is compared with each range. A large event therefore gets only one.
  constexpr size_t kRangesMax = 256;
  if (event.changes.size() > kRangesMax) {
    const auto [first, last] = std::ranges::minmax_element(event.changes, {}, &causality::RowChange::row_key);
    return unknown_rows_.push_back({first->row_key, KeyRange::Of(last->row_key).end});
  }
  for (const auto& change : event.changes) unknown_rows_.push_back(KeyRange::Of(change.row_key));
}

void SlotReplica::Disbelieve() {
  half_done_ = true;
  half_merged_ = true;
}

Status SlotReplica::NoteLoss(const SlotLoss& loss) {
  has_loss_ = true;
  if (loss.state) {
    loaded_ = false;
    Forget();
  } else if (loaded_ && clock_.empty()) {
    // The slot was empty, so nothing is lost. Rows without a clock are half of a first event.
    has_loss_ = false;
    if (storage::MayHaveAny(*store_, Table::kRows, storage::SlotPrefix(id_))) EraseAllRows();
    ForgetLoss(id_, store_);
    return Status::Ok();
  }
  unknown_rows_.append_range(loss.rows);
  return Status::Corruption("some of its rows do not match its clock, or were lost with a table file");
}

void SlotReplica::SetAside() {
  if (loaded_) aside_state_ = State();
  is_aside_ = true;
  aside_totals_ = has_loss_ ? std::nullopt : std::optional(storage::RowTotals{row_count_, digest_});
  if (half_done_) {
    // The half-done changes are in this batch, too. Without this note, a restart would take them for
    // complete.
    has_loss_ = true;
    replication::NoteLoss(id_, {half_merged_ || !loaded_, unknown_rows_}, store_);
  }
  if (loaded_ && !half_merged_) aside_ = SlotImage{clock_, voided_, {}, {}};
  Forget();
}

ReadableRows SlotReplica::RowsOfImage(ReadableRows::Scan scan) const {
  if (is_aside_) return {id_, std::move(scan), true, aside_totals_, unknown_rows_};
  return {id_, std::move(scan), false, storage::RowTotals{row_count_, digest_}};
}

ReadableRows::Scan SlotReplica::ScanOfStore() const {
  return [this](std::string_view prefix, std::string_view from) {
    return store_->Scan(Table::kRows, prefix, from);
  };
}

void SlotReplica::Restore() {
  Reset();
  is_aside_ = false;
  aside_.reset();
}

Status SlotReplica::Replace(const SlotImage& image) {
  Restore();
  for (const auto& [row_key, row] : image.rows) {
    if (Status s = WriteRow(row_key, {}, row, /*is_repair=*/true); !s.ok()) return s;
    newest_ = std::max(newest_, row.MaxHlc());
  }
  clock_ = image.clock;
  voided_ = image.voided;
  dirty_ = true;
  return Status::Ok();
}

Status SlotReplica::Rebuild() {
  SlotImage image;
  if (loaded_) {
    image.clock = clock_;
    image.voided = voided_;
  }
  ReadableRows rows(id_, ScanOfStore(), true);
  for (; rows.Valid(); rows.Next()) {
    storage::StoredRow stored;
    if (Status s = storage::DecodeStoredRow(rows.row_key(), rows.bytes(), &stored); !s.ok()) return s;
    for (const causality::Cell& cell : stored.row.cells) image.clock.Raise(cell.dot);
    image.rows.emplace(rows.row_key(), std::move(stored.row));
  }
  if (!rows.status().ok()) return rows.status();
  return Replace(image);
}

}  // namespace orrery::replication
