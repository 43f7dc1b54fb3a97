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
// Requests with an instant before the deadline may still be on their way. A purge would make them late.
constexpr uint64_t kPurgeDelayMs = 50;

// The reply is the number of rows.
bool HasPurgedMany(const Response& response) {
  constexpr int64_t kManyRows = 100;
  const std::string_view reply = response.reply;
  return reply.starts_with(':') &&
         ParseInteger(reply.substr(1, reply.find('\r') - 1)).value_or(0) >= kManyRows;
}

}  // namespace

void ExpirySweeper::Tick() {
  if (!active_) return;
  const uint64_t now_ms = context_.clock->WallMs();
  due_slots_left_ = kDueSlotsPerTick;
  SweepDueSlots(now_ms);
  for (int passed = 0, looked_at = 0; passed < kSlotsPassedPerTick && looked_at < kSlotsLookedAtPerTick;
       ++passed) {
    if (purging_.size() >= kPurgesInFlightMax) return;
    const SlotId slot = std::exchange(next_, static_cast<SlotId>((next_ + 1) % kSlotCount));
    if (!schedule_.MayBeDue(slot, now_ms) || !HasRowsInService(slot)) continue;
    ++looked_at;
    Sweep(slot, now_ms - std::min(now_ms, kPurgeDelayMs));
  }
}

bool ExpirySweeper::HasRowsInService(SlotId slot) const {
  const SlotReplica* replica = context_.slots->Find(slot);
  return replica != nullptr && replica->row_count() > 0 && context_.Owns(slot) && context_.InService(slot);
}

void ExpirySweeper::SweepDueSlots(uint64_t now_ms) {
  while (active_ && due_slots_left_ > 0 && purging_.size() < kPurgesInFlightMax) {
    const std::optional<SlotId> slot = schedule_.TakeDue(now_ms);
    if (!slot) return;
    if (!context_.feed->ReportsExpiry(*slot) || !HasRowsInService(*slot)) continue;
    --due_slots_left_;
    Sweep(*slot, now_ms);
  }
}

void ExpirySweeper::Sweep(SlotId slot, uint64_t now_ms, uint64_t more_rows) {
  if (purging_.contains(slot) || CoordinatorInReach(context_, slot) != context_.self.node) return;
  if (MayChangeCoordinator(context_, slot)) return;
  const auto cursor = context_.store->Scan(storage::Table::kExpiry, storage::SlotPrefix(slot));
  if (!cursor->Valid() && cursor->status().ok()) return schedule_.MarkKnown(slot);
  const auto first = cursor->Valid() ? storage::ParseExpiryKey(cursor->key()) : std::nullopt;
  if (!first) return;
  if (first->deadline_ms >= now_ms) {
    schedule_.Add(slot, first->deadline_ms);
    return schedule_.MarkKnown(slot);
  }
  MayRemoveByExpiry(context_, slot) ? Purge(slot, more_rows) : InvalidateExpired(slot);
}

void ExpirySweeper::Purge(SlotId slot, uint64_t more_rows) {
  Request request;
  request.slot = slot;
  BeginInternalRequest(InternalRequest::kPurge, &request);
  if (more_rows > 0) request.args.Append(std::to_string(more_rows));
  ReadFromAll(context_, &request);
  schedule_.TakeWritten(slot);
  purging_.insert(slot);
  coordinator_.Submit(MakePending(std::move(request), [this, slot](const Response& response) {
    purging_.erase(slot);
    if (response.outcome != Outcome::kReply || response.reply.starts_with('-'))
      return InvalidateExpired(slot);
    invalidated_ms_.erase(slot);
    overdue_hashes_.erase(slot);
    const uint64_t now_ms = context_.clock->WallMs();
    // One purge in each round would not keep up with a busy slot. Nor would purges of a fixed size, because
    // each waits in line behind the writers.
    const uint64_t written = ORRERY_MUTATION("purges-of-a-fixed-size") ? 0 : schedule_.TakeWritten(slot);
    if (active_ && HasPurgedMany(response) && HasRowsInService(slot))
      Sweep(slot, now_ms - kPurgeDelayMs, 2 * written);
    schedule_.Add(slot, now_ms);  // to find the next deadline
    SweepDueSlots(now_ms);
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
  const std::string from = storage::ExpiryKey(slot, std::exchange(invalidated_ms_[slot], now_ms), {});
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
