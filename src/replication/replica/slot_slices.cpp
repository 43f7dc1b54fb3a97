// The part of SlotReplica that applies a large event a slice at a time.

#include <algorithm>
#include <memory>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

using causality::Event;
using causality::EventReader;
using storage::Table;

namespace {

// Next to the slot's state, so that a lost table file takes both.
std::string UnfinishedEventKey(SlotId slot) {
  return storage::SlotPrefix(slot) + 'e';
}

}  // namespace

// The commit record cannot wait for its slice: pruning relies on a node to know the parts that it has.
Status SlotReplica::BeginSlices(const causality::EventPtr& encoded, const RowKeyVisitor& announce) {
  Event first;
  EventReader all(encoded->bytes, &first);
  const EventReader rest = all;
  for (causality::RowChange change; all.Next(&change);) {
    announce(change.row_key);
    if (change.row_key == storage::kCommitRecordsRow) first.changes.push_back(change);
  }
  if (!all.done()) return Status::Invalid("malformed event");
  if (Status s = ApplyToRows(first); !s.ok()) {
    NoteHalfApplied(first);
    return s;
  }
  if (!ORRERY_MUTATION("unfinished-events-not-stored"))
    store_->Put(Table::kSlots, UnfinishedEventKey(id_), encoded->bytes);
  unfinished_ = std::make_unique<Unfinished>(UnfinishedEvent{encoded, rest});
  NoteApplied(first, encoded);
  return Status::Ok();
}

// Begins again with the first change. A change has no effect on a row that has it already.
bool SlotReplica::ResumeSlices() {
  const auto bytes = store_->View(Table::kSlots, UnfinishedEventKey(id_));
  const causality::EventPtr encoded = bytes.ok() && *bytes ? causality::EventPtrFromBytes(**bytes) : nullptr;
  if (encoded == nullptr) return false;
  ORRERY_MARK("unfinished event resumed after a start");
  if (ORRERY_MUTATION("unfinished-events-forgotten")) return true;
  Event head;
  unfinished_ = std::make_unique<Unfinished>(UnfinishedEvent{encoded, EventReader(encoded->bytes, &head)});
  return true;
}

Status SlotReplica::ApplySlice(size_t changes_max) {
  dirty_ = true;
  has_written_ = false;
  const Result<bool> was_last = has_unfinished_merge()
                                    ? ApplySliceOf(&std::get<UnfinishedMerge>(*unfinished_))
                                    : ApplySliceOf(&std::get<UnfinishedEvent>(*unfinished_), changes_max);
  if (!was_last.ok()) {
    if (was_last.status().code() == StatusCode::kCorruption || has_written_) GiveUpSlices();
    return was_last.status();
  }
  if (*was_last) EndSlices();
  return Status::Ok();
}

Result<bool> SlotReplica::ApplySliceOf(UnfinishedEvent* event, size_t changes_max) {
  EventReader rest = event->rest;
  Event slice;
  slice.changes.resize(std::min(changes_max, rest.changes_left()));
  for (causality::RowChange& change : slice.changes) rest.Next(&change);
  if (!rest.ok()) return Status::Corruption("an unfinished event does not decode");
  if (Status s = ApplyToRows(slice); !s.ok()) return s;
  causality::VoidUnseen(slice, clock_, &voided_);
  event->rest = rest;
  return rest.changes_left() == 0;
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
  if (!causality::DecodeEvent(unfinished.encoded->bytes, &event)) return Disbelieve();
  event.scopes.clear();
  causality::VoidUnseen(event, clock_, &voided_);
  has_written_ = true;
  NoteHalfApplied(event);
}

void SlotReplica::EndSlices() {
  const std::unique_ptr<Unfinished> ended = std::move(unfinished_);
  const auto* const merge = std::get_if<UnfinishedMerge>(ended.get());
  if (merge == nullptr) {
    store_->Delete(Table::kSlots, UnfinishedEventKey(id_));
  } else if (merge->next_slice < merge->slices) {
    DeleteMergeSlices();
  }
  PruneVoided();
}

}  // namespace orrery::replication
