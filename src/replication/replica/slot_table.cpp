#include "replication/replica/slot_table.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

namespace {

// Larger events are decoded into memory that is freed afterwards.
constexpr size_t kEventBytesKept = 4096;

}  // namespace

SlotReplica& SlotTable::At(SlotId slot) {
  auto& entry = slots_[slot];
  if (!entry) {
    entry = std::make_unique<SlotReplica>(slot, store_, observer_, &byte_totals_, &ring_);
    entry->CountBytes(counts_bytes_.value_or(false));
    known_.insert(slot);
    store_->NoteEmptySlot(slot);
  }
  return *entry;
}

SlotTable::StoredStates::StoredStates(const storage::RowStore& store) {
  const auto cursor = store.Scan(storage::Table::kSlots, {});
  for (; cursor->Valid() && end_ < kSlotCount; cursor->Next()) {
    const std::string_view key = cursor->key();
    const SlotId slot = storage::LeadingSlot(key);
    if (key.size() == storage::kSlotPrefixBytes && slot < kSlotCount) {
      states_.emplace_hint(states_.end(), slot, cursor->value());
    }
    if (slot < kSlotCount && key.size() > storage::kSlotPrefixBytes) with_slices_.insert(slot);
    end_ = std::min<uint32_t>(slot + 1U, kSlotCount);
  }
  if (cursor->status().ok()) end_ = kSlotCount;
  for (auto counts = store.Scan(storage::Table::kCounts, {}); counts->Valid(); counts->Next()) {
    if (const SlotId slot = storage::LeadingSlot(counts->key()); !states_.contains(slot))
      missed_.insert(slot);
  }
}

const std::string* SlotTable::StoredStates::Find(SlotId slot) const {
  const auto found = states_.find(slot);
  return found == states_.end() ? nullptr : &found->second;
}

Status SlotTable::LoadOne(SlotId slot, const StoredStates& states, const SlotLoss* loss,
                          std::vector<std::pair<SlotId, Status>>* corrupt) {
  const std::string* state = states.IsKnown(slot) ? states.Find(slot) : nullptr;
  if (state == nullptr && states.IsKnown(slot) && loss == nullptr) return Status::Ok();
  auto replica = std::make_unique<SlotReplica>(slot, store_, observer_, &byte_totals_, &ring_);
  Status status = state != nullptr ? replica->LoadFrom(*state) : replica->Load();
  if (!status.ok() && status.code() != StatusCode::kCorruption) return status;
  if (loss != nullptr) {
    if (Status lost = replica->NoteLoss(*loss); !lost.ok()) status = std::move(lost);
  }
  if (!status.ok()) corrupt->emplace_back(slot, status);
  if (status.ok() && replica->clock().empty()) return Status::Ok();
  if (replica->is_unfinished()) unfinished_.Insert(slot);
  slots_[slot] = std::move(replica);
  known_.insert(slot);
  return Status::Ok();
}

// A node may lack an event that it passes on: it may have kept it as a hint before it became a home. Only the
// node that made an event certainly has it.
void SlotTable::TouchFor(SlotId slot, const causality::Dot& dot, NodeId by) {
  Touch(slot, dot.actor.node == by ? by : NodeId());
}

Status SlotTable::Apply(const causality::Event& event, const causality::EventPtr& encoded, NodeId by) {
  const SlotReplica& replica = At(event.slot);
  if ((!event.scopes.empty() && replica.RemovesManyRows(event, slice_sizes_) &&
       !ORRERY_MUTATION("long-removals-in-one-step")) ||
      (replica.ChangesLargeRows(event, slice_sizes_) && !ORRERY_MUTATION("large-rows-changed-in-one-step")))
    return BeginSlices(encoded != nullptr ? encoded : causality::MakeEventPtr(event), by);
  TouchFor(event.slot, event.dot, by);
  Status status = At(event.slot).Apply(event, encoded);
  if (!status.ok()) At(event.slot).NoteHalfApplied(event);
  return status;
}

Status SlotTable::Apply(const causality::EventPtr& encoded, NodeId by) {
  const auto replacement = causality::ReplacementIn(encoded->bytes);
  if (replacement && At(encoded->slot).TryReplace(*replacement, encoded)) {
    TouchFor(encoded->slot, encoded->dot, by);
    return Status::Ok();
  }
  if (NeedsSlices(*encoded)) return BeginSlices(encoded, by);
  if (encoded->bytes.size() <= kEventBytesKept) return DecodeAndApply(encoded, by, &event_);
  causality::Event event;
  return DecodeAndApply(encoded, by, &event);
}

