// The part of SlotReplica that applies a large event a slice at a time.

#include <memory>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

using causality::Event;

bool SlotReplica::StoreAhead(const causality::EventPtr& encoded, const SliceSizes& sizes) {
  if (!HasStoredAhead(encoded)) DropStoredAhead();
  if (stored_ahead_ == nullptr) stored_ahead_ = std::make_unique<StoredEvent>(encoded, store_);
  return stored_ahead_->StoreNextPiece(sizes);
}

void SlotReplica::DropStoredAhead() {
  if (const auto dropped = std::move(stored_ahead_)) dropped->DeletePieces();
}

void SlotReplica::DeleteUnusedSlices() {
  if (!has_unfinished_merge()) DeleteMergeSlices();
  if (!has_unfinished_event() && !ORRERY_MUTATION("unused-pieces-stay"))
    store_->DeletePrefix(storage::Table::kSlots, storage::SlotPrefix(id_) + StoredEvent::kMark);
}

Status SlotReplica::BeginSlices(const causality::EventPtr& encoded, const SliceSizes& sizes,
                                const KeyVisitor& announce) {
  while (!StoreAhead(encoded, sizes)) {
  }
  if (!stored_ahead_->is_well_formed()) {
    DropStoredAhead();
    return Status::Invalid("malformed event");
  }
  for (const std::string& key_prefix : stored_ahead_->key_prefixes()) announce(key_prefix);
  Event urgent = stored_ahead_->urgent();
  // In a slice, erasing the whole slot would take the event's commit record along.
  if (std::erase_if(urgent.scopes, [this](const auto& flush) { return !ErasesSlot(flush); }) > 0)
    observer_->OnFlush(id_);
  if (Status s = ApplyToRows(urgent); !s.ok()) {
    NoteHalfApplied(urgent);
    DropStoredAhead();
    return s;
  }
  unfinished_ = std::make_unique<Unfinished>(std::move(stored_ahead_));
  NoteApplied(urgent, encoded);
  return Status::Ok();
}

// Begins again with the first step. A change has no effect on a row that has it already, and adds again what
// a repeated scope has removed.
bool SlotReplica::ResumeSlices() {
  UnfinishedEvent event = StoredEvent::Load(id_, store_);
  if (event == nullptr) return false;
  ORRERY_MARK("unfinished event resumed after a start");
  if (!ORRERY_MUTATION("unfinished-events-forgotten"))
    unfinished_ = std::make_unique<Unfinished>(std::move(event));
  return true;
}

Status SlotReplica::ApplySlice(const SliceSizes& sizes) {
  dirty_ = true;
  has_written_ = false;
  const Result<bool> was_last = has_unfinished_merge()
                                    ? ApplySliceOf(&std::get<UnfinishedMerge>(*unfinished_))
                                    : ApplySliceOf(std::get<UnfinishedEvent>(*unfinished_).get(), sizes);
  if (!was_last.ok()) {
    if (was_last.status().code() == StatusCode::kCorruption || has_written_) GiveUpSlices();
    return was_last.status();
  }
  if (*was_last) EndSlices();
  return Status::Ok();
}

Result<bool> SlotReplica::ApplySliceOf(StoredEvent* event, const SliceSizes& sizes) {
  IndexAhead* const ahead = event->index_ahead();
  if (ahead != nullptr && (ahead->is_listing() || ahead->has_edits())) {
    const Status status = ahead->is_listing() ? ListIndexEdits(event, sizes) : EditIndex(ahead, sizes);
    return status.ok() ? Result<bool>(false) : status;
  }
  Result<Event> slice = event->NextSlice(sizes);
  if (!slice.ok()) return slice.status();
  if (ahead == nullptr && !event->has_scopes_left() && !slice->changes.empty() &&
      observer_->IsWorthIndexingAhead(slice->changes.back().row_key)) {
    event->BeginIndexAhead();
    return ApplySliceOf(event, sizes);
  }
  if (Result<bool> are_applied = ApplyScopesOf(*slice, event, sizes); !are_applied.ok() || !*are_applied)
    return are_applied;
  std::vector<storage::RowUpdate> updates;
  const size_t bytes_max = ORRERY_MUTATION("slices-ignore-old-rows") ? SIZE_MAX : sizes.slice_bytes;
  if (Status s = ReadUpdates(slice->changes, &updates, bytes_max); !s.ok()) return s;
  if (updates.size() < slice->changes.size()) event->Shorten(&*slice, updates.size());
  if (Status s = WriteChanges(*slice, updates); !s.ok()) return s;
  causality::VoidUnseen(*slice, clock_, &voided_);
  return event->EndSlice();
}

