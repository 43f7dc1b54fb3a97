// Goes on with unfinished events and merges, and keeps events in line until their slots can take them.

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/slot_row_key.h"
#include "replication/catch_up/catch_up.h"

namespace orrery::replication {
namespace {

// If more events wait in a slot, the loop serves nothing else until they can be applied. That slows down
// their sender.
constexpr size_t kWaitingBytesMax = size_t{256} << 20;

// Two huge events and some small ones may wait, too.
size_t WaitingBytesOf(const causality::EncodedEvent& event) {
  return std::min(BacklogRing::CostOf(event.bytes.size()), kWaitingBytesMax / 3);
}

}  // namespace

bool CatchUp::NeedsStoringAhead(const causality::EncodedEvent& event) const {
  if (event.bytes.size() <= context_.options.slices.unsliced_max) return false;  // quick to store
  if (!context_.slots->NeedsSlices(event) || !context_.Takes(event.slot) ||
      ORRERY_MUTATION("large-events-stored-at-once"))
    return false;
  const SlotReplica& replica = context_.slots->At(event.slot);
  return !replica.is_aside() && replica.Classify(event.dot) == SlotReplica::Fit::kNext;
}

bool CatchUp::MustPutOff(const causality::EncodedEvent& event) const {
  const SliceSizes& sizes = context_.options.slices;
  if (!heavy_share_.is_used_up() || waiting_bytes_ > sizes.put_off_bytes_max) return false;
  if (causality::HasScopes(event.bytes) && heavy_share_.HasManyElements(event.slot)) return true;
  const size_t changes = causality::CountSteps(event, sizes.bulk_min);
  return heavy_share_.IsHeavy(EventWork{changes, event.bytes.size()}.steps()) ||
         (MayChangeALargeRow(event) && !ORRERY_MUTATION("removals-of-large-rows-never-put-off"));
}

// Must not wait for the disk.
bool CatchUp::MayChangeALargeRow(const causality::EncodedEvent& event) const {
  causality::Event head;
  causality::EventReader reader(event.bytes, &head);
  if (const auto scope = reader.NextScope()) return storage::KeyPrefixSize(scope->prefix) == 0;  // a flush
  causality::RowChange first;
  if (!reader.Next(&first)) return false;
  const storage::RowStore& store = *context_.store;
  const storage::SlotRowKey key(event.slot, first.row_key);
  if (store.MayHaveLargeRows(event.slot) || store.Lacks(storage::Table::kRows, key))
    return !first.removed.empty();
  const auto row = store.View(storage::Table::kRows, key.view());
  return row.ok() && *row && heavy_share_.IsHeavy(EventWork{.bytes = (*row)->size()}.steps());
}

bool CatchUp::IsAtLongWork(SlotId slot, const WaitingEvents& waiting) const {
  return IsStoringAhead(slot, waiting) || MustPutOff(*waiting.events.front().message.event);
}

bool CatchUp::IsReady(SlotId slot, const WaitingEvents& waiting) const {
  return !context_.IsOccupied(slot) && !loader_.IsRunning(waiting.events.front().rows);
}

bool CatchUp::IsStoringAhead(SlotId slot, const WaitingEvents& waiting) const {
  return IsReady(slot, waiting) && NeedsStoringAhead(*waiting.events.front().message.event);
}

// The end of a read or a rest wakes the loop by itself.
bool CatchUp::HasEventsToTake() const {
  return std::ranges::any_of(waiting_, [this](const auto& entry) {
    const auto& [slot, waiting] = entry;
    return IsReady(slot, waiting) && !(context_.rests.is_resting() && IsAtLongWork(slot, waiting));
  });
}

uint64_t CatchUp::TickLongWork() {
  uint64_t most = repair_.working().Tick();
  for (auto& [slot, waiting] : waiting_) {
    waiting.working_ticks = IsAtLongWork(slot, waiting) ? waiting.working_ticks + 1 : 0;
    most = std::max(most, waiting.working_ticks);
  }
  return most;
}

void CatchUp::CountWaiting(const causality::EncodedEvent& event, WaitingEvents* waiting) {
  const size_t bytes = WaitingBytesOf(event);
  waiting->bytes += bytes;
  waiting_bytes_ += bytes;
  ++waiting_events_;
}

void CatchUp::PutFirstInLine(SlotId slot, std::vector<EarlyEvent> events) {
  for (; !events.empty(); events.pop_back()) {
    ORRERY_MARK("event kept during a merge");
    WaitingEvents& waiting = waiting_[slot];
    CountWaiting(*events.back().message.event, &waiting);
    waiting.events.push_front({events.back().from, std::move(events.back().message)});
  }
}

void CatchUp::KeepInLine(WaitingEvent event) {
  if (event.rows == 0) ORRERY_MARK("event waited for an occupied slot");
  const SlotId slot = event.message.event->slot;
  WaitingEvents& waiting = waiting_[slot];
  CountWaiting(*event.message.event, &waiting);
  if (!context_.IsOccupied(slot)) ++waiting.arrived;
  waiting.events.push_back(std::move(event));
  while (waiting_.contains(slot) && waiting_.at(slot).bytes > kWaitingBytesMax) {
    if (Vacate(slot)) {
      TakeWaitingEvents(slot);
    } else {
      const auto dropped = waiting_.extract(slot);  // catching up brings them again
      waiting_bytes_ -= dropped.mapped().bytes;
      waiting_events_ -= dropped.mapped().events.size();
    }
  }
}

bool CatchUp::HasAnswersToTake() const {
  return std::ranges::any_of(waiting_answers_,
                             [this](const auto& entry) { return !context_.IsOccupied(entry.first); });
}

// These go before the waiting events, which may occupy the slot again.
void CatchUp::TakeWaitingAnswers() {
  for (auto next = waiting_answers_.begin(); next != waiting_answers_.end();) {
    const auto entry = next++;
    if (!context_.IsOccupied(entry->first)) waiting_answers_.extract(entry).mapped()();
  }
}

// Writers need not wait for the slowest home. So its share grows with its lag, until it keeps up with them.
// A short burst does not make it grow, because longer turns would delay the other clients.
void CatchUp::RenewHeavyShare() {
  constexpr size_t kSlicesPerTurn = 4, kGrowthMax = 16;
  constexpr size_t kEventsPerGrowth = 256, kBytesPerGrowth = size_t{16} << 20;
  const size_t lag = waiting_events_ / kEventsPerGrowth + waiting_bytes_ / kBytesPerGrowth;
  const bool is_behind = first_put_off_ && !ORRERY_MUTATION("share-of-a-late-home-never-grows");
  const size_t growth = is_behind ? std::min(1 + lag, kGrowthMax) : 1;
  heavy_share_.Renew(kSlicesPerTurn * growth, !waiting_.empty());
}

void CatchUp::TakeWaitingEvents() {
  TakeWaitingAnswers();
  loader_.Start();
  RenewHeavyShare();
  // Heavy events take turns. Otherwise the lowest slots would always get the share.
  const SlotId middle = std::exchange(first_put_off_, std::nullopt).value_or(0);
  TakeWaitingEventsIn(middle, kSlotCount);
  TakeWaitingEventsIn(0, middle);
  share_.EndTurn();
}

void CatchUp::TakeWaitingEventsIn(SlotId first, size_t end) {
  for (auto next = waiting_.lower_bound(first); next != waiting_.end() && next->first < end;) {
    const auto& [slot, waiting] = *next++;
    if (!first_put_off_ && MustPutOff(*waiting.events.front().message.event)) first_put_off_ = slot;
    if (!IsStoringAhead(slot, waiting) || context_.TryLongStep()) TakeWaitingEvents(slot);
  }
}

void CatchUp::TakeWaitingEvents(SlotId slot) {
  WaitingEvents& waiting = waiting_.at(slot);
  // A long line takes several turns, but it shrinks however fast events arrive.
  const SliceSizes& sizes = context_.options.slices;
  const size_t events_max =
      waiting_bytes_ > sizes.put_off_bytes_max ? SIZE_MAX : sizes.slice + 2 * waiting.arrived;
  for (size_t taken = 0; !waiting.events.empty(); waiting.events.pop_front(), ++taken) {
    if (context_.IsOccupied(slot)) return;
    const auto& [from, message, rows] = waiting.events.front();
    const bool should_wait = taken >= events_max || !loader_.IsDone(rows) ||
                             share_.PutsOff(slot, waiting_bytes_) || MustPutOff(*message.event);
    if (should_wait && waiting.bytes <= kWaitingBytesMax) return;
    if (NeedsStoringAhead(*message.event) && TakeRoomFor(from, message.event) &&
        !context_.slots->StoreAhead(message.event))
      return;
    const size_t bytes = WaitingBytesOf(*message.event);
    waiting.bytes -= bytes;
    waiting_bytes_ -= bytes;
    --waiting_events_;
    waiting.arrived = 0;
    TakeEvent(from, message);
    context_.slots->At(slot).DropStoredAhead(message.event);  // if it was not applied
    if (waiting.after_merge) CountAfterMerge(slot, &waiting);
  }
  waiting_.erase(slot);
}

void CatchUp::TellClock(SlotId slot, std::optional<NodeId> source) {
  source ? sender_.SendClock(*source, slot) : AskHomes(slot);
}

void CatchUp::TellClockAfterLine(SlotId slot, std::optional<NodeId> source) {
  const auto waiting = waiting_.find(slot);
  if (waiting == waiting_.end() || ORRERY_MUTATION("clock-sent-before-the-kept-events"))
    return TellClock(slot, source);
  waiting->second.after_merge = {source};
}

// For the first event in line, which has been taken. Under steady writes the line may never end. So the clock
// waits only while the line shrinks.
void CatchUp::CountAfterMerge(SlotId slot, WaitingEvents* waiting) {
  AfterMerge& merge = *waiting->after_merge;
  if (merge.events == 0) merge.events = waiting->events.size();  // it grows until the last slice
  if (++merge.taken < merge.events) return;
  const size_t left = waiting->events.size() - 1;
  if (left > 0 && left < merge.events) {
    merge = {merge.source, left};
    return;
  }
  TellClock(slot, merge.source);
  waiting->after_merge.reset();
}

// Only one of each kind, so that a turn is short however many slots are unfinished.
void CatchUp::ApplyNextSlice() {
  if (!context_.walked.empty() && context_.TryLongStep())
    WalkOn(context_.walked.Next(), context_.options.slices.OfASlice());
  if (!repair_.working().empty() && context_.TryLongStep()) {
    if (const SlotId slot = repair_.working().Next(); repair_.WorkOn(slot)) OnRepaired(slot);
  }
  if (context_.slots->unfinished() > 0 && !has_slice_failed_ && context_.TryLongStep()) {
    const SlotId slot = context_.slots->NextUnfinished();
    AfterSlice(slot, context_.slots->ApplySlice(slot));
  }
  source_.BeforeCommit();
}

// Ends the slot's long work at once, for rare changes that cannot wait. Returns false if the disk fails.
bool CatchUp::Vacate(SlotId slot) {
  listener_.FinishCommand(slot);
  while (context_.walked.Contains(slot)) WalkOn(slot, RowBudget());
  if (!context_.slots->IsUnfinished(slot)) return true;
  ORRERY_MARK("event finished at once");
  AfterSlice(slot, context_.slots->FinishSlices(slot));
  return !context_.slots->IsUnfinished(slot);
}

void CatchUp::AfterSlice(SlotId slot, const Status& status) {
  if (!status.ok()) OnHalfDone(slot, status);
  if (!context_.slots->IsUnfinished(slot)) {
    EndMerge(slot);
    return listener_.OnSlotAdvanced(slot);
  }
  has_slice_failed_ = has_slice_failed_ || !status.ok();
}

}  // namespace orrery::replication
