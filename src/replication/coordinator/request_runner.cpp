#include "replication/coordinator/request_runner.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/replication/internal_request.h"
#include "orrery/storage/row_key.h"
#include "replication/context/heavy_share.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/receipts.h"
#include "replication/coordinator/request_rows.h"
#include "replication/coordinator/watched_keys.h"
#include "replication/protocol/record_format.h"

namespace orrery::replication {
namespace {

// A short command may read or write a large value. Once a slot has shown one, we expect this many of its
// commands to take long.
constexpr uint16_t kLargeCommands = 100;

constexpr size_t kUsualRowBytes = 64;
// Larger requests are freed at once, not when their replies leave.
constexpr size_t kKeptRequestBytes = 4096;

void NoteCommandSize(size_t bytes, RunState* state) {
  if (bytes >= WorkMeter::kLongStepBytes) {
    state->large_commands = kLargeCommands;
  } else if (state->large_commands > 0) {
    --state->large_commands;
  }
}

// If such a request were refused, it would only come again in the same size.
bool MakesRoom(const Request& request) {
  return IsInternalRequest(InternalRequest::kPurge, request) ||
         IsInternalRequest(InternalRequest::kEvict, request);
}

// On the disk, a few elements may lie among millions of deleted ones. A count may ask for a million draws
// from them. And a few hundred strings may have many megabytes.
bool MayTakeLongWithFewRows(const ShardContext& context, const SlotReplica& replica, const Request& request) {
  if (replica.collection_rows() > 0) {
    const bool may_have_count = request.args.size() > 2;
    if (context.store->MayLack(request.slot) || (may_have_count && !context.executor->IsFast(request)))
      return true;
  }
  constexpr size_t kManyWords = 64;  // any of them may be a key
  if (request.args.size() < 2) return false;
  if (request.args.size() > kManyWords) return !ORRERY_MUTATION("many-strings-in-one-step");
  if (request.args.size() > 2 && context.executor->MayComputeLong(request))
    return !ORRERY_MUTATION("lcs-in-one-step");
  const bool walks_keys = IsInternalRequest(InternalRequest::kScan, request) ||
                          IsInternalRequest(InternalRequest::kExport, request);
  return walks_keys && !ORRERY_MUTATION("strings-walked-in-one-step");
}

}  // namespace

bool RequestRunner::CanRun(const CoordinatedSlot& slot) const {
  const SlotReplica& replica = context_.slots->At(slot.id);
  if (replica.is_unfinished() && !ORRERY_MUTATION("commands-run-on-unfinished-rows")) return false;
  if (context_.IsPaused(slot.id)) return false;
  return !catch_up_.Merging(slot.id) &&
         replica.clock().Get(slot.run.ActorOf(context_.self)) >= slot.run.last_counter;
}

void RequestRunner::BeginNewBirths(CoordinatedSlot* slot) {
  slot->run.birth_floor = context_.slots->At(slot->id).clock().Get(slot->run.ActorOf(context_.self));
}

void RequestRunner::OnParticipantsChanged(CoordinatedSlot* slot) {
  const SlotReplica& replica = context_.slots->At(slot->id);
  // We do not know what earlier coordinators have purged.
  expiries_.AddAll(slot->id, std::min(causality::PhysicalMs(replica.newest()), context_.clock->WallMs()));
  const auto homes = context_.Homes(slot->id);
  slot->run.may_have_rival =
      slot->participants.homes_in_reach + 1 != homes.size() || homes.front() != context_.self.node;
  slot->run.is_only_copy =
      !slot->run.may_have_rival && slot->participants.others.empty() && slot->run.retired_actors == 0;
}

// ---- time ----

// An instant may be ahead of our clock. It must not make other requests late.
void RequestRunner::OnExpired(SlotId slot, std::string_view row_key, uint64_t deadline_ms) {
  if (ORRERY_MUTATION("expiries-forgotten")) return;
  expiries_.Add(slot, storage::OrderOfRow(row_key), std::min(deadline_ms, turn_.wall_ms));
}

// Changes the request's instant to the time at which it can run here. Returns false if it must not run.
bool RequestRunner::SettleInstant(Request* request) const {
  Instant& instant = request->instant;
  const uint64_t distance_ms = runtime::Distance(instant.ms, turn_.wall_ms);
  if (distance_ms > context_.options.max_clock_ahead_ms || ORRERY_MUTATION("instants-ignored")) {
    instant = {};
    return true;
  }
  const uint64_t earliest_ms = expiries_.EarliestTime(*request, turn_.wall_ms);
  if (instant.is_strict && earliest_ms > instant.ms) return false;
  instant.ms = earliest_ms;
  return true;
}

// ---- executing ----

storage::Transaction::Context RequestRunner::NextContext(const CoordinatedSlot& slot, bool expects_changes) {
  SlotReplica& replica = context_.slots->At(slot.id);
  context_.hybrid->ObserveStored(replica.newest());
  auto next = NextEventIn(context_, replica, slot.id, slot.run.ActorOf(context_.self), turn_.wall_ms);
  next.birth_floor = ORRERY_MUTATION("birth-continued-after-a-partition") ? 0 : slot.run.birth_floor;
  next.folding = this;
  next.expiry_witness = this;
  next.write_witness = context_.watched_keys;
  next.wanted_key_events = context_.feed->WantedKeyEvents();
  next.may_have_rival = slot.run.may_have_rival;
  next.is_only_copy = slot.run.is_only_copy;
  next.expects_changes = expects_changes;
  next.breaks = &long_commands_;
  return next;
}

// Called only if a row has increments to fold.
storage::FoldRule::Foldable RequestRunner::FoldableIn(SlotId id) const {
  const SlotReplica* replica = context_.slots->Find(id);
  const CoordinatedSlot* slot = slots_[id].get();
  if (replica == nullptr || slot == nullptr || !context_.IsHome(id)) return {};
  // Only our first actor matches the floor, and folds pruned incarnations. A later one must not: a part in
  // doubt may have folded the same increments.
  const causality::Actor self = slot->run.ActorOf(context_.self);
  Foldable foldable{replica->clock().Get(self), replica->clock().FloorOf(self.node) == self.incarnation};
  for (const NodeId home : context_.Homes(id)) {
    if (home == self.node) continue;
    foldable.births_everywhere = std::min(foldable.births_everywhere, slot->quorum.KnownOf(home, self));
    foldable.pruned_incarnations =
        foldable.pruned_incarnations && slot->quorum.FloorKnownOf(home, self.node) >= self.incarnation;
  }
  return foldable;
}

bool RequestRunner::Execute(CoordinatedSlot* slot, PendingPtr pending, ExecutionPtr* result) {
  Execution* const execution = result->get();
  Request& request = pending->request;
  if (request.instant.ms != 0 && !SettleInstant(&request)) {
    ORRERY_MARK("request too late for its instant");
    completions_.Finish(std::move(pending), LateReply(turn_.wall_ms));
    return false;
  }
  if (catch_up_.TakeLargeValueFlag(slot->id)) slot->run.large_commands = kLargeCommands;
  execution->step_bytes = slot->run.large_commands > 0 ? WorkMeter::kLongStepBytes : 0;
  execution->step_bytes += RequestBytes(request);
  // One more call of a long script, or one more piece, does not touch what the earlier ones have changed.
  if (request.step && request.step->kind != Step::Kind::kRun && request.step->kind != Step::Kind::kAddPiece)
    execution->step_bytes += holds_.BytesOf(slot->id);
  if (context_.executor->ReadsWholeKeys(request))
    execution->step_bytes += context_.slots->At(slot->id).collection_rows() * kUsualRowBytes;
  execution->slot = slot;
  execution->is_part = execution->brings_late_part = execution->is_malformed = false;
  execution->pending = std::move(pending);
  storage::Transaction::Context next = NextContext(*slot, request.traits.writes || request.step);
  if (request.instant.ms != 0) next.now_ms = request.instant.ms;
  const size_t rows_before = long_commands_.rows_counted();
  const size_t bytes_before = long_commands_.bytes_counted();
  if (!MayTakeLong(*slot, request)) {
    storage::Transaction transaction(*context_.store, next);
    context_.work.RunStep(execution->step_bytes, [&] { RunBody(execution, &transaction); });
  } else if (!long_commands_.Start(result, next)) {
    return false;
  }
  execution->rows_read = long_commands_.rows_counted() - rows_before;
  execution->bytes_read = long_commands_.bytes_counted() - bytes_before;
  return Conclude(execution);
}

ExecutionPtr RequestRunner::Resume(SlotId slot, LongCommands::Until until) {
  ExecutionPtr ended = long_commands_.Resume(slot, until);
  return ended != nullptr && Conclude(ended.get()) ? std::move(ended) : nullptr;
}

// Apart from scripts, a command can meet much data only in its slot, in its request or in its hold. A few
// attached rows may be a huge string of zeros.
bool RequestRunner::MayTakeLong(const CoordinatedSlot& slot, const Request& request) const {
  constexpr size_t kRowBytesMin = 4;
  const SlotReplica& replica = context_.slots->At(slot.id);
  const size_t bytes = RequestBytes(request) + (request.step ? holds_.BytesOf(slot.id) : 0);
  const bool has_much_data = replica.has_large_values() || replica.row_count() + bytes / kRowBytesMin >=
                                                               context_.options.rows_between_breaks;
  const bool is_batch = request.args.size() > 1 && IsInternalRequest(InternalRequest::kBatch, request);
  if (!has_much_data && !is_batch && !MayTakeLongWithFewRows(context_, replica, request) &&
      (!BringsChunkedValue(request) || ORRERY_MUTATION("attached-zeros-take-no-breaks")))
    return false;
  if (!slot.participants.we_are_home) return false;
  // A replayed command must not be applied late, and a part must be applied whatever happens to its hold.
  if (IsInternalRequest(InternalRequest::kReplay, request)) return false;
  return !request.step || request.step->kind != Step::Kind::kApply;
}

bool RequestRunner::MayReadManyRows(const CoordinatedSlot& slot, const Request& request) const {
  const SlotReplica& replica = context_.slots->At(slot.id);
  return (replica.row_count() >= context_.options.rows_between_breaks || replica.has_chunked_values()) &&
         !context_.executor->IsFast(request) && !ORRERY_MUTATION("large-keys-read-in-place");
}

void RequestRunner::RunBody(Execution* execution, storage::Transaction* transaction) {
  EventPacker packer = MakePacker();
  execution->pending->request.step ? ExecuteStep(execution, std::move(*transaction), &packer)
                                   : ExecuteCommand(execution, transaction, &packer);
  PackIfLarge(execution, &packer);
}

void RequestRunner::ExecuteCommand(Execution* execution, storage::Transaction* transaction,
                                   EventPacker* packer) {
  PendingRequest& pending = *execution->pending;
  execution->is_malformed = !transaction->Attach(pending.request.attachments);
  if (!execution->is_malformed)
    context_.executor->Execute(pending.request, transaction, &pending.response.reply);
  execution->TakeChanges(transaction, packer);
  RefuseWithoutRoom(execution, *packer);
}

void RequestRunner::RefuseWithoutRoom(Execution* execution, const EventPacker& packer) const {
  if (!execution->has_event) return;
  const SlotId slot = execution->event.slot;
  if (context_.room.ForCommand(slot) >= context_.options.event_bytes_max) return;
  if (execution->pending != nullptr && MakesRoom(execution->pending->request)) return;
  if (context_.room.TryTakeForCommand(slot, packer.content_bytes() + ContentBytesOf(execution->event)))
    return;
  execution->status = Status::Refused(NoRoomFor(context_.room.ForCommand(slot)).reply);
  execution->has_event = false;
}

void RequestRunner::PackIfLarge(Execution* execution, EventPacker* packer) {
  if (!execution->has_event || !packer->IsLarge(execution->event)) return;
  Result<causality::EventPtr> packed = packer->Pack(&execution->event, &execution->rows);
  execution->status = packed.status();
  if (!packed.ok()) return;
  execution->packed = *std::move(packed);
  execution->step_bytes += execution->packed->bytes.size();
  StoreAhead(execution->packed);
}

void RequestRunner::StoreAhead(const causality::EventPtr& packed) {
  context_.room.TakeForEvent(packed->slot, packed->bytes.size());
  while (long_commands_.can_pause() && !context_.slots->StoreAhead(packed)) long_commands_.Take();
}

bool RequestRunner::Conclude(Execution* execution) {
  PendingRequest& pending = *execution->pending;
  Request& request = pending.request;
  CoordinatedSlot& slot = *execution->slot;
  if (execution->is_malformed) {
    completions_.Finish(std::move(execution->pending),
                        {Outcome::kClusterDown, "malformed rows of another slot"});
    return false;
  }
  if (execution->brings_late_part && !AdoptPart(slot, PayloadOf(request)))
    pending.response.reply = EncodeStepReply({StepReply::Verdict::kLost});
  execution->bytes = request.args.bytes() + pending.response.reply.size();
  context_.work.Add(execution->bytes);
  pending.sequence = slot.quorum.last_seen();
  if (execution->has_event && request.write_quorum != 0)
    pending.write_quorum = static_cast<uint8_t>(context_.W(slot.id, request.write_quorum));
  const size_t request_bytes = RequestBytes(request);
  execution->shown_steps = EventWork{request.args.size(), request_bytes}.steps();
  if (request_bytes > kKeptRequestBytes) {
    const Arguments all = std::exchange(request.args, {});
    if (!request.step || request.step->takes_hold()) request.args.Append(all[0]);  // for the shares of a turn
    request.attachments.Clear();
  }
  return true;
}

std::string RequestRunner::DryRun(const CoordinatedSlot& slot, const Request& request) {
  storage::Transaction transaction(*context_.store, NextContext(slot, /*expects_changes=*/false));
  std::string reply;
  context_.executor->Execute(request, &transaction, &reply);
  // The next real command on these rows starts the repair.
  if (!transaction.status().ok()) reply.clear();
  return reply;
}

// ---- steps of transactions ----

void RequestRunner::ExecuteStep(Execution* execution, storage::Transaction&& fresh, EventPacker* packer) {
  const Request& request = execution->pending->request;
  SlotHolds::Effect effect = holds_.Run(request, std::move(fresh), packer);
  // The step that applies a part cannot pause.
  if (effect.prepared != nullptr && !ORRERY_MUTATION("parts-stored-in-one-step")) StoreAhead(effect.prepared);
  execution->brings_late_part = effect.brings_late_part;
  // These replies let recovery deliver a record's parts, or remove the record. If we had the only copy and
  // then lost it, half a transaction would remain.
  execution->pending->needs_proof =
      (request.step->kind == Step::Kind::kReadRecords && !ORRERY_MUTATION("presumed-records-delivered")) ||
      (effect.brings_late_part && !ORRERY_MUTATION("presumed-parts-confirmed"));
  execution->pending->response.reply =
      EncodeStepReply(std::move(effect.reply), [this](size_t bytes) { long_commands_.AfterRow(bytes); });
  execution->status = std::move(effect.status);
  execution->key_events = std::move(effect.key_events);
  execution->has_event = effect.event && execution->status.ok();
  if (!execution->has_event) return;
  execution->is_part = request.step->kind == Step::Kind::kApply;
  execution->event = std::move(*effect.event);
  execution->rows = std::move(effect.rows);
  execution->packed = std::move(effect.packed);
}

// Applies and replicates a part whose hold is gone. Returns whether its commit record may go. Until the part
// is in enough zones, the record stays as its copy there, and recovery brings the part again.
bool RequestRunner::AdoptPart(const CoordinatedSlot& slot, std::string_view bytes) {
  const causality::Dot dot = IdOfPart(bytes).second;
  const auto has_it = [&] { return context_.slots->At(slot.id).clock().Covers(dot); };
  const bool is_spread =
      slot.quorum.IsInWriteZones(*context_.view, dot) || ORRERY_MUTATION("late-parts-confirmed-in-one-zone");
  if (has_it() && is_spread) return true;
  const causality::EventPtr part = causality::EventPtrFromBytes(bytes);
  if (part == nullptr || part->slot != slot.id) return false;
  if (!has_it()) {
    catch_up_.OnEvent(context_.self.node, EventMessage{0, part});
    if (!has_it()) return false;
    ORRERY_MARK("part applied after its hold was gone");
  }
  replicator_.Send(slot, part);
  return is_spread;
}

void RequestRunner::OnHoldLapsed(CoordinatedSlot* slot, bool in_doubt) const {
  RunState& run = slot->run;
  // Another coordinator may have brought our part.
  const uint64_t applied = context_.slots->At(slot->id).clock().Get(run.ActorOf(context_.self));
  run.last_counter = std::max(run.last_counter, applied);
  if (!in_doubt || ORRERY_MUTATION("actor-kept-after-a-hold-in-doubt")) return;
  ORRERY_MARK("slot goes on under a new actor");
  ++context_.stats.holds_abandoned;
  ++run.retired_actors;
  run.is_only_copy = false;  // the part may remove what later commands add
  run.last_counter = 0;
  run.birth_floor = 0;
}

// ---- applying ----

bool RequestRunner::Complete(Execution* execution) {
  CoordinatedSlot* const slot = execution->slot;
  PendingRequest& reply = *execution->pending;
  if (!execution->status.ok()) {
    Fail(execution, execution->status);
    return false;
  }
  size_t bytes = execution->bytes;
  if (execution->has_event) {
    const AppliedEvent applied = ApplyEvent(*execution, reply.request.tracker);
    if (!applied.status.ok()) {
      if (execution->is_part) OnHoldLapsed(slot, /*in_doubt=*/true);
      Fail(execution, applied.status);
      return false;
    }
    reply.event = execution->event.dot;
    SendReceipt(context_, *slot, reply);
    // A request's own W applies only to its event. Earlier events still need the slot's W.
    if (reply.write_quorum == 0) reply.sequence = applied.sequence;
    // A short command may have made a large event.
    if (reply.request.timeout_ms == 0) reply.deadline_us += ShardContext::TransportUs(applied.bytes);
    bytes += applied.bytes;
  }
  if (!execution->key_events.empty())
    context_.feed->AddKeyEvents(slot->id, std::exchange(execution->key_events, {}));
  NoteCommandSize(bytes, &slot->run);
  const bool entry_is_home = slot->participants.IsEntryAHome(reply.request);
  commits_.AddReply(slot, std::move(execution->pending), entry_is_home);
  return execution->has_event;
}

AppliedEvent RequestRunner::ApplyEvent(const Execution& execution, const messaging::Tracker& writer) {
  CoordinatedSlot* const slot = execution.slot;
  const causality::Event& event = execution.event;
  // A lone node needs no backlog: a node that joins later copies the whole slot.
  const bool alone = context_.view->members.size() == 1 && slot->participants.others.empty() &&
                     !context_.options.lone_backlog;
  causality::EventPtr encoded = execution.packed;
  AppliedEvent applied;
  context_.feed->SetWriter(&writer);
  context_.work.RunStep(execution.step_bytes, [&] {
    if (!alone && encoded == nullptr) encoded = causality::MakeEventPtr(event);
    const size_t bytes = encoded != nullptr ? encoded->bytes.size() : ContentBytesOf(event);
    applied.status = CheckSizes(context_.options, bytes, execution.rows);
    if (!applied.status.ok()) return;
    context_.room.TakeForEvent(slot->id, bytes);
    applied.status = execution.packed != nullptr ? context_.slots->Apply(encoded)
                                                 : context_.slots->ApplyOwn(event, execution.rows, encoded);
  });
  context_.feed->SetWriter(nullptr);
  if (!applied.status.ok()) return applied;
  ++context_.stats.events_made;
  applied.sequence = commits_.Track(slot, event.dot);
  if (event.dot.actor == slot->run.ActorOf(context_.self)) slot->run.last_counter = event.dot.counter;
  if (encoded == nullptr) return applied;
  // The backlog needs the commit point even if no reply waits for it.
  if (slot->run.is_only_copy) commits_.MarkDue(slot->id);
  applied.bytes = encoded->bytes.size();
  context_.work.Add(applied.bytes);
  catch_up_.OnOwnEvent(*encoded);
  if (!alone) replicator_.Send(*slot, encoded);
  return applied;
}

void RequestRunner::Fail(Execution* execution, const Status& status) {
  PendingPtr pending = std::move(execution->pending);
  execution->key_events.clear();
  if (status.code() == StatusCode::kRefused && status.message() == storage::kOverfull) {
    const auto too_large = pending->request.step ? TransactionTooLarge : CommandTooLarge;
    completions_.Finish(std::move(pending), too_large(context_.options.event_bytes_max));
  } else if (status.code() == StatusCode::kRefused) {
    completions_.Finish(std::move(pending), {Outcome::kReply, status.message()});
  } else if (execution->has_event) {
    catch_up_.OnHalfDone(execution->slot->id, status);
    completions_.Finish(std::move(pending), {Outcome::kUnknown, kSlotDamaged});
  } else {
    catch_up_.OnCorruption(execution->slot->id, status);
    completions_.Finish(std::move(pending), {Outcome::kClusterDown, kSlotDamaged});
  }
}

}  // namespace orrery::replication