Status SlotTable::DecodeAndApply(const causality::EventPtr& encoded, NodeId by, causality::Event* memory) {
  if (!causality::DecodeEvent(encoded->bytes, memory)) return Status::Invalid("malformed event");
  return Apply(*memory, encoded, by);
}

bool SlotTable::NeedsSlices(const causality::EncodedEvent& event) const {
  return slice_sizes_.NeedsSlices(causality::CountSteps(event, slice_sizes_.unsliced_max + 1),
                                  event.bytes.size());
}

Status SlotTable::BeginSlices(const causality::EventPtr& encoded, NodeId by) {
  ORRERY_MARK("event applied in slices");
  const SlotId slot = encoded->slot;
  TouchFor(slot, encoded->dot, by);
  const auto announce = [&](std::string_view key_prefix) {
    slice_listener_->OnKeyWillChange(slot, key_prefix);
  };
  if (Status s = At(slot).BeginSlices(encoded, slice_sizes_, announce); !s.ok()) return s;
  unfinished_.Insert(slot);
  return Status::Ok();
}

// The clock stays as it is, so this counts as no remote change.
Status SlotTable::ApplySlice(SlotId slot) {
  touched_.Insert(slot);
  wrote_a_slice_ = true;
  Status status = At(slot).ApplySlice(slice_sizes_);
  if (!At(slot).is_unfinished()) unfinished_.Erase(slot);
  return status;
}

Status SlotTable::FinishSlices(SlotId slot) {
  Status status;
  while (status.ok() && IsUnfinished(slot)) status = ApplySlice(slot);
  return status;
}

Status SlotTable::Merge(SlotId slot, const SlotImage& theirs, const std::vector<KeyedUpdate>& last,
                        uint64_t slices) {
  Touch(slot);
  Status status = At(slot).Merge(theirs, last, slices);
  if (At(slot).is_unfinished()) unfinished_.Insert(slot);
  return status;
}

void SlotTable::SetAside(SlotId slot) {
  Touch(slot);
  if (unfinished_.Erase(slot)) At(slot).GiveUpSlices();
  At(slot).SetAside();
}

Status SlotTable::Rebuild(SlotId slot) {
  Touch(slot);
  if (unfinished_.Erase(slot)) At(slot).GiveUpSlices();
  return At(slot).Rebuild();
}

void SlotTable::PruneIncarnations(SlotId slot, const OldIncarnations& incarnations) {
  Touch(slot);
  for (const auto& span : incarnations.spans) At(slot).PruneIncarnations(span.node, span.to);
}

void SlotTable::Drop(SlotId slot) {
  Touch(slot);
  At(slot).Reset();
  unfinished_.Erase(slot);
}

bool SlotTable::HasUnfinishedMerge() const {
  return unfinished_.HasAny([this](SlotId slot) { return Find(slot)->has_unfinished_merge(); });
}

Status SlotTable::Replay(SlotId slot, const std::vector<causality::EventPtr>& events) {
  SlotReplica& replica = At(slot);
  for (const auto& encoded : events) {
    const SlotReplica::Fit fit = replica.Classify(encoded->dot);
    if (fit == SlotReplica::Fit::kDuplicate) replica.backlog().Append(encoded);
    if (fit != SlotReplica::Fit::kNext) continue;
    if (Status s = FinishSlices(slot); !s.ok()) return s;
    if (Status s = Apply(encoded); !s.ok()) return s;
  }
  return Status::Ok();
}

Status SlotTable::ApplyOwn(const causality::Event& event, const std::vector<storage::RowUpdate>& rows,
                           const causality::EventPtr& encoded) {
  const auto is_dropped = [](const storage::RowUpdate& row) { return row.before.dropped_bytes > 0; };
  const bool lacks_rows =
      std::ranges::any_of(rows, is_dropped) && !ORRERY_MUTATION("dropped-rows-count-as-absent");
  if (lacks_rows) ORRERY_MARK("old rows of an own event read again");
  const bool has_large_rows =
      rows.size() > 1 && storage::PayloadBytesOf(rows) > slice_sizes_.unsliced_bytes_max;
  if (!event.scopes.empty() || lacks_rows || has_large_rows) return Apply(event, encoded);
  Touch(event.slot);
  Status status = At(event.slot).ApplyOwn(event, rows, encoded);
  if (!status.ok()) At(event.slot).NoteHalfApplied(event);
  return status;
}

