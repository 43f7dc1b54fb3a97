#include "replication/replica/scope_walk.h"

#include <utility>

#include "orrery/base/marks.h"
#include "orrery/causality/merge.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

using storage::WithSlot;

// Also true for a cursor that has stopped there.
bool IsBeforeEndOf(const causality::ScopeRemoval& scope, const storage::Cursor& cursor) {
  const std::optional<std::string_view> key = cursor.next_key();
  return key && (scope.end.empty() || key->substr(storage::kSlotPrefixBytes) < scope.end);
}

}  // namespace

// The rows of a database are counted only as part of the slot, and the chunks of a value as part of its key.
std::string_view ScopeWalk::PrefixOf(const causality::ScopeRemoval& scope) {
  std::string_view prefix = scope.prefix;
  if (storage::KeyPrefixSize(prefix) == 0) return {};
  const auto parts = storage::SplitRowKey(prefix);
  if (parts && parts->tag == storage::RowTag::kChunk && !ORRERY_MUTATION("removed-chunks-not-added-up"))
    prefix.remove_suffix(parts->element.size());
  return prefix;
}

bool ScopeWalk::Exceeds(RowBudget* budget, SlotId slot, const causality::ScopeRemoval& scope,
                        const Survivors& known, const storage::RowStore& store) {
  known.SpendOnDoubtful(scope, budget);
  if (!known.unknown_from()) return budget->is_spent();
  const auto cursor =
      store.ScanPart(storage::Table::kRows, WithSlot(slot, known.prefix()),
                     WithSlot(slot, *known.unknown_from()), storage::SkipsLike(budget->steps));
  for (; IsBeforeEndOf(scope, *cursor) && !budget->is_spent(); cursor->Next()) {
    if (!cursor->Valid()) return !ORRERY_MUTATION("deleted-rows-need-no-slices");
    budget->Spend(cursor->value().size());
  }
  return budget->is_spent();
}

ScopeWalk::ScopeWalk(SlotId slot, const storage::ExpectedRows& slot_rows, causality::ScopeRemoval scope,
                     Survivors known, const storage::RowStore* store, const storage::RowObserver* observer)
    : slot_(slot),
      slot_rows_(slot_rows),
      store_(*store),
      observer_(*observer),
      scope_(std::move(scope)),
      survivors_(std::move(known)),
      doubtful_(survivors_.TakeDoubtful(scope_)) {}

Result<std::vector<KeyedUpdate>> ScopeWalk::Next(RowBudget* budget) {
  if (Status s = ReadDoubtfulRows(budget); !s.ok()) return s;
  done_ = doubtful_.empty();
  if (Status s = done_ && survivors_.unknown_from() ? ReadUnknownRows(budget) : Status::Ok(); !s.ok())
    return s;
  if (done_) survivors_.EndWalk(scope_);
  return std::exchange(updates_, {});
}

Status ScopeWalk::ReadDoubtfulRows(RowBudget* budget) {
  for (; !doubtful_.empty() && !budget->is_spent(); doubtful_.pop_back()) {
    const auto bytes = store_.Get(storage::Table::kRows, WithSlot(slot_, doubtful_.back()));
    if (!bytes.ok()) return bytes.status();
    if (Status s = *bytes ? Visit(doubtful_.back(), **bytes, budget) : Status::Ok(); !s.ok()) return s;
  }
  return Status::Ok();
}

Status ScopeWalk::ReadUnknownRows(RowBudget* budget) {
  OpenCursor(storage::SkipsLike(budget->steps));
  for (; cursor_->Valid() && IsBeforeEndOf(scope_, *cursor_) && !budget->is_spent(); cursor_->Next()) {
    if (Status s = Visit(cursor_->key().substr(storage::kSlotPrefixBytes), cursor_->value(), budget); !s.ok())
      return s;
  }
  if (Status s = cursor_->status(); !s.ok()) return s;
  done_ = !IsBeforeEndOf(scope_, *cursor_) ||
          (cursor_->stop() && ORRERY_MUTATION("removal-ends-at-deleted-rows"));
  if (!done_) closed_at_ = *cursor_->next_key();
  cursor_->Close();
  return Status::Ok();
}

void ScopeWalk::OpenCursor(size_t skips_max) {
  const std::string prefix = WithSlot(slot_, survivors_.prefix());
  if (cursor_ != nullptr) {
    cursor_->GoOnWith(store_.ScanPart(storage::Table::kRows, prefix, closed_at_, skips_max));
  } else if (survivors_.prefix().empty()) {
    cursor_ = std::make_unique<storage::CheckedCursor>(
        store_.ScanPart(storage::Table::kRows, prefix, {}, skips_max), slot_rows_);
  } else {
    cursor_ = storage::ScanRows(store_, &observer_, slot_, prefix,
                                WithSlot(slot_, *survivors_.unknown_from()), skips_max);
  }
}

Status ScopeWalk::Visit(std::string_view row_key, std::string_view bytes, RowBudget* budget) {
  ORRERY_MARK("row read for a scope");
  budget->Spend(bytes.size());
  if (!scope_.Contains(row_key)) {
    survivors_.AddDoubtful(row_key, bytes.size());
    return Status::Ok();
  }
  KeyedUpdate keyed{std::string(row_key), {}};
  auto& [before, after] = keyed.update;
  if (Status s = storage::DecodeStoredRow(row_key, bytes, &before); !s.ok()) return s;
  after = before.row;
  const bool has_changed = causality::ApplyScope(scope_, &after);
  if (!after.empty()) survivors_.Add(after, bytes.size());
  if (!has_changed) return Status::Ok();
  budget->Spend(0, kStepsPerChange - 1);
  updates_.push_back(std::move(keyed));
  return Status::Ok();
}

}  // namespace orrery::replication
