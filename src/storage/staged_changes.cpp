#include "storage/staged_changes.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/runtime/lazily_freed.h"
#include "orrery/storage/range_removal.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "storage/batch/buffered_row_store.h"
#include "storage/rows/failed_reads.h"

namespace orrery::storage {
namespace {

constexpr size_t kBytesPerChange = 128;

}  // namespace

// A scope removes only what our clock covers, and the store has all of that.
bool IsOfTemporaryKey(const causality::ScopeRemoval& scope, const RowObserver& observer, SlotId slot,
                      const RowStore& store) {
  if (!scope.is_whole() || scope.prefix.empty() || KeyPrefixSize(scope.prefix) != scope.prefix.size())
    return false;
  if (ORRERY_MUTATION("temporary-keys-leave-a-scope")) return false;
  const auto stored = observer.RowsOfWalk(slot, scope.prefix, {}, store);
  return stored.ok() && *stored &&
         ((*stored)->rows == 0 || ORRERY_MUTATION("stored-keys-count-as-temporary"));
}

// A pending batch on top of another store. It is never committed.
class StagedChanges::Overlay final : public BufferedRowStore {
 public:
  explicit Overlay(const RowStore& base) : base_(base) {}

  // The observer puts its writes off, so an entry of the index may come and go without a put.
  void Delete(Table table, std::string_view key) override {
    if (table == Table::kIndex || pending().Find(table, key, HashRow(table, key)) != nullptr)
      passed_.emplace_back(table, key);
    BufferedRowStore::Delete(table, key);
  }

  void DeletePrefix(Table table, std::string_view prefix, std::string_view end) override {
    for (auto walk = pending().InOrder(table).From(prefix); walk.change() != nullptr; walk.Next()) {
      const std::string& key = walk.change()->key;
      if (!key.starts_with(prefix) || (!end.empty() && key >= end)) break;
      if (!ORRERY_MUTATION("undone-changes-stay")) passed_.emplace_back(table, key);
    }
    BufferedRowStore::DeletePrefix(table, prefix, end);
  }

  // Takes back the changes with this prefix, except those with a note. A script may have made a million.
  void RetractUnder(Table table, std::string_view prefix, const std::function<void()>& pause) {
    constexpr size_t kChangesAtOnce = 2048;
    size_t count = 0;
    for (auto walk = pending().InOrder(table).From(prefix);
         walk.change() != nullptr && walk.change()->key.starts_with(prefix);) {
      const PendingChange& change = *walk.change();
      walk.Next();
      if (change.note == 0) Retract(change);
      if (++count % kChangesAtOnce == 0 && !ORRERY_MUTATION("staged-rows-undone-in-one-step")) pause();
    }
  }

  const PendingChange* FindRow(std::string_view stored_key) {
    return pending().Find(Table::kRows, stored_key, HashRow(Table::kRows, stored_key));
  }

  // Entries that came and went would take memory, and each walk would have to pass them. REQUIRES: no cursor
  // is open.
  void ForgetPassed() {
    for (; !passed_.empty(); passed_.pop_back())
      RetractIfNeedless(passed_.back().first, passed_.back().second);
  }

  void SyncSoon(std::function<void(Status)> done) override { done(NeverCommitted()); }
  bool is_overlay() const override { return true; }
  const RowStore& base() const { return base_; }

 private:
  static Status NeverCommitted() { return Status::Invalid("an overlay is never committed"); }

  Result<std::optional<std::string_view>> ReadCommitted(Table table, std::string_view key,
                                                        uint64_t /*hash*/) const override {
    return base_.View(table, key);
  }
  std::unique_ptr<Cursor> ScanCommitted(Table table, std::string_view prefix, std::string_view start,
                                        size_t skips_max) const override {
    return base_.ScanPart(table, prefix, start, skips_max);
  }
  std::unique_ptr<Snapshot> SnapshotCommitted() const override {
    return std::make_unique<FailedSnapshot>(NeverCommitted());
  }
  Status Write(const PendingBatch& /*batch*/, Durability /*durability*/) override { return NeverCommitted(); }

