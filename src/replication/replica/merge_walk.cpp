#include "replication/replica/merge_walk.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "orrery/storage/checked_cursor.h"

namespace orrery::replication {

MergeWalk::MergeWalk(const SlotReplica* ours, const storage::RowStore* store, SlotImage theirs,
                     std::vector<KeyRange> where)
    : ours_(*ours),
      store_(*store),
      theirs_(std::move(theirs)),
      where_(std::move(where)),
      is_whole_slot_(where_ == std::vector{KeyRange()}) {}

Result<std::vector<KeyedUpdate>> MergeWalk::Next(RowBudget budget) {
  Step step{budget};
  for (; !done(); ++range_) {
    const Result<bool> has_ended = WalkRange(&where_[range_], &step);
    if (!has_ended.ok()) return has_ended.status();
    if (!*has_ended) return std::move(step.updates);
  }
  if (Status s = Check(); !s.ok()) return s;
  return std::move(step.updates);
}

// Returns false if the step is full and the range has more rows.
Result<bool> MergeWalk::WalkRange(KeyRange* range, Step* step) {
  const auto cursor = store_.Scan(storage::Table::kRows, storage::SlotPrefix(ours_.id()),
                                  storage::WithSlot(ours_.id(), range->begin));
  const auto our_key = [&] { return cursor->key().substr(storage::kSlotPrefixBytes); };
  const auto their_key = [&] { return std::string_view(theirs_.rows.begin()->first); };
  while (cursor->status().ok()) {
    const bool they_have_more = !theirs_.rows.empty() && range->IsBefore(their_key());
    const bool is_ours =
        cursor->Valid() && range->IsBefore(our_key()) && (!they_have_more || our_key() <= their_key());
    if (!is_ours && !they_have_more) return true;
    KeyedUpdate keyed{std::string(is_ours ? our_key() : their_key()), {}};
    if (step->budget.is_spent()) {
      range->begin = std::move(keyed.row_key);
      return false;
    }
    auto& [before, after] = keyed.update;
    if (is_ours) {
      if (Status s = storage::DecodeStoredRow(keyed.row_key, cursor->value(), &before); !s.ok()) return s;
      our_rows_.Add(before.hash);
      cursor->Next();
    }
    after = causality::MergeRows(keyed.row_key, before.row, {ours_.clock(), ours_.voided()},
                                 TakeTheirs(keyed.row_key), {theirs_.clock, theirs_.voided});
    const bool changes = after != before.row;
    step->budget.Spend(before.row.PayloadBytes() + after.PayloadBytes(), changes ? kStepsPerChange : 1);
    if (changes) step->updates.push_back(std::move(keyed));
  }
  return cursor->status();
}

causality::Row MergeWalk::TakeTheirs(const std::string& row_key) {
  if (theirs_.rows.empty() || theirs_.rows.begin()->first != row_key) return {};
  causality::Row row = std::move(theirs_.rows.extract(theirs_.rows.begin()).mapped());
  if (theirs_.totals) their_rows_.Add(storage::RowHash(row_key, causality::EncodeRow(row)));
  return row;
}

// With the image's rows in place of ours, the slot must have the image's totals. Otherwise one of the two
// nodes has skipped rows, here or while they compared.
Status MergeWalk::Check() const {
  if (is_whole_slot_) {
    if (Status s = storage::CheckWalk(our_rows_, {ours_.row_count(), ours_.digest()}); !s.ok()) return s;
  }
  if (!theirs_.totals || ORRERY_MUTATION("comparisons-not-added-up")) return Status::Ok();
  const storage::RowTotals implied{ours_.row_count() - our_rows_.rows + their_rows_.rows,
                                   ours_.digest() - our_rows_.digest + their_rows_.digest};
  return implied == *theirs_.totals ? Status::Ok() : Status::Invalid("the compared rows do not add up");
}

}  // namespace orrery::replication