Result<bool> SlotReplica::ApplyScopesOf(const Event& slice, StoredEvent* event, const SliceSizes& sizes) {
  RowBudget budget = sizes.OfASlice();
  for (; event->scopes_done() < slice.scopes.size(); event->EndScope()) {
    if (budget.is_spent() && !ORRERY_MUTATION("slices-erase-all-their-keys")) return false;
    const causality::ScopeRemoval& scope = slice.scopes[event->scopes_done()];
    // BeginSlices has done that. Pruning may since have made this false, but a second removal does no harm.
    if (ErasesSlot(scope)) continue;
    ScopeProgress& progress = event->progress();
    const bool may_be_long =
        &scope == &slice.scopes.back() || !ORRERY_MUTATION("only-the-last-trim-is-divided");
    if (const auto front = may_be_long ? FrontOfTrim(scope, progress, sizes) : std::nullopt) {
      ORRERY_MARK("trim applied in slices");
      if (Status s = ApplyRange(*front); !s.ok()) return s;
      progress.done_to = front->end;
      if (ORRERY_MUTATION("trim-ends-after-a-slice")) continue;
      return false;
    }
    const Result<bool> is_applied = ApplyPartOf(scope, &progress, &budget);
    if (!is_applied.ok()) return is_applied.status();
    if (*is_applied || ORRERY_MUTATION("removal-ends-after-a-slice")) continue;
    ORRERY_MARK("removal applied in slices");
    return false;
  }
  return true;
}

// The slot takes no other event meanwhile, so the changes will later have the same results.
Status SlotReplica::ListIndexEdits(StoredEvent* event, const SliceSizes& sizes) {
  std::vector<causality::RowChange> changes = event->index_ahead()->NextChanges(sizes);
  std::erase_if(changes,
                [this](const auto& change) { return !observer_->IsWorthIndexingAhead(change.row_key); });
  std::vector<storage::RowUpdate> updates;
  if (Status s = ReadUpdates(changes, &updates); !s.ok()) {
    event->DropIndexAhead();
    return s;
  }
  PackedStrings edits;
  for (size_t i = 0; i < changes.size(); ++i)
    observer_->ListIndexEdits(changes[i].row_key, updates[i].before.row, updates[i].after, &edits);
  event->index_ahead()->AddEdits(edits, sizes);
  return Status::Ok();
}

Status SlotReplica::EditIndex(IndexAhead* ahead, const SliceSizes& sizes) {
  ORRERY_MARK("index edited ahead of its rows");
  has_written_ = true;
  Status status;
  observer_->BeginEvent();
  size_t bytes = 0;
  for (size_t i = 0; i < sizes.slice && bytes < sizes.slice_bytes && ahead->has_edits() && status.ok(); ++i) {
    const std::string_view edit = ahead->TakeEdit();
    bytes += edit.size();
    if (ahead->has_edits() || !ORRERY_MUTATION("last-index-edit-left-out"))
      status = observer_->EditIndex(id_, edit, store_);
  }
  observer_->EndEvent(store_);
  return status;
}

void SlotReplica::GiveUpSlices() {
  std::visit([this](const auto& unfinished) { GiveUp(unfinished); }, *unfinished_);
  dirty_ = true;
  EndSlices();
}

// The clock covers the event, so none of its rows can be trusted.
void SlotReplica::GiveUp(const UnfinishedEvent& unfinished) {
  ORRERY_MARK("unfinished event given up");
  Event event;
  if (!causality::DecodeEvent(unfinished->encoded()->bytes, &event)) return Disbelieve();
  causality::VoidUnseen(event, clock_, &voided_);
  has_written_ = true;
  NoteHalfApplied(event);
}

void SlotReplica::EndSlices() {
  const std::unique_ptr<Unfinished> ended = std::move(unfinished_);
  const auto* const merge = std::get_if<UnfinishedMerge>(ended.get());
  if (merge == nullptr) {
    std::get<UnfinishedEvent>(*ended)->DeletePieces();
  } else if (merge->next_slice < merge->slices) {
    DeleteMergeSlices();
  }
  PruneVoided();
}

}  // namespace orrery::replication