  const RowStore& base_;
  std::vector<std::pair<Table, std::string>> passed_;
};

StagedChanges::StagedChanges(const RowStore& store, RowObserver* observer, SlotId slot,
                             const causality::Dot& dot)
    : view_(std::make_unique<Overlay>(store)), observer_(*observer), slot_(slot), dot_(dot) {
  // Sorting the changes later would take one long step.
  for (const Table table : {Table::kRows, Table::kIndex}) view_->pending().InOrder(table);
}

StagedChanges::~StagedChanges() {
  constexpr size_t kFreedAtOnceMax = 4096;
  CloseDerivedEntries();
  if (view_->pending().capacity() + scopes_.size() + pasts_.size() <= kFreedAtOnceMax) return;
  runtime::FreeLazily(std::move(view_));
  runtime::FreeLazily(std::make_shared<ScopeSet>(std::move(scopes_)));
  runtime::FreeLazily(std::make_shared<decltype(pasts_)>(std::move(pasts_)));
}

const RowStore& StagedChanges::view() const {
  return *view_;
}

void StagedChanges::CloseDerivedEntries() {
  if (DeferredEntries* const deferred = observer_.deferred()) deferred->Close(*view_);
}

size_t StagedChanges::bytes() const {
  return row_bytes_ + kBytesPerChange * scopes_.size() + scopes_.key_bytes();
}

size_t StagedChanges::BytesOf(std::string_view row_key, const causality::Row& row) {
  return kBytesPerChange + row_key.size() + row.PayloadBytes();
}

// Calls visit(row key, row, past) for each changed row that the range contains, in order. Drops their pasts.
template <typename Visit>
Status StagedChanges::VisitChanged(const causality::ScopeRemoval& range, const Visit& visit,
                                   const AfterPiece& after_row) {
  for (auto walk = view_->pending().InOrder(Table::kRows).From(SlotRowKey(slot_, range.prefix).view());
       walk.change() != nullptr; walk.Next()) {
    const PendingChange& change = *walk.change();
    const std::string_view row_key = std::string_view(change.key).substr(kSlotPrefixBytes);
    if (!range.Spans(row_key)) break;
    after_row(change.value.size());
    if (!range.Contains(row_key)) continue;
    causality::Row row;
    if (!change.deleted && !causality::DecodeRow(change.value, &row))
      return Status::Corruption("row does not decode");
    if (change.note != 0) {
      visit(row_key, std::move(row), std::exchange(pasts_[std::exchange(change.note, 0) - 1], {}));
    } else if (IsAdded(row)) {
      visit(row_key, std::move(row), Past());
    }
  }
  return Status::Ok();
}

Status StagedChanges::RemoveScope(causality::ScopeRemoval scope, const std::function<void()>& pause) {
  const auto uncount = [this](std::string_view row_key, const causality::Row& row, const Past&) {
    row_bytes_ -= BytesOf(row_key, row);
  };
  const auto after_row = [&pause, passed = size_t{0}](size_t bytes) mutable {
    constexpr size_t kBytesAtOnce = size_t{256} << 10;
    passed += kBytesPerChange + bytes;
    if (passed < kBytesAtOnce) return;
    passed = 0;
    pause();
  };
  if (Status s = VisitChanged(scope, uncount, after_row); !s.ok()) return s;
  if (IsOfTemporaryKey(scope, observer_, slot_, view_->base())) {
    RetractAllUnder(scope.prefix, pause);
    return Status::Ok();
  }
  if (Status s = scope.end.empty() ? RemoveWithoutEnd(scope, pause) : RemoveUpToEnd(scope, pause); !s.ok())
    return s;
  scopes_.Add(std::move(scope));
  return Status::Ok();
}

Status StagedChanges::RemoveWithoutEnd(const causality::ScopeRemoval& scope,
                                       const std::function<void()>& pause) {
  if (const auto parts = SplitRowKey(scope.prefix); parts && !parts->element.empty())
    return RemoveOneByOne(scope.prefix, pause);
  Status status = RemoveAllButSpared(
      slot_, scope, *view_, [&] { return RemoveAllUnder(scope.prefix, pause); },
      [this](std::string_view row_key, const causality::Row& row) { return WriteRow(row_key, {}, row); });
  if (!ORRERY_MUTATION("spared-rows-lose-their-past")) KeepSparedPasts(scope);
  return status;
}

// A deleted prefix takes the earlier deletions under it out of the order.
void StagedChanges::KeepSparedPasts(const causality::ScopeRemoval& scope) {
  for (const std::string& spared : scope.spared) {
    const std::string key = WithSlot(slot_, scope.prefix + spared);
    const PendingChange* const change = view_->FindRow(key);
    if (change != nullptr && change->deleted && change->note != 0) view_->Delete(Table::kRows, key);
  }
}

// Commands read only kRows and kIndex, so the view's key counts need not be exact.
Status StagedChanges::RemoveAllUnder(std::string_view prefix, const std::function<void()>& pause) {
  if (const auto one_type = SplitRowKey(prefix)) {
    const auto removed = observer_.OnElementsRemoved(slot_, one_type->key_prefix, one_type->tag, view_.get());
    if (!removed.ok()) return removed.status();
  }
  RetractAllUnder(prefix, pause);
  for (const Table table : {Table::kRows, Table::kIndex})
    view_->DeletePrefix(table, WithSlot(slot_, prefix), {});
  return Status::Ok();
}

void StagedChanges::RetractAllUnder(std::string_view prefix, const std::function<void()>& pause) {
  if (!ORRERY_MUTATION("staged-entries-outlive-their-key")) CloseDerivedEntries();
  for (const Table table : {Table::kRows, Table::kIndex})
    view_->RetractUnder(table, WithSlot(slot_, prefix), pause);
}

// For the chunks of one sibling. The summary has no totals for them.
Status StagedChanges::RemoveOneByOne(std::string_view prefix, const std::function<void()>& pause) {
  constexpr size_t kRowsAtOnce = 32;
  const std::string stored_prefix = WithSlot(slot_, prefix);
  std::string key;
  for (size_t rows = 1; true; ++rows) {
    if (rows % kRowsAtOnce == 0) {
      view_->ForgetPassed();
      pause();
    }
    StoredRow before;
    auto cursor = view_->Scan(Table::kRows, stored_prefix, key);
    if (!cursor->Valid()) return cursor->status();
    const std::string_view row_key = std::string_view(key = cursor->key()).substr(kSlotPrefixBytes);
    if (Status s = DecodeStoredRow(row_key, cursor->value(), &before); !s.ok()) return s;
    cursor.reset();
    if (Status s = WriteRow(row_key, before, {}); !s.ok()) return s;
  }
}

Status StagedChanges::RemoveUpToEnd(const causality::ScopeRemoval& scope,
                                    const std::function<void()>& pause) {
  constexpr size_t kRowsAtOnce = 1024, kBytesAtOnce = size_t{1} << 20;
  const auto observe = [this](std::string_view row_key, const StoredRow& before) {
    return observer_.OnRowChange({slot_, row_key, before.row, {}, -before.hash}, view_.get());
  };
  const auto remove = [&](const causality::ScopeRemoval& range) {
    observer_.BeginEvent();
    Status status = RemoveRange(slot_, range, view_.get(), observe);
    observer_.EndEvent(view_.get());
    view_->ForgetPassed();
    return status;
  };
  for (std::string done_to;
       const auto front = FrontOfRange(slot_, scope, done_to, kRowsAtOnce, kBytesAtOnce, *view_); pause()) {
    if (Status s = remove(*front); !s.ok()) return s;
    done_to = front->end;
  }
  return remove(scope);
}

// Walks over the view are checked against its digests.
Status StagedChanges::WriteRow(std::string_view row_key, const StoredRow& before,
                               const causality::Row& after) {
  std::string bytes = after.empty() ? std::string() : causality::EncodeRow(after);
  const uint64_t digest_change = (after.empty() ? 0 : RowHash(row_key, bytes)) - before.hash;
  if (Status s = observer_.OnRowChange({slot_, row_key, before.row, after, digest_change}, view_.get());
      !s.ok())
    return s;
  if (after.empty()) {
    view_->Delete(Table::kRows, WithSlot(slot_, row_key));
  } else {
    view_->PutOwned(Table::kRows, WithSlot(slot_, row_key), std::move(bytes));
  }
  return Status::Ok();
}

Status StagedChanges::ChangeRow(const std::string& row_key, const std::vector<causality::CellId>& removed,
                                const causality::Row& after, bool keeps_old_row) {
  StoredRow before;
  if (Status s = ReadStoredRow(*view_, slot_, row_key, &before); !s.ok()) return s;
  if (before.row == after) return Status::Ok();
  if (Status s = WriteRow(row_key, before, after); !s.ok()) return s;
  const size_t pasts = pasts_.size();
  KeepPast(row_key, std::move(before), removed, after);
  if (!keeps_old_row && pasts_.size() > pasts) pasts_.back().before.Drop();
  view_->ForgetPassed();
  return Status::Ok();
}

// Also counts the bytes of the row, once however often it changes.
void StagedChanges::KeepPast(const std::string& row_key, StoredRow before,
                             const std::vector<causality::CellId>& removed, const causality::Row& after) {
  uint32_t& note = view_->FindRow(SlotRowKey(slot_, row_key).view())->note;
  const bool is_counted = note != 0 || IsAdded(before.row);
  if (is_counted) {
    row_bytes_ -= BytesOf(row_key, before.row);
    before.Clear();
  }
  const bool needs_past = note != 0 || !before.row.empty() || !removed.empty();
  const bool came_and_went = is_counted && !needs_past && after.empty();
  if (came_and_went) return;
  row_bytes_ += BytesOf(row_key, after);
  if (!needs_past && IsAdded(after)) return;
  if (note == 0) {
    pasts_.push_back({std::move(before), {}});
    note = static_cast<uint32_t>(pasts_.size());
  }
  std::vector<causality::CellId>& all_removed = pasts_[note - 1].removed;
  all_removed.append_range(removed);
}

Status StagedChanges::MoveInto(causality::Event* event, std::vector<RowUpdate>* rows, ChangeSink* sink,
                               const AfterPiece& after_row) {
  size_t changes_max = view_->pending().InOrder(Table::kRows).size();
  if (sink != nullptr) changes_max = std::min(changes_max, sink->batch_size());
  event->scopes.reserve(scopes_.size());
  event->changes.reserve(changes_max);
  rows->reserve(changes_max);
  for (; !scopes_.empty(); after_row(0)) event->scopes.push_back(scopes_.TakeFirst());
  const auto move = [&](std::string_view row_key, causality::Row after, Past past) {
    std::vector<causality::Cell> added;
    after.CopyCellsOf(dot_, &added);
    if (added.empty() && past.removed.empty()) return;
    event->changes.push_back({std::string(row_key), std::move(past.removed), std::move(added)});
    rows->push_back({std::move(past.before), std::move(after)});
    if (sink == nullptr || rows->size() < sink->batch_size()) return;
    sink->Take(event->changes, *rows);
    event->changes.clear();
    rows->clear();
  };
  return VisitChanged({}, move, after_row);
}

}  // namespace orrery::storage
