// The part of SlotReplica that applies trims: scopes that have an end, or spare some rows.
//
// The digest and the derived tables need the totals of the removed rows, so a replica reads these rows. If
// far fewer rows stay, it reads those instead.

#include <string>

#include "orrery/base/marks.h"
#include "orrery/storage/range_removal.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {
namespace {

// The prefix of all elements of the key that the scope is part of.
std::string_view ElementsAround(const causality::ScopeRemoval& scope) {
  return std::string_view(scope.prefix).substr(0, storage::KeyPrefixSize(scope.prefix) + 1);
}

}  // namespace

// REQUIRES: the scope has no end, and covers everything that is stored.
Status SlotReplica::EraseScope(const causality::ScopeRemoval& scope) {
  return storage::RemoveAllButSpared(
      id_, scope, *store_, [&] { return EraseUnder(scope.prefix); },
      [this](std::string_view row_key, const causality::Row& row) { return WriteRow(row_key, {}, row); });
}

// REQUIRES: the scope covers everything that is stored.
Status SlotReplica::ApplyRange(const causality::ScopeRemoval& scope) {
  const auto note = [this](std::string_view row_key, const storage::StoredRow& before) {
    return NoteRowChange(row_key, before, {}, {});
  };
  observer_->BeginEvent();
  Status status = storage::RemoveRange(id_, scope, store_, note);
  observer_->EndEvent(store_);
  return status;
}

// The part of a trim for the next turn. Nothing if the rest takes only one, or if the trim needs a walk.
std::optional<causality::ScopeRemoval> SlotReplica::FrontOfTrim(const causality::ScopeRemoval& scope,
                                                                const ScopeProgress& progress,
                                                                const SliceSizes& sizes) const {
  if (scope.end.empty() || progress.walk || !TakesAll(scope)) return std::nullopt;
  if (progress.done_to.empty() && LeavesFewRows(scope)) return std::nullopt;
  return storage::FrontOfRange(id_, scope, progress.done_to, sizes.slice, sizes.slice_bytes, *store_);
}

// The rows that are left would be counted again in one step.
bool SlotReplica::LeavesFewRows(const causality::ScopeRemoval& scope) const {
  constexpr uint64_t kRemovedPerRowLeft = 4, kRowsLeftMax = 16'384, kBytesLeftMax = 8 << 20;
  // A merge must be told of each row's old cells.
  if (watch_ != nullptr || !storage::SplitRowKey(scope.prefix)) return false;
  const std::string elements = storage::WithSlot(id_, ElementsAround(scope));
  RowBudget budget{std::min(scope.rows / kRemovedPerRowLeft, kRowsLeftMax), kBytesLeftMax};
  // An empty `end` is that of the elements.
  const auto are_few = [&](std::string_view from, std::string_view end) {
    const auto cursor =
        store_->ScanPart(storage::Table::kRows, elements, from, storage::SkipsLike(kRowsLeftMax));
    for (; cursor->next_key() && (end.empty() || *cursor->next_key() < end); cursor->Next()) {
      if (!cursor->Valid() || budget.is_spent()) return false;
      budget.Spend(cursor->value().size());
    }
    return cursor->status().ok();
  };
  return are_few(storage::WithSlot(id_, scope.end), {}) &&
         (are_few(elements, storage::WithSlot(id_, scope.prefix)) ||
          ORRERY_MUTATION("rows-before-a-range-counted-in-one-step"));
}

// REQUIRES: the scope covers everything that is stored.
Status SlotReplica::EraseRange(const causality::ScopeRemoval& scope) {
  const auto parts = storage::SplitRowKey(scope.prefix);
  has_written_ = true;
  const auto totals = observer_->OnElementsRemoved(id_, parts->key_prefix, parts->tag, store_);
  if (!totals.ok()) return totals.status();
  if (!*totals) return ApplyRange(scope);
  ORRERY_MARK("range removed without being read");
  Uncount(ElementsAround(scope), **totals);
  store_->DeletePrefix(storage::Table::kRows, storage::WithSlot(id_, scope.prefix),
                       storage::WithSlot(id_, scope.end));
  observer_->BeginEvent();
  Status status =
      CountAgain(ORRERY_MUTATION("only-entries-counted-after-a-trim") ? std::string_view(scope.prefix)
                                                                      : ElementsAround(scope));
  observer_->EndEvent(store_);
  return status;
}

// Adds the stored rows with the prefix to the totals and the derived tables, as if they were new.
Status SlotReplica::CountAgain(std::string_view prefix) {
  causality::Row row;
  const auto cursor = store_->Scan(storage::Table::kRows, storage::WithSlot(id_, prefix));
  for (; cursor->Valid(); cursor->Next()) {
    if (!causality::DecodeRow(cursor->value(), &row)) return Status::Corruption("row does not decode");
    const std::string_view row_key = cursor->key().substr(storage::kSlotPrefixBytes);
    if (Status s = NoteRowChange(row_key, {}, row, cursor->value()); !s.ok()) return s;
  }
  return cursor->status();
}

}  // namespace orrery::replication
