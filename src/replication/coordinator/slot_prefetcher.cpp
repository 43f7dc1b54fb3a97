#include "replication/coordinator/slot_prefetcher.h"

#include <algorithm>

namespace orrery::replication {
namespace {

// How many elements each stage runs ahead of the walk.
constexpr size_t kPointersAhead = 9;
constexpr size_t kStateAhead = 6;
constexpr size_t kQueuesAhead = 3;

// The first argument is usually the key.
bool HaveSameKey(const Request& a, const Request& b) {
  return a.slot == b.slot && a.args.size() > 1 && b.args.size() > 1 && a.args[1] == b.args[1];
}

}  // namespace

void SlotPrefetcher::State(SlotId id) const {
  PrefetchBytes(slots_[id].get(), CoordinatedSlot::kHotBytes);
  PrefetchBytes(context_.slots->Find(id), SlotReplica::kHotBytes);
}

void SlotPrefetcher::Queues(SlotId id) const {
  if (const CoordinatedSlot* slot = slots_[id].get()) slot->quorum.Prefetch();
}

// The key was prefetched when the command arrived, but that may be several turns ago.
void SlotPrefetcher::QueuedKey(SlotId id) const {
  const CoordinatedSlot* slot = slots_[id].get();
  if (slot != nullptr && !slot->queue.empty()) context_.store->PrefetchAgain(slot->queue.front().row_hint);
}

void SlotPrefetcher::QueuedRow(SlotId id) const {
  const CoordinatedSlot* slot = slots_[id].get();
  if (slot != nullptr && !slot->queue.empty()) context_.store->PrefetchRow(slot->queue.front().row_hint);
}

// A prefetch waits for its walk through the page tables. These walks overlap only if little code lies between
// them, so the key is hashed first.
void SlotPrefetcher::StateAndKey(const std::vector<PendingPtr>& arrived, size_t at) const {
  PendingRequest& pending = *arrived[at];
  if (at > 0 && HaveSameKey(pending.request, arrived[at - 1]->request)) return;
  pending.row_hint = context_.executor->Prefetch(pending.request, *context_.store);
  State(pending.request.slot);
}

void SlotPrefetcher::QueuesAndRow(PendingRequest* pending) const {
  if (pending->row_hint != 0) context_.store->PrefetchRow(pending->row_hint);
  Queues(pending->request.slot);
  const SlotReplica* const replica = context_.slots->Find(pending->request.slot);
  if (replica != nullptr && replica->collection_rows() > 0)
    pending->element_hint = context_.executor->PrefetchElement(pending->request, *context_.store);
}

void SlotPrefetcher::FirstOf(const std::vector<PendingPtr>& arrived) const {
  const size_t count = arrived.size();
  for (size_t i = 0; i < std::min(count, kPointersAhead); ++i) Pointers(arrived[i]->request.slot);
  for (size_t i = 0; i < std::min(count, kStateAhead); ++i) StateAndKey(arrived, i);
  for (size_t i = 0; i < std::min(count, kQueuesAhead); ++i) QueuesAndRow(arrived[i].get());
}

void SlotPrefetcher::AheadOf(const std::vector<PendingPtr>& arrived, size_t at) const {
  if (at + kStateAhead < arrived.size()) StateAndKey(arrived, at + kStateAhead);
  if (at + kPointersAhead < arrived.size()) Pointers(arrived[at + kPointersAhead]->request.slot);
  if (at + kQueuesAhead < arrived.size()) QueuesAndRow(arrived[at + kQueuesAhead].get());
  if (at + 1 < arrived.size() && arrived[at + 1]->element_hint != 0)
    context_.store->PrefetchRow(arrived[at + 1]->element_hint);
}

// The commit has pushed the slots out of the nearest caches.
void SlotPrefetcher::AheadOfRelease(const std::vector<SlotId>& due, size_t at) const {
  if (at + kQueuesAhead >= due.size()) return;
  State(due[at + kQueuesAhead]);
  context_.placements.PrefetchOwners(due[at + kQueuesAhead]);
}

void SlotPrefetcher::AheadOf(const SlotSet& slots, size_t at) const {
  if (at + kPointersAhead < slots.size()) Pointers(slots[at + kPointersAhead]);
  if (at + kStateAhead < slots.size()) State(slots[at + kStateAhead]);
  if (at + kQueuesAhead < slots.size()) {
    Queues(slots[at + kQueuesAhead]);
    QueuedKey(slots[at + kQueuesAhead]);
  }
  if (at + 1 < slots.size()) QueuedRow(slots[at + 1]);
}

void SlotPrefetcher::AheadOf(const std::vector<TurnProbes::Asked>& asked, size_t at) const {
  if (at + kPointersAhead < asked.size()) Pointers(asked[at + kPointersAhead].slot);
  if (at + kStateAhead < asked.size()) State(asked[at + kStateAhead].slot);
  if (at + kQueuesAhead < asked.size()) QueuedKey(asked[at + kQueuesAhead].slot);
  if (at + 1 < asked.size()) QueuedRow(asked[at + 1].slot);
}

}  // namespace orrery::replication
