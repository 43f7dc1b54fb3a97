// The part of SlotReplica that takes the result of a MergeWalk, at once or a slice at a time.

#include <algorithm>

#include "orrery/base/marks.h"
#include "replication/replica/slice_keys.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {
namespace {

constexpr char kMergeSliceMark = 'm';

// The updates lack their `before`.
Result<std::vector<KeyedUpdate>> ReadMergeSlice(const storage::RowStore& store, SlotId slot, uint64_t number,
                                                size_t* stored_bytes = nullptr) {
  const auto bytes = store.View(storage::Table::kSlots, SliceKey(slot, kMergeSliceMark, number));
  if (!bytes.ok()) return bytes.status();
  if (stored_bytes != nullptr) *stored_bytes = bytes->value_or("").size();
  Decoder in(bytes->value_or(""));
  std::vector<KeyedUpdate> updates(in.GetCount(2));
  for (auto& [row_key, update] : updates) {
    row_key = in.GetBytes();
    const std::string_view row = in.GetBytes();
    if (!row.empty() && !causality::DecodeRow(row, &update.after)) in.Fail();
  }
  if (!in.done()) return Status::Corruption("a slice of a merge is missing or does not decode");
  return updates;
}

}  // namespace

void SlotReplica::StoreMergeSlice(uint64_t number, const std::vector<KeyedUpdate>& updates) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(updates.size());
  for (const auto& [row_key, update] : updates) {
    out.PutBytes(row_key);
    out.PutBytes(update.after.empty() ? "" : causality::EncodeRow(update.after));
  }
  store_->PutOwned(storage::Table::kSlots, SliceKey(id_, kMergeSliceMark, number), std::move(bytes));
}

void SlotReplica::DeleteMergeSlices() {
  store_->DeletePrefix(storage::Table::kSlots, storage::SlotPrefix(id_) + kMergeSliceMark);
}

// The row of commit records is the slot's last, so it never waits for a slice. Pruning relies on that.
Status SlotReplica::Merge(const SlotImage& theirs, const std::vector<KeyedUpdate>& last, uint64_t slices) {
  if (!clock_.CoversAll(theirs.clock) && !theirs.clock.CoversAll(clock_))
    ORRERY_MARK("merge of concurrent clocks");
  has_written_ = false;
  if (Status s = WriteMergedRows(last); !s.ok()) {
    if (has_written_) Disbelieve();
    return s;
  }
  clock_.Join(theirs.clock);
  if (!ORRERY_MUTATION("merge-forgets-what-the-other-voided")) voided_.Join(theirs.voided);
  voided_.Prune(clock_);
  dirty_ = true;
  if (slices > 0) unfinished_ = std::make_unique<Unfinished>(UnfinishedMerge{0, slices});
  return Status::Ok();
}

Status SlotReplica::WriteMergedRows(const std::vector<KeyedUpdate>& updates) {
  for (const KeyedUpdate& keyed : updates) newest_ = std::max(newest_, keyed.update.after.MaxHlc());
  return WriteRows(updates);
}

Result<bool> SlotReplica::ApplySliceOf(UnfinishedMerge* merge) {
  size_t bytes = 0;
  auto updates = ReadMergeSlice(*store_, id_, merge->next_slice, &bytes);
  if (!updates.ok()) return updates.status();
  for (auto& [row_key, update] : *updates) {
    if (Status s = storage::ReadStoredRow(*store_, id_, row_key, &update.before); !s.ok()) return s;
  }
  if (Status s = WriteMergedRows(*updates); !s.ok()) return s;
  store_->DeleteOfSize(storage::Table::kSlots, SliceKey(id_, kMergeSliceMark, merge->next_slice), bytes);
  return ++merge->next_slice == merge->slices;
}

void SlotReplica::GiveUp(const UnfinishedMerge& merge) {
  ORRERY_MARK("unfinished merge given up");
  half_done_ = true;
  const auto first = ReadMergeSlice(*store_, id_, merge.next_slice);
  const auto last = ReadMergeSlice(*store_, id_, merge.slices - 1);
  if (!first.ok() || !last.ok() || first->empty() || last->empty()) return Disbelieve();
  unknown_rows_.push_back({first->front().row_key, KeyRange::Of(last->back().row_key).end});
}

}  // namespace orrery::replication
