#include "replication/replica/scope_walk.h"

#include <utility>

#include "orrery/base/marks.h"
#include "orrery/causality/merge.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

// A walk must add up, so it may pass more rows than the scope has. The rows of a database are counted only as
// part of the slot, and the chunks of a value as part of its key.
ScopeWalk::ScopeWalk(SlotId slot, const storage::ExpectedRows& slot_rows, causality::ScopeRemoval scope,
                     const storage::RowStore* store, const storage::RowObserver& observer)
    : store_(*store), scope_(std::move(scope)) {
  std::string_view prefix = scope_.prefix;
  const auto parts = storage::SplitRowKey(prefix);
  if (parts && parts->tag == storage::RowTag::kChunk && !ORRERY_MUTATION("removed-chunks-not-added-up"))
    prefix.remove_suffix(parts->element.size());
  if (storage::KeyPrefixSize(prefix) == 0) {
    prefix_ = storage::SlotPrefix(slot);
    cursor_ =
        std::make_unique<storage::CheckedCursor>(store_.Scan(storage::Table::kRows, prefix_), slot_rows);
  } else {
    prefix_ = storage::WithSlot(slot, prefix);
    cursor_ = storage::ScanRows(store_, &observer, slot, prefix_, prefix_);
  }
}

Result<std::vector<KeyedUpdate>> ScopeWalk::Next(RowBudget* budget) {
  if (closed_at_) cursor_->GoOnWith(store_.Scan(storage::Table::kRows, prefix_, *closed_at_));
  std::vector<KeyedUpdate> updates;
  for (; cursor_->Valid() && !budget->is_spent(); cursor_->Next()) {
    budget->Spend(cursor_->value().size());
    const std::string_view row_key = cursor_->key().substr(storage::kSlotPrefixBytes);
    if (!scope_.Contains(row_key)) continue;
    KeyedUpdate keyed{std::string(row_key), {}};
    auto& [before, after] = keyed.update;
    if (Status s = storage::DecodeStoredRow(row_key, cursor_->value(), &before); !s.ok()) return s;
    after = before.row;
    if (!causality::ApplyScope(scope_, &after)) continue;
    budget->Spend(0, kStepsPerChange - 1);
    updates.push_back(std::move(keyed));
  }
  if (Status s = cursor_->status(); !s.ok()) return s;
  done_ = !cursor_->Valid();
  if (!done_) closed_at_ = cursor_->key();
  cursor_->Close();
  return updates;
}

}  // namespace orrery::replication