void SlotTable::CountBytes(bool counts) {
  if (std::exchange(counts_bytes_, counts) == counts) return;
  for (const SlotId slot : known_) {
    if (At(slot).CountBytes(counts)) touched_.Insert(slot);
  }
}

void SlotTable::CountOn(uint64_t budget_bytes) {
  while (budget_bytes > 0 && !byte_totals_.uncounted.empty()) {
    const SlotId slot = *byte_totals_.uncounted.begin();
    if (At(slot).CountOn(&budget_bytes)) touched_.Insert(slot);
  }
}

void SlotTable::SaveTouched(std::vector<SlotId>* touched) {
  if (storage::DeferredEntries* deferred = observer_->deferred()) deferred->Write();
  touched_.TakeInto(touched);
  // Storing a state misses the processor's cache. In a pass of their own, these misses overlap.
  constexpr size_t kAhead = 4;
  states_.clear();
  state_ends_.clear();
  for (size_t i = 0; i < touched->size(); ++i) {
    if (i + kAhead < touched->size()) PrefetchBytes(Find((*touched)[i + kAhead]), SlotReplica::kHotBytes);
    SlotReplica& replica = At((*touched)[i]);
    if (!replica.TakeDirty()) continue;
    store_->PrefetchSlotState(replica.id());
    replica.AppendState(&states_.append(kOwnEntryStart));
    state_ends_.emplace_back((*touched)[i], states_.size());
  }
  size_t begin = 0;
  for (const auto& [slot, end] : state_ends_) {
    store_->PutSlotState(slot, std::string_view(states_).substr(begin, end - begin));
    begin = end;
  }
}

size_t SlotTable::backlog_bytes() const {
  size_t bytes = ring_.bytes();
  for (const SlotId slot : keeping_.slots()) bytes += Find(slot)->backlog().kept_bytes();
  return bytes;
}

void SlotTable::TrimBacklogs(const causality::Actor& self, const std::function<void(SlotId)>& count_copies) {
  is_backlog_overfull_ = false;
  if (backlog_bytes() <= backlog_bytes_max_) return;
  for (const SlotId slot : std::vector(keeping_.slots())) {
    count_copies(slot);
    At(slot).backlog().DropKept(At(slot).committed());
    if (At(slot).backlog().kept_bytes() == 0) keeping_.Erase(slot);
  }
  // Dropping many events at once costs less, so this leaves a little room.
  const size_t bytes_left = backlog_bytes_max_ - backlog_bytes_max_ / 1024;
  for (size_t kept = backlog_bytes() - ring_.bytes(); !ring_.empty() && kept + ring_.bytes() > bytes_left;
       ring_.DropOldest()) {
    PrefetchNextToDrop(self.node);
    const BacklogRing::Record& oldest = ring_[ring_.begin()];
    const auto must_stay = [&] {
      return BelongsTo(oldest.dot.actor, self) && !At(oldest.slot).committed().Covers(oldest.dot);
    };
    if (must_stay()) count_copies(oldest.slot);
    if (!must_stay()) continue;
    Backlog& backlog = At(oldest.slot).backlog();
    kept -= backlog.kept_bytes();
    backlog.KeepOldestOfRing();
    kept += backlog.kept_bytes();
    keeping_.Insert(oldest.slot);
  }
  is_backlog_overfull_ = ring_.empty() && backlog_bytes() > backlog_bytes_max_;
}

// This memory has long left the cache. Only our own events need their slots.
void SlotTable::PrefetchNextToDrop(NodeId self) const {
  constexpr uint64_t kAhead = 16;
  if (ring_.begin() + 2 * kAhead >= ring_.end()) return;
  PrefetchBytes(&ring_[ring_.begin() + 2 * kAhead], sizeof(BacklogRing::Record));
  if (const BacklogRing::Record& next = ring_[ring_.begin() + kAhead]; next.dot.actor.node == self)
    PrefetchBytes(&slots_[next.slot]->committed(), 2 * kCacheLineBytes);
}

}  // namespace orrery::replication
