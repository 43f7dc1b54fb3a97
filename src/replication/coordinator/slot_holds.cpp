#include "replication/coordinator/slot_holds.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"
#include "replication/context/tick.h"
#include "replication/coordinator/request_rows.h"
#include "replication/protocol/record_format.h"

namespace orrery::replication {
namespace {

SlotHolds::Effect OnlyVerdict(StepReply::Verdict verdict) {
  return {.reply = {verdict}};
}

SlotHolds::Effect EffectOf(storage::Transaction* transaction, std::string body = {},
                           storage::ChangeSink* sink = nullptr) {
  SlotHolds::Effect effect{.reply = {.body = std::move(body)}};
  if (transaction->changed()) transaction->TakeEvent(&effect.event.emplace(), &effect.rows, sink);
  effect.status = transaction->status();
  effect.key_events = std::move(transaction->key_events());
  return effect;
}

// The body is empty after the last piece.
SlotHolds::Effect ReadPiece(std::string_view payload, storage::Transaction* transaction) {
  Decoder in(payload);
  const causality::Dot record = causality::DecodeDot(&in);
  if (transaction->Get(storage::kCommitRecordsRow).Find({record}) == nullptr)
    return {.reply = {StepReply::Verdict::kLost}, .status = transaction->status()};
  const causality::Row& piece = transaction->Get(RowOfPiece(record, in.GetVarint()));
  return EffectOf(transaction, piece.empty() ? std::string() : piece.cells.front().payload);
}

SlotHolds::Effect ForgetRecord(std::string_view payload, storage::Transaction* transaction) {
  Decoder in(payload);
  const causality::Dot record = causality::DecodeDot(&in);
  const causality::Cell* const value = transaction->Get(storage::kCommitRecordsRow).Find({record});
  if (value != nullptr && BytesInPieces(value->payload) && !ORRERY_MUTATION("pieces-outlive-their-record"))
    transaction->RemoveScope(PiecesPrefix(record));
  transaction->Remove(storage::kCommitRecordsRow, {record});
  return EffectOf(transaction);
}

}  // namespace

// ---- whose turn it is ----

bool SlotHolds::MustWait(const Request& request) const {
  if (!IsHeld(request.slot)) return false;
  if (!request.step) return request.traits.writes || !ORRERY_MUTATION("reads-pass-holds");
  const Hold& hold = *holds_.Find(request.slot);
  const Step& step = *request.step;
  if (step.attempt == hold.attempt) return false;
  switch (step.kind) {
    case Step::Kind::kRun:
    case Step::Kind::kLastRun:
      // Wait-die (Rosenkrantz et al., 1978): only the older one waits, so waits form no cycle. Anyone
      // may wait for a holder that needs no further slot.
      return step.attempt.transaction <= hold.attempt.transaction || hold.has_all_slots ||
             (hold.part && ORRERY_MUTATION("younger-transactions-wait-for-early-parts")) ||
             ORRERY_MUTATION("younger-transactions-wait");
    case Step::Kind::kRelease:  // must follow its attempt's steps, which may be waiting
    case Step::Kind::kAwait:
    case Step::Kind::kForget:
      return true;
    default:
      return false;
  }
}

bool SlotHolds::MayOvertake(const Request& request) const {
  if (!IsHeld(request.slot) || !request.step) return false;
  const Hold& hold = *holds_.Find(request.slot);
  if (request.step->kind == Step::Kind::kApply) return IsPartOf(hold, request);
  if (request.step->attempt != hold.attempt) return request.step->takes_hold() && !MustWait(request);
  return request.step->sequence == hold.steps;
}

bool SlotHolds::IsPartOf(const Hold& hold, const Request& request) {
  return hold.part && IdOfPart(PayloadOf(request)).second == hold.part->dot;
}

// False if another coordinator, a merge or a repair has changed the slot under the hold.
bool SlotHolds::IsCurrent(SlotId slot, const Hold& hold) const {
  return context_.slots->At(slot).clock() == hold.clock;
}

std::string_view SlotHolds::ErrorForWaiters(SlotId slot) const {
  const Hold* const hold = holds_.Find(slot);
  return hold == nullptr ? std::string_view() : hold->waiter_error;
}

size_t SlotHolds::BytesOf(SlotId slot) const {
  const Hold* const hold = holds_.Find(slot);
  return hold == nullptr ? 0 : hold->bytes;
}

// ---- steps ----

void SlotHolds::OnArrived(const Request& request) {
  if (request.step->kind != Step::Kind::kRelease || !IsHeldBy(request.slot, request.step->attempt)) return;
  holds_.Find(request.slot)->is_given_up = !ORRERY_MUTATION("steps-run-after-their-release");
}

SlotHolds::Effect SlotHolds::Run(const Request& request, storage::Transaction&& fresh, EventPacker* packer) {
  const Step& step = *request.step;
  if (step.kind == Step::Kind::kReadRecords) {
    return EffectOf(&fresh, causality::EncodeRow(fresh.Get(storage::kCommitRecordsRow)));
  }
  if (step.kind == Step::Kind::kReadPiece) return ReadPiece(PayloadOf(request), &fresh);
  if (step.kind == Step::Kind::kForget) return ForgetRecord(PayloadOf(request), &fresh);
  Hold* hold = holds_.Find(request.slot);
  if (hold == nullptr && step.takes_hold()) {
    const uint64_t token = context_.random->Next64() | 1;
    const causality::SlotClock& clock = context_.slots->At(request.slot).clock();
    hold = holds_.Emplace(request.slot, std::move(fresh), step.attempt, token, clock,
                          context_.clock->MonotonicUs());
  }
  if (step.kind == Step::Kind::kApply) return Apply(request, hold);
  if (hold != nullptr && hold->attempt == step.attempt) return RunAsHolder(request, hold, packer);
  if (!step.takes_hold()) return OnlyVerdict(StepReply::Verdict::kLost);
  ORRERY_MARK("transaction yields to an older one");
  return OnlyVerdict(StepReply::Verdict::kYield);
}

SlotHolds::Effect SlotHolds::RunAsHolder(const Request& request, Hold* hold, EventPacker* packer) {
  const Step& step = *request.step;
  hold->via = request.entry;
  // A step that comes again after a broken link may belong to an attempt that has long ended.
  const bool is_repeated = step.kind != Step::Kind::kRenew && step.sequence < hold->steps;
  if (!is_repeated || ORRERY_MUTATION("repeated-steps-renew-the-lease")) hold->lease_ms = step.lease_ms;
  if (step.kind == Step::Kind::kRelease) {
    const auto verdict =
        IsCurrent(request.slot, *hold) ? StepReply::Verdict::kDone : StepReply::Verdict::kLost;
    Effect effect{.reply = {verdict, hold->token}};
    // Even a command that changes nothing may have an event, such as `keymiss`.
    const bool is_dropped = PayloadOf(request) == kDroppedAttempt;
    if (!is_dropped && !hold->part && !hold->changes.changed())
      effect.key_events = std::move(hold->changes.key_events());
    hold->changes.Discard();  // unlike the destructor, this takes breaks
    GiveUp(request.slot);
    return effect;
  }
  if (step.kind == Step::Kind::kRenew) {
    hold->waiter_error = PayloadOf(request);
    return {};
  }
  const bool is_next = step.sequence == hold->steps && (step.token == 0 || step.token == hold->token);
  if (!is_next || hold->is_given_up || (hold->part && step.kind != Step::Kind::kPrepare) ||
      hold->bytes > context_.options.request_bytes_max)
    return OnlyVerdict(StepReply::Verdict::kLost);
  if (!IsCurrent(request.slot, *hold) && !ORRERY_MUTATION("holds-survive-foreign-events")) {
    ORRERY_MARK("slot changed under a hold");
    return OnlyVerdict(StepReply::Verdict::kLost);
  }
  if (step.kind == Step::Kind::kPrepare) {
    hold->has_all_slots = true;
    Effect effect{.reply = {.token = hold->token}};
    Prepare(hold, packer, &effect);
    return effect;
  }
  if (step.kind == Step::Kind::kAddPiece) return AddPiece(request, hold);
  return step.kind == Step::Kind::kCommit ? Commit(request, hold, packer) : RunCommand(request, hold, packer);
}

SlotHolds::Effect SlotHolds::RunCommand(const Request& request, Hold* hold, EventPacker* packer) {
  ++hold->steps;
  Effect effect{.reply = {.token = hold->token, .changed_bytes = hold->bytes}};
  if (PayloadOf(request).empty()) {
    effect.reply.body = EncodeHoldStamp(HoldStamp::Of(hold->changes.context()));
    return effect;
  }
  effect.status = hold->changes.status();
  if (!effect.status.ok()) return effect;  // an earlier step has failed, and this one was under way
  hold->changes.SetSeed(SeedOfCommand(request, hold->changes.command_index()));
  if (!RunNextCommand(context_, request, request.instant.ms, &hold->changes, &effect.reply.body)) {
    effect.reply.verdict = StepReply::Verdict::kLost;
    return effect;
  }
  hold->bytes = effect.reply.changed_bytes = hold->changes.ChangedBytes();
  hold->lease_ms += ShardContext::TransportUs(hold->bytes + effect.reply.body.size()) / 1000;
  effect.status = hold->changes.status();
  if (!hold->changes.changed()) return effect;
  effect.reply.verdict = StepReply::Verdict::kChanged;
  // A slot with large changes stays unprepared, so that it can become the anchor.
  if (request.step->kind == Step::Kind::kLastRun && hold->bytes < kLargePartBytes && effect.status.ok())
    Prepare(hold, packer, &effect);
  return effect;
}

// Checks everything that could make the part fail later: after the commit, it must be applied.
void SlotHolds::Prepare(Hold* hold, EventPacker* packer, Effect* effect) const {
  if (!hold->part) {
    hold->changes.TakeEvent(&hold->part.emplace(), &hold->part_rows, packer);
    hold->erased_rows =
        context_.slots->At(hold->part->slot).StepsToErase(*hold->part, context_.options.slices);
    if (hold->changes.status().ok() && packer->IsLarge(*hold->part)) {
      ORRERY_MARK("part packed before its commit");
      const Result<causality::EventPtr> packed = packer->Pack(&*hold->part, &hold->part_rows);
      if (packed.ok()) {
        effect->prepared = hold->packed_part = *packed;
      } else {
        hold->changes.Fail(packed.status());
      }
    }
  }
  effect->status = hold->changes.status();
  if (!effect->status.ok()) return;
  std::string& bytes = effect->reply.part;
  if (hold->packed_part == nullptr) {
    bytes = causality::EncodeEvent(*hold->part);
    effect->status = CheckSizes(context_.options, bytes.size(), hold->part_rows);
    return;
  }
  bytes.reserve(hold->packed_part->bytes.size());
  AppendInPieces(&bytes, hold->packed_part->bytes,
                 std::bind_front(&storage::Transaction::MayTakeBreakAfter, &hold->changes));
}

SlotHolds::Effect SlotHolds::AddPiece(const Request& request, Hold* hold) {
  ++hold->steps;
  hold->bytes += PayloadOf(request).size();
  const std::string row_key = RowOfPiece(hold->changes.context().dot, hold->pieces++);
  hold->changes.NoteAbsent(row_key);
  hold->changes.AddChunk(row_key, std::string(PayloadOf(request)));
  return {.reply = {.token = hold->token}, .status = hold->changes.status()};
}

SlotHolds::Effect SlotHolds::Commit(const Request& request, Hold* hold, storage::ChangeSink* sink) {
  const std::string_view record = PayloadOf(request);
  if (!record.empty() && !ORRERY_MUTATION("commit-without-a-record")) {
    hold->changes.AddValue(storage::kCommitRecordsRow, std::string(record));
  }
  PieceEncoder<causality::kDotBytesMax> dot;
  causality::Encode(hold->changes.context().dot, &dot);
  Effect effect = EffectOf(&hold->changes, std::string(dot.bytes()), sink);
  holds_.Erase(request.slot);
  return effect;
}

SlotHolds::Effect SlotHolds::Apply(const Request& request, Hold* hold) {
  if (hold == nullptr || !IsPartOf(*hold, request)) return {.brings_late_part = true};
  if (!IsCurrent(request.slot, *hold)) {
    hold->lease_ms = 0;  // the next tick finds out whether the part got in
    return {.brings_late_part = true};
  }
  Effect effect{.event = std::move(hold->part),
                .rows = std::move(hold->part_rows),
                .packed = std::move(hold->packed_part)};
  effect.reply.changed_bytes = kBytesPerErasedRow * hold->erased_rows;
  effect.key_events = std::move(hold->changes.key_events());
  holds_.Erase(request.slot);
  return effect;
}

void SlotHolds::GiveUp(SlotId slot) {
  if (!ORRERY_MUTATION("pieces-outlive-their-hold"))
    context_.slots->At(slot).DropStoredAhead(holds_.Find(slot)->packed_part);
  holds_.Erase(slot);
}

// ---- leases ----

void SlotHolds::ShortenLease(Hold* hold) {
  hold->lease_ms = hold->part ? std::min(hold->lease_ms, kInDoubtLeaseMs) : 0;
}

void SlotHolds::OnPeerLost(NodeId peer) {
  for (const SlotId slot : holds_.slots()) {
    if (Hold* const hold = holds_.Find(slot); hold->via == peer) ShortenLease(hold);
  }
}

void SlotHolds::OnHandedOver(const Request& request) {
  if (!request.step || ORRERY_MUTATION("holds-outlive-a-handed-over-step")) return;
  if (IsHeldBy(request.slot, request.step->attempt)) ShortenLease(holds_.Find(request.slot));
}

std::vector<SlotHolds::Lapsed> SlotHolds::Tick() {
  std::vector<Lapsed> lapsed;
  if (ORRERY_MUTATION("holds-never-lapse")) return lapsed;
  for (const SlotId slot : holds_.slots()) {
    if (context_.IsPaused(slot)) continue;  // the step is using the hold
    Hold& hold = *holds_.Find(slot);
    if (hold.via && !context_.InReach(hold.via)) ShortenLease(&hold);
    // Another node has taken our place for a while, and has probably got the release.
    const causality::SlotClock& clock = context_.slots->At(slot).clock();
    if (!hold.clock.CoversAll(clock) && !ORRERY_MUTATION("outdated-holds-keep-their-lease") &&
        !ORRERY_MUTATION("holds-survive-foreign-events"))
      ShortenLease(&hold);
    // A leader that is at long work cannot renew. A short lease says that it is gone.
    const bool may_be_working = context_.patience.is_slow() && hold.lease_ms > kInDoubtLeaseMs;
    hold.lease_ms -= std::min(hold.lease_ms, kTickMs / (may_be_working ? Patience::kSlowdown : 1));
    const bool has_arrived = hold.part && clock.Covers(hold.part->dot);
    if (hold.lease_ms == 0 || has_arrived) lapsed.push_back({slot, hold.part && !has_arrived});
  }
  for (const Lapsed& one : lapsed) GiveUp(one.slot);
  return lapsed;
}

}  // namespace orrery::replication
