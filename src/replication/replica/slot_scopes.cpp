// The part of SlotReplica that applies scopes: the removal of keys, of databases, or of the whole slot.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/storage/logical_bytes.h"
#include "orrery/storage/row_key.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

using causality::ScopeRemoval;
using storage::Table;

// Usually a removal covers all that this replica has. Then the cells need not be checked one by one.
bool SlotReplica::TakesAll(const ScopeRemoval& scope) const {
  causality::SlotClock covered = scope.covered;
  if (const auto* event = std::get_if<UnfinishedEvent>(unfinished_.get()))
    covered.Raise((*event)->encoded()->dot);  // the clock has it already
  return covered.CoversEveryDotOf(clock_) ||
         (!scope.end.empty() && ORRERY_MUTATION("trimming-removes-unseen-entries")) ||
         (!scope.spared.empty() && ORRERY_MUTATION("deep-trims-remove-unseen-elements"));
}

size_t SlotReplica::StepsToErase(std::string_view prefix, const SliceSizes& sizes) const {
  if (storage::KeyPrefixSize(prefix) == 0) {
    if (!GoesKeyByKey(prefix)) return 0;
    const uint64_t keys = observer_->CountKeys(id_, static_cast<uint8_t>(prefix[0]), *store_).value_or(0);
    return std::min(keys * sizes.ErasedRowsMax(), row_count_);
  }
  const auto totals = observer_->RowsOfWalk(id_, prefix, {}, *store_);
  return totals.ok() && *totals ? std::min<uint64_t>((*totals)->rows, sizes.ErasedRowsMax()) : 1;
}

size_t SlotReplica::StepsToErase(const causality::Event& event, const SliceSizes& sizes) const {
  size_t steps = 0;
  for (size_t i = 0; i < event.scopes.size() && steps <= sizes.unsliced_max; ++i) {
    if (event.scopes[i].end.empty()) steps += StepsToErase(event.scopes[i].prefix, sizes);
  }
  return steps;
}

bool SlotReplica::RemovesManyRows(const causality::Event& event, const SliceSizes& sizes) const {
  RowBudget budget = sizes.WithoutSlices();
  const auto walk_exceeds = [&](const ScopeRemoval& scope, bool may_skip_survivors) {
    const Survivors none{std::string(ScopeWalk::PrefixOf(scope))};
    const auto known = std::ranges::find(survivors_, none.prefix(), &Survivors::prefix);
    const bool helps = may_skip_survivors && known != survivors_.end() && known->Outlast(scope);
    return ScopeWalk::Exceeds(&budget, id_, scope, helps ? *known : none, *store_);
  };
  return std::ranges::any_of(event.scopes, [&](const ScopeRemoval& scope) {
    if (!TakesAll(scope)) return walk_exceeds(scope, /*may_skip_survivors=*/true);
    // A trim says how many rows it has, but not their size, nor how many deleted ones lie between them.
    const bool is_trim = !scope.end.empty();
    if (is_trim || row_count_ <= sizes.unsliced_max) {
      const bool may_read_much = is_trim || GoesKeyByKey(scope.prefix);
      return may_read_much && walk_exceeds(scope, /*may_skip_survivors=*/false) &&
             !ORRERY_MUTATION("large-rows-erased-in-one-step");
    }
    if (ORRERY_MUTATION("erased-keys-count-as-one-step")) return false;
    budget.Spend(0, StepsToErase(scope.prefix, sizes));
    return budget.is_spent();
  });
}

Status SlotReplica::ApplyScope(const ScopeRemoval& scope) {
  if (!TakesAll(scope)) {
    ORRERY_MARK("scope removal of less than all");
    return WalkWhole(scope);
  }
  if (scope.end.empty()) return EraseScope(scope);
  return LeavesFewRows(scope) ? EraseRange(scope) : ApplyRange(scope);
}

Result<bool> SlotReplica::ApplyPartOf(const ScopeRemoval& scope, ScopeProgress* progress, RowBudget* budget) {
  if (progress->walk || !TakesAll(scope)) return WalkOn(scope, &progress->walk, budget);
  if (scope.is_whole() && (!progress->done_to.empty() || GoesKeyByKey(scope.prefix)))
    return EraseKeys(scope.prefix, &progress->done_to, budget);
  const uint64_t rows_before = row_count_, bytes_before = replaced_bytes_;
  if (Status s = ApplyScope(scope); !s.ok()) return s;
  budget->Spend(replaced_bytes_ - bytes_before, rows_before - row_count_);
  return true;
}

