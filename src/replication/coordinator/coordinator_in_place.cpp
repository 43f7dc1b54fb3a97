// Transactions that a lone node runs without holds.

#include <span>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/coordinator.h"
#include "replication/coordinator/request_admission.h"
#include "replication/coordinator/request_rows.h"

namespace orrery::replication {
namespace {

constexpr size_t kReusedEventsMax = 64;
// Reading a value takes much less time than replying with it or writing it.
constexpr size_t kReadBytesPerRoomByte = 8;

}  // namespace

// All that would make a step wait, or take long, sends the transaction the ordinary way.
bool Coordinator::MayRunInPlace(CoordinatedSlot* slot, const PendingRequest& pending) {
  const SlotId id = slot->id;
  const bool is_alone = slot->participants.we_are_home && slot->participants.others.empty();
  const bool is_free = slot->queue.empty() && !blocked_.MayHaveNewEntries(id) &&
                       (!holds().IsHeld(id) || ORRERY_MUTATION("holds-ignored-in-place"));
  const bool is_short = slot->run.large_commands == 0 && !runner_.MayReadManyRows(*slot, pending.request);
  return is_alone && is_free && is_short && pending.request.place.empty() && context_.W(id) == 1 &&
         !FindRefusal(context_, hints_, *slot, pending.request) && CanRun(slot, pending);
}

bool Coordinator::RunInPlace(const std::vector<PendingPtr>& requests, uint64_t instant_ms, int64_t* room) {
  BeginTurn();
  prefetcher_.FirstOf(requests);
  for (size_t i = 0; i < requests.size(); ++i) {
    prefetcher_.AheadOf(requests, i);
    PendingRequest& pending = *requests[i];
    CoordinatedSlot& slot = At(pending.request.slot);
    pending.load_ticket = loader_.Ask(pending.request);
    if (*room <= 0 || !MayRunInPlace(&slot, pending)) return false;
    storage::Transaction* changes = in_place_.Find(slot.id);
    if (changes == nullptr)
      changes =
          in_place_.Emplace(slot.id, *context_.store, runner_.NextContext(slot, /*expects_changes=*/true));
    pending.request.reply_share = static_cast<uint32_t>(*room);
    std::string& reply = pending.response.reply;
    const size_t bytes_before = runner_.long_commands().bytes_counted();
    if (!RunNextCommand(context_, pending.request, instant_ms, changes, &reply)) return false;
    const size_t bytes_read = runner_.long_commands().bytes_counted() - bytes_before;
    *room -= static_cast<int64_t>(reply.size() + bytes_read / kReadBytesPerRoomByte);
    if (!changes->status().ok()) return false;
    if (LimitOfTooLargeReply(reply) && !ORRERY_MUTATION("cut-reply-taken-in-place")) return false;
  }
  return true;
}

std::vector<SlotId> Coordinator::SlotsChangedInPlace() const {
  std::vector<SlotId> changed = in_place_.slots();
  std::erase_if(changed, [this](SlotId id) { return !in_place_.Find(id)->changed(); });
  return changed;
}

void Coordinator::UndoInPlace() {
  for (const SlotId id : SlotsChangedInPlace()) in_place_.Find(id)->Discard();
}

bool Coordinator::PrepareInPlace() {
  const std::vector<SlotId> slots = in_place_.slots();
  if (in_place_events_.size() < slots.size()) in_place_events_.resize(slots.size());
  const SliceSizes& sizes = context_.options.slices;
  size_t erased_rows = 0;
  for (size_t i = 0; i < slots.size(); ++i) {
    Execution& execution = in_place_events_[i];
    execution.slot = slots_[slots[i]].get();
    execution.step_bytes = 0;
    execution.key_events.clear();
    execution.TakeChanges(in_place_.Find(slots[i]));
    EventPacker packer = runner_.MakePacker();
    runner_.RefuseWithoutRoom(&execution, packer);
    if (execution.has_event &&
        !CheckSizes(context_.options, ContentBytesOf(execution.event), execution.rows).ok())
      return false;
    runner_.PackIfLarge(&execution, &packer);
    if (!execution.status.ok()) return false;
    if (execution.has_event) erased_rows += context_.slots->At(slots[i]).StepsToErase(execution.event, sizes);
  }
  return erased_rows < sizes.bulk_min || (erased_rows <= sizes.unsliced_max && !heavy_.is_share_used_up());
}

void Coordinator::CommitInPlace(PendingPtr reply) {
  ORRERY_MARK("transaction committed in place");
  for (Execution& execution : std::span(in_place_events_).first(in_place_.size())) {
    ApplyInPlace(&execution, reply.get());
    if (ORRERY_MUTATION("one-slot-committed-in-place")) break;
  }
  reply->begun_us = turn_.monotonic_us;
  completions_.Open();
  commits_.AddEarlyReply(std::move(reply));
}

void Coordinator::ApplyInPlace(Execution* execution, PendingRequest* reply) {
  const SlotId id = execution->slot->id;
  if (execution->has_event) {
    reply->request.slot = id;
    reply->event = execution->event.dot;
    heavy_.OnEvent(*execution, nullptr);
    const Status status = runner_.ApplyEvent(*execution, reply->request.tracker).status;
    if (!status.ok()) {
      catch_up_.OnHalfDone(id, status);
      reply->response = {Outcome::kUnknown, kSlotDamaged};
      return;
    }
    if (!execution->slot->quorum.all_settled()) commits_.MarkDue(id);
    TouchBlocked(*execution);
    if (blocked_.IsTouched(id)) to_visit_.Insert(id);
  }
  if (!execution->key_events.empty())
    context_.feed->AddKeyEvents(id, std::exchange(execution->key_events, {}));
}

void Coordinator::EndInPlace() {
  const std::vector<SlotId> slots = in_place_.slots();
  for (const SlotId id : slots) in_place_.Erase(id);
  in_place_events_.resize(std::min(in_place_events_.size(), kReusedEventsMax));
  for (Execution& execution :
       std::span(in_place_events_).first(std::min(slots.size(), in_place_events_.size())))
    execution.FreeIfLarge();
}

}  // namespace orrery::replication
