#include "replication/coordinator/slot_prefetcher.h"

#include <algorithm>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/short_bytes.h"

namespace orrery::replication {
namespace {

// How many elements each stage runs ahead of the walk.
constexpr size_t kPointersAhead = 9;
constexpr size_t kStateAhead = 6;
constexpr size_t kQueuesAhead = 3;

// The first argument is usually the key.
bool HaveSameNameAndKey(const Request& a, const Request& b) {
  return a.slot == b.slot && a.args.size() > 1 && b.args.size() > 1 && EqualBytes(a.args[1], b.args[1]) &&
         a.args[0] == b.args[0];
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
  if (slot != nullptr && !slot->queue.empty()) context_.store->PrefetchKey(slot->queue.front().row_hint);
}

void SlotPrefetcher::QueuedRow(SlotId id) const {
  const CoordinatedSlot* slot = slots_[id].get();
  if (slot != nullptr && !slot->queue.empty()) context_.store->PrefetchRow(slot->queue.front().row_hint);
}

// A prefetch waits for its walk through the page tables. These walks overlap only if little code lies between
// them.
void SlotPrefetcher::Group(std::span<const Need> needs) const {
  const storage::RowStore& store = *context_.store;
  for (const auto& [slot, rows] : needs) {
    PrefetchBytes(slots_[slot].get(), 1);
    PrefetchBytes(context_.slots->Find(slot), 1);
    for (size_t i = 0; i < rows.size() && rows[i] != 0; ++i) store.PrefetchKey(rows[i]);
  }
  for (const auto& [slot, rows] : needs) {
    for (size_t i = 0; i < rows.size() && rows[i] != 0; ++i) store.PrefetchRow(rows[i]);
  }
}

void SlotPrefetcher::GroupAt(const std::vector<PendingPtr>& arrived, size_t first) const {
  absl::InlinedVector<Need, kGroupSize> needs;
  for (size_t i = first; i < std::min(first + kGroupSize, arrived.size()); ++i) {
    const Request& request = arrived[i]->request;
    const bool follows_key_alone = i > first && needs.back().rows[1] == 0;
    if (follows_key_alone && HaveSameNameAndKey(request, arrived[i - 1]->request)) continue;
    Pointers(request.slot);
    needs.push_back({request.slot, context_.executor->GuessRows(request, *context_.store)});
    arrived[i]->row_hint = needs.back().rows[0];
  }
  Group(needs);
}

void SlotPrefetcher::FirstOf(const std::vector<PendingPtr>& arrived) const {
  GroupAt(arrived, 0);
  for (size_t i = 0; i < std::min(arrived.size(), kQueuesAhead); ++i) State(arrived[i]->request.slot);
}

void SlotPrefetcher::AheadOf(const std::vector<PendingPtr>& arrived, size_t at) const {
  if (const size_t next = at + kQueuesAhead; next < arrived.size()) {
    if (next % kGroupSize == 0) GroupAt(arrived, next);
    State(arrived[next]->request.slot);
  }
  if (at + 1 < arrived.size()) Queues(arrived[at + 1]->request.slot);
}

void SlotPrefetcher::AheadOfGrant(const std::vector<SlotId>& asked, size_t at) const {
  if (at + kPointersAhead < asked.size()) Pointers(asked[at + kPointersAhead]);
  if (at + kQueuesAhead < asked.size()) State(asked[at + kQueuesAhead]);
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