// ---- cell by cell ----

Result<bool> SlotReplica::WalkOn(const ScopeRemoval& scope, std::optional<ScopeWalk>* walk,
                                 RowBudget* budget) {
  if (!*walk)
    walk->emplace(id_, storage::ExpectedRows{row_count_, digest_}, scope, TakeSurvivors(scope), store_,
                  observer_);
  const auto updates = (*walk)->Next(budget);
  if (Status s = updates.ok() ? WriteRows(*updates) : updates.status(); !s.ok()) {
    walk->reset();
    return s;
  }
  if ((*walk)->done()) KeepSurvivors((*walk)->TakeSurvivors());
  return (*walk)->done();
}

Survivors SlotReplica::TakeSurvivors(const ScopeRemoval& scope) {
  const auto found = std::ranges::find(survivors_, ScopeWalk::PrefixOf(scope), &Survivors::prefix);
  Survivors known{std::string(ScopeWalk::PrefixOf(scope))};
  if (found == survivors_.end()) return known;
  if (found->Outlast(scope) && !ORRERY_MUTATION("survivors-walked-again")) known = std::move(*found);
  survivors_.erase(found);
  return known;
}

void SlotReplica::KeepSurvivors(Survivors survivors) {
  constexpr size_t kPrefixesMax = 8;
  if (survivors.credit() > 0) survivors_.push_back(std::move(survivors));
  if (survivors_.size() > kPrefixesMax)
    survivors_.erase(std::ranges::min_element(survivors_, {}, &Survivors::credit));
  Watch(watch_);
}

void SlotReplica::TellSurvivors(std::string_view row_key, const causality::Row& after) {
  for (Survivors& each : survivors_) each.OnRowChange(row_key, storage::LogicalBytes(row_key, after));
  if (std::erase_if(survivors_, [](const Survivors& each) { return each.credit() == 0; }) > 0) Watch(watch_);
}

Status SlotReplica::WalkWhole(const ScopeRemoval& scope) {
  std::optional<ScopeWalk> walk;
  RowBudget unlimited;
  return WalkOn(scope, &walk, &unlimited).status();
}

// ---- without a look at the cells ----

// Whether the slot has many rows, and all are in the database with this prefix. A few keys go just as fast
// one by one, which also notices skipped rows.
bool SlotReplica::IsFilledBy(std::string_view prefix) const {
  constexpr uint64_t kManyRows = 4096;
  if (prefix.size() != 1 || row_count_ < kManyRows) return false;
  const auto ours = static_cast<uint8_t>(prefix[0]);
  if (observer_->CountKeys(id_, ours, *store_) == row_count_) return true;
  // Hidden rows are not counted as keys, and a walk may skip rows. So both must agree.
  const std::string slot = storage::SlotPrefix(id_), db = storage::WithSlot(id_, prefix);
  const auto first = store_->Scan(Table::kRows, slot);
  if (ours == UINT8_MAX || !first->Valid() || !first->key().starts_with(db)) return false;
  const auto later = store_->Scan(Table::kRows, slot, slot + static_cast<char>(ours + 1));
  if (later->Valid() || !later->status().ok()) return false;
  for (unsigned other = 0; other <= UINT8_MAX; ++other) {
    if (other != ours && observer_->CountKeys(id_, static_cast<uint8_t>(other), *store_) != 0U) return false;
  }
  return true;
}

bool SlotReplica::GoesKeyByKey(std::string_view prefix) const {
  return !prefix.empty() && storage::KeyPrefixSize(prefix) == 0 && !IsFilledBy(prefix);
}

// Removes all rows with the prefix: those of the slot, of databases, of a key, or of one type of a key.
Status SlotReplica::EraseUnder(std::string_view prefix) {
  if (GoesKeyByKey(prefix)) {
    std::string done_to;
    RowBudget unlimited;
    return EraseKeys(prefix, &done_to, &unlimited).status();
  }
  const size_t key_prefix_size = storage::KeyPrefixSize(prefix);
  if (key_prefix_size == 0) {
    EraseAllRows();
    return Status::Ok();
  }
  if (key_prefix_size == prefix.size()) return EraseKey(prefix);
  const auto parts = storage::SplitRowKey(prefix);
  return parts && parts->element.empty() ? EraseTag(parts->key_prefix, parts->tag) : EraseRows(prefix);
}

