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
    entry = std::make_unique<SlotReplica>(slot, store_, observer_, &byte_totals_);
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
  auto replica = std::make_unique<SlotReplica>(slot, store_, observer_, &byte_totals_);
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
  TouchFor(event.slot, event.dot, by);
  const Status status = At(event.slot).Apply(event, encoded);
  if (status.ok()) {
    if (encoded != nullptr) budget_.Added(event.slot, BacklogBytesOf(*encoded));
  } else {
    At(event.slot).NoteHalfApplied(event);
  }
  return status;
}

Status SlotTable::Apply(const causality::EventPtr& encoded, NodeId by) {
  if (NeedsSlices(*encoded)) return BeginSlices(encoded, by);
  const auto replacement = causality::ReplacementIn(encoded->bytes);
  if (replacement && At(encoded->slot).TryReplace(*replacement, encoded)) {
    TouchFor(encoded->slot, encoded->dot, by);
    budget_.Added(encoded->slot, BacklogBytesOf(*encoded));
    return Status::Ok();
  }
  if (encoded->bytes.size() <= kEventBytesKept) return DecodeAndApply(encoded, by, &event_);
  causality::Event event;
  return DecodeAndApply(encoded, by, &event);
}

Status SlotTable::DecodeAndApply(const causality::EventPtr& encoded, NodeId by, causality::Event* memory) {
  if (!causality::DecodeEvent(encoded->bytes, memory)) return Status::Invalid("malformed event");
  return Apply(*memory, encoded, by);
}

bool SlotTable::NeedsSlices(const causality::EncodedEvent& event) const {
  const size_t bytes = event.bytes.size();
  // No event has more steps than bytes, so most need no counting.
  return slice_sizes_.NeedsSlices(bytes, bytes) &&
         slice_sizes_.NeedsSlices(causality::CountSteps(event, slice_sizes_.unsliced_max + 1), bytes);
}

Status SlotTable::BeginSlices(const causality::EventPtr& encoded, NodeId by) {
  ORRERY_MARK("event applied in slices");
  const SlotId slot = encoded->slot;
  TouchFor(slot, encoded->dot, by);
  const auto announce = [&](std::string_view key_prefix) {
    slice_listener_->OnKeyWillChange(slot, key_prefix);
  };
  if (Status s = At(slot).BeginSlices(encoded, slice_sizes_, announce); !s.ok()) return s;
  budget_.Added(slot, BacklogBytesOf(*encoded));
  unfinished_.Insert(slot);
  return Status::Ok();
}

// The clock stays as it is, so this counts as no remote change.
Status SlotTable::ApplySlice(SlotId slot) {
  touched_.Insert(slot);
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
  const size_t bytes = At(slot).backlog().Bytes();
  At(slot).SetAside();
  budget_.Forget(slot, bytes);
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
  const size_t bytes = At(slot).backlog().Bytes();
  At(slot).Reset();
  unfinished_.Erase(slot);
  if (bytes > 0) budget_.Forget(slot, bytes);
}

Status SlotTable::Replay(SlotId slot, const std::vector<causality::EventPtr>& events) {
  SlotReplica& replica = At(slot);
  for (const auto& encoded : events) {
    const SlotReplica::Fit fit = replica.Classify(encoded->dot);
    if (fit == SlotReplica::Fit::kGap) continue;
    if (fit == SlotReplica::Fit::kNext) {
      if (Status s = Apply(encoded); !s.ok() && s.code() != StatusCode::kInvalid) return s;
      if (Status s = FinishSlices(slot); !s.ok()) return s;
      continue;
    }
    causality::Event event;
    if (!causality::DecodeEvent(encoded->bytes, &event)) continue;
    replica.backlog().Append(encoded);
    budget_.Added(slot, BacklogBytesOf(*encoded));
  }
  return Status::Ok();
}

Status SlotTable::ApplyOwn(const causality::Event& event, const std::vector<storage::RowUpdate>& rows,
                           const causality::EventPtr& encoded) {
  if (!event.scopes.empty()) return Apply(event, encoded);
  Touch(event.slot);
  const Status status = At(event.slot).ApplyOwn(event, rows, encoded);
  if (status.ok()) {
    if (encoded != nullptr) budget_.Added(event.slot, BacklogBytesOf(*encoded));
  } else {
    At(event.slot).NoteHalfApplied(event);
  }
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

void SlotTable::TrimBacklogs(const causality::Actor& self, const std::function<void(SlotId)>& count_copies) {
  const auto drop = [&](SlotId slot) -> size_t {
    SlotReplica* replica = Find(slot);
    if (replica == nullptr || replica->backlog().empty()) return 1;
    const causality::Dot& oldest = replica->backlog().Oldest()->dot;
    const auto must_stay = [&] {
      return BelongsTo(oldest.actor, self) && oldest.counter > replica->committed().Get(oldest.actor);
    };
    if (must_stay()) {
      count_copies(slot);
      if (must_stay()) return 0;
    }
    return replica->backlog().DropOldest();
  };
  budget_.Trim(drop, [this](SlotId slot, size_t step) { PrefetchOldest(slot, step); });
}

void SlotTable::PrefetchOldest(SlotId slot, size_t step) const {
  if (step == 0) return PrefetchFind(slot);
  const SlotReplica* replica = Find(slot);
  if (replica == nullptr) return;
  if (step == 1) return replica->PrefetchBacklog();
  if (step == 2) return replica->backlog().PrefetchFront();
  replica->backlog().PrefetchOldest();
}

}  // namespace orrery::replication
