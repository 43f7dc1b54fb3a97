#include "replication/keyspace/expiry_sweeper.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/replication/internal_request.h"
#include "orrery/storage/row_key.h"
#include "replication/coordinator/change_feed.h"
#include "replication/keyspace/removal_rule.h"

namespace orrery::replication {
namespace {

// A slot that is known not to be due costs almost nothing. Any other slot costs a read from the disk or its
// cache.
constexpr int kSlotsPassedPerTick = 2048;
constexpr int kSlotsLookedAtPerTick = 256;
constexpr int kDueSlotsPerTick = 2048;
constexpr uint64_t kOverdueHashIntervalMs = 1000;
// On a busy node, more purges at once would only time out and be repeated.
constexpr size_t kPurgesInFlightMax = 256;
constexpr size_t kSlicesInFlight = 2;
// Requests with an instant before the deadline may still be on their way. A purge would make them late.
constexpr uint64_t kPurgeDelayMs = 50;

// The reply is the result of types::PurgeExpired.
bool HasPurgedMany(const Response& response) {
  constexpr int64_t kManyRows = 100;
  const std::string_view reply = response.reply;
  return reply.starts_with(':') &&
         ParseInteger(reply.substr(1, reply.find('\r') - 1)).value_or(0) >= kManyRows;
}

}  // namespace

// The slots of the purges in flight wait for all of them, so these must be quickly done. But they must also
// outrun the writers. Those of earlier ticks no longer count, because they may be stuck.
void ExpirySweeper::Tick() {
  steps_max_ = StepsToOutrun(std::exchange(deadlines_written_, 0));
  if (!ORRERY_MUTATION("stuck-purges-keep-their-room")) {
    for (auto& [slot, steps] : purging_) steps_in_flight_ -= std::exchange(steps, 0);
  }
  due_slots_left_ = kDueSlotsPerTick;
  passes_left_ = kSlotsPassedPerTick;
  looks_left_ = kSlotsLookedAtPerTick;
  SweepOn();
}

// The same holds for each turn. Otherwise the first turn of a tick would run all its purges.
void ExpirySweeper::EndTurn() {
  const bool was_used_up = IsTurnUsedUp();
  const uint64_t written = schedule_.TakeWrittenInAll();
  deadlines_written_ += written;
  turn_steps_max_ = StepsToOutrun(written);
  turn_steps_ = 0;
  if (was_used_up) SweepOn();
}

size_t ExpirySweeper::StepsToOutrun(uint64_t deadlines) const {
  return kSlicesInFlight * context_.options.slices.slice + 2 * kStepsPerChange * deadlines;
}

bool ExpirySweeper::IsTurnUsedUp() const {
  return turn_steps_ > turn_steps_max_ && !ORRERY_MUTATION("purges-of-a-tick-begun-at-once");
}

bool ExpirySweeper::HasRoom() const {
  return active_ && !IsTurnUsedUp() && purging_.size() < kPurgesInFlightMax &&
         (steps_in_flight_ <= steps_max_ || ORRERY_MUTATION("purges-in-flight-not-weighed"));
}

void ExpirySweeper::SweepOn() {
  const uint64_t now_ms = context_.clock->WallMs();
  SweepDueSlots(now_ms);
  GoOnWithRound(now_ms);
}

void ExpirySweeper::GoOnWithRound(uint64_t now_ms) {
  for (; passes_left_ > 0 && looks_left_ > 0 && HasRoom(); --passes_left_) {
    const SlotId slot = std::exchange(next_, static_cast<SlotId>((next_ + 1) % kSlotCount));
    if (!schedule_.MayBeDue(slot, now_ms) || !HasRowsInService(slot)) continue;
    --looks_left_;
    Sweep(slot, now_ms - std::min(now_ms, kPurgeDelayMs));
  }
}

bool ExpirySweeper::HasRowsInService(SlotId slot) const {
  const SlotReplica* replica = context_.slots->Find(slot);
  return replica != nullptr && replica->row_count() > 0 && context_.options.Owns(slot) &&
         context_.InService(slot);
}

void ExpirySweeper::SweepDueSlots(uint64_t now_ms) {
  while (due_slots_left_ > 0 && HasRoom()) {
    const std::optional<SlotId> slot = schedule_.TakeDue(now_ms);
    if (!slot) return;
    if (!context_.feed->ReportsExpiry(*slot) || !HasRowsInService(*slot)) continue;
    --due_slots_left_;
    Sweep(*slot, now_ms);
  }
}

void ExpirySweeper::Sweep(SlotId slot, uint64_t now_ms) {
  if (IsReadyForPurge(slot, now_ms)) Purge(slot, StepsOfPurge(slot, now_ms), 0);
}

// If not, it notes the slot's next deadline, or tells clients which keys have expired.
bool ExpirySweeper::IsReadyForPurge(SlotId slot, uint64_t now_ms) {
  if (purging_.contains(slot) || CoordinatorInReach(context_, slot) != context_.self.node) return false;
  if (MayChangeCoordinator(context_, slot)) return false;
  const auto cursor = context_.store->Scan(storage::Table::kExpiry, storage::SlotPrefix(slot));
  if (!cursor->Valid() && cursor->status().ok()) schedule_.MarkKnown(slot);
  const auto first = cursor->Valid() ? storage::ParseExpiryKey(cursor->key()) : std::nullopt;
  if (!first) return false;
  if (first->deadline_ms >= now_ms) {
    schedule_.Add(slot, first->deadline_ms);
    schedule_.MarkKnown(slot);
    return false;
  }
  const bool may_remove = MayRemoveByExpiry(context_, slot);
  if (!may_remove) InvalidateExpired(slot);
  return may_remove;
}

size_t ExpirySweeper::StepsOfPurge(SlotId slot, uint64_t now_ms) const {
  const SliceSizes& sizes = context_.options.slices;
  size_t steps = 0;
  const auto cursor = context_.store->Scan(storage::Table::kExpiry, storage::SlotPrefix(slot));
  for (; cursor->Valid() && steps <= sizes.unsliced_max; cursor->Next()) {
    const auto entry = storage::ParseExpiryKey(cursor->key());
    if (!entry || entry->deadline_ms >= now_ms) break;
    steps += kStepsPerChange;
    const auto parts = storage::SplitRowKey(entry->row_key);
    if (parts && parts->tag == storage::RowTag::kHead)
      steps += context_.slots->At(slot).StepsToErase(parts->key_prefix, sizes);
  }
  return steps;
}

void ExpirySweeper::Purge(SlotId slot, size_t steps, uint64_t more_keys) {
  Request request;
  request.slot = slot;
  BeginInternalRequest(InternalRequest::kPurge, &request);
  if (more_keys > 0) request.args.Append(std::to_string(more_keys));
  ReadFromAll(context_, &request);
  schedule_.TakeWritten(slot);
  purging_.emplace(slot, steps);
  steps_in_flight_ += steps;
  turn_steps_ += steps;
  coordinator_.Submit(MakePending(std::move(request), [this, slot](const Response& response) {
    steps_in_flight_ -= purging_.extract(slot).mapped();
    if (response.outcome != Outcome::kReply || response.reply.starts_with('-'))
      return InvalidateExpired(slot);
    invalidated_ms_.erase(slot);
    overdue_hashes_.erase(slot);
    const uint64_t now_ms = context_.clock->WallMs();
    // One purge in each round would not keep up with a busy slot. Nor would purges of a fixed size, because
    // each waits in line behind the writers. The steps of these purges do not count, so that the round goes
    // on.
    const uint64_t written = ORRERY_MUTATION("purges-of-a-fixed-size") ? 0 : schedule_.TakeWritten(slot);
    if (active_ && HasPurgedMany(response) && HasRowsInService(slot) &&
        IsReadyForPurge(slot, now_ms - kPurgeDelayMs))
      Purge(slot, 0, 2 * written);
    schedule_.Add(slot, now_ms);  // to find the next deadline
    SweepOn();
  }));
}

// Clients must drop expired keys from their caches even if the purge has to wait.
void ExpirySweeper::InvalidateExpired(SlotId slot) {
  if (!context_.feed->IsWatched(slot)) return;
  const uint64_t now_ms = context_.clock->WallMs();
  if (const auto overdue = overdue_hashes_.find(slot); overdue != overdue_hashes_.end()) {
    for (const std::string& prefix : overdue->second) context_.feed->Invalidate(slot, prefix);
    schedule_.Add(slot, now_ms + kOverdueHashIntervalMs);
  }
  const InlineBytes from = storage::ExpiryKey(slot, std::exchange(invalidated_ms_[slot], now_ms), {});
  auto cursor = context_.store->Scan(storage::Table::kExpiry, storage::SlotPrefix(slot), from);
  for (; cursor->Valid(); cursor->Next()) {
    const auto entry = storage::ParseExpiryKey(cursor->key());
    if (!entry) return;
    if (entry->deadline_ms >= now_ms) return schedule_.Add(slot, entry->deadline_ms);
    context_.feed->Invalidate(slot, entry->row_key);
    const auto parts = storage::SplitRowKey(entry->row_key);
    // Other entries belong to elements with deadlines of their own, and have only the earliest deadline.
    if (!parts || parts->tag == storage::RowTag::kString || parts->tag == storage::RowTag::kHead) continue;
    overdue_hashes_[slot].emplace(entry->row_key);
    schedule_.Add(slot, now_ms + kOverdueHashIntervalMs);
  }
}

}  // namespace orrery::replication