// Removes strings row by row, and collections without reading them.
Result<bool> SlotReplica::EraseKeys(std::string_view prefix, std::string* done_to, RowBudget* budget) {
  if (!is_unfinished()) observer_->OnFlush(id_);  // otherwise BeginSlices has done that
  while (!budget->is_spent()) {
    std::vector<KeyedUpdate> strings;
    std::optional<std::string> collection;
    auto cursor = store_->Scan(Table::kRows, storage::WithSlot(id_, prefix),
                               storage::WithSlot(id_, std::max<std::string_view>(prefix, *done_to)));
    for (; cursor->Valid() && !collection && !budget->is_spent(); cursor->Next()) {
      budget->Spend(cursor->value().size(), kStepsPerChange);
      KeyedUpdate keyed{std::string(cursor->key().substr(storage::kSlotPrefixBytes)), {}};
      if (storage::IsCollectionRow(keyed.row_key)) {
        collection = keyed.row_key.substr(0, storage::KeyPrefixSize(keyed.row_key));
        continue;
      }
      if (Status s = storage::DecodeStoredRow(keyed.row_key, cursor->value(), &keyed.update.before); !s.ok())
        return s;
      strings.push_back(std::move(keyed));
    }
    if (!cursor->status().ok()) return cursor->status();
    const bool is_at_end = !cursor->Valid() && !collection;
    cursor.reset();
    Status status = WriteRows(strings);
    const uint64_t rows_before = row_count_;
    if (status.ok() && collection) status = EraseKey(*collection);
    budget->Spend(0, rows_before - row_count_);
    if (status.ok() && is_at_end) status = CheckFlushed(prefix);
    if (!status.ok()) return status;
    if (is_at_end) return true;
    *done_to = collection ? storage::AfterKey(*collection) : strings.back().row_key;
  }
  return false;
}

Status SlotReplica::CheckFlushed(std::string_view db_prefix) const {
  if (db_prefix.size() != 1) return Status::Ok();
  const uint64_t left = observer_->CountKeys(id_, static_cast<uint8_t>(db_prefix[0]), *store_).value_or(0);
  return left == 0 ? Status::Ok()
                   : Status::Corruption("a flush did not find " + std::to_string(left) + " keys");
}

Status SlotReplica::EraseKey(std::string_view key_prefix) {
  for (const storage::RowTag tag : storage::kRowTags) {
    if (Status s = EraseTag(key_prefix, tag); !s.ok()) return s;
  }
  return Status::Ok();
}

// Removes any number of elements at once, if their totals are known.
Status SlotReplica::EraseTag(std::string_view key_prefix, storage::RowTag tag) {
  std::string prefix(key_prefix);
  prefix.push_back(static_cast<char>(tag));
  if (tag == storage::RowTag::kHead || tag == storage::RowTag::kString) {
    storage::StoredRow stored;
    if (Status s = storage::ReadStoredRow(*store_, id_, prefix, &stored); !s.ok()) return s;
    return stored.row.empty() ? Status::Ok() : WriteRow(prefix, stored, {});
  }
  has_written_ = true;
  const auto totals = observer_->OnElementsRemoved(id_, key_prefix, tag, store_);
  if (!totals.ok()) return totals.status();
  if (!*totals) return EraseRows(prefix);
  if ((*totals)->rows == 0) return Status::Ok();
  Uncount(prefix, **totals);
  if (watch_ != nullptr) watch_->OnRangeErased(KeyRange::Under(prefix));
  store_->DeletePrefix(Table::kRows, storage::WithSlot(id_, prefix));
  return Status::Ok();
}

void SlotReplica::Uncount(std::string_view prefix, const storage::RowTotals& elements) {
  if (bytes_ != nullptr) bytes_->BeforeErasing(prefix, elements.rows);
  digest_ -= elements.digest;
  row_count_ -= elements.rows;
  collection_rows_ -= elements.rows;
}

}  // namespace orrery::replication
