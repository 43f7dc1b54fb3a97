#include "replication/catch_up/catch_up.h"

#include <algorithm>
#include <string>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

using causality::SlotClock;

CatchUp::CatchUp(ShardContext* context, CatchUpListener* listener)
    : context_(*context),
      listener_(*listener),
      sender_(context),
      requester_(context),
      source_(context),
      anti_entropy_(context),
      repair_(context) {}

// ---- events ----

void CatchUp::OnEvent(NodeId from, const EventMessage& message) {
  const SlotId slot = message.event->slot;
  if (context_.IsPaused(slot) && ORRERY_MUTATION("paused-slots-take-events")) return TakeEvent(from, message);
  if (context_.walked.Contains(slot) && ORRERY_MUTATION("walked-slots-take-events"))
    return TakeEvent(from, message);
  const bool is_remote = from != context_.self.node;
  const RowLoader::Ticket rows =
      is_remote && !ORRERY_MUTATION("events-read-on-the-loop") ? loader_.Ask(*message.event) : 0;
  const bool must_wait =
      rows != 0 || context_.IsOccupied(slot) || (!waiting_.empty() && waiting_.contains(slot)) ||
      (is_remote &&
       (share_.IsUsedUp(slot) || MustPutOff(*message.event) || NeedsStoringAhead(*message.event)));
  must_wait ? KeepInLine({from, message, rows}) : TakeEvent(from, message);
}

void CatchUp::TakeEvent(NodeId from, const EventMessage& message) {
  const SlotId slot = message.event->slot;
  if (!context_.Takes(slot)) {
    ORRERY_MARK("event for a slot that is not ours");
    ++context_.stats.events_foreign;
    context_.TellPlacements(from, slot);
    return;
  }
  if (context_.transferring.Contains(slot) && from != context_.self.node) {
    context_.stats.copied_bytes += message.event->bytes.size();
  }
  SlotReplica& replica = context_.slots->At(slot);
  if (replica.is_aside()) return repair_.Keep(from, message);
  const causality::Dot& dot = message.event->dot;
  if (context_.frozen.Forbids(slot, dot)) {
    ORRERY_MARK("event of an incarnation that is being pruned");
    return;
  }
  switch (replica.Classify(dot)) {
    case SlotReplica::Fit::kDuplicate:
      ++context_.stats.events_duplicate;
      break;
    case SlotReplica::Fit::kGap:
      requester_.OnLaterEvent(slot);
      return OnGap(from, message);
    case SlotReplica::Fit::kNext:
      if (!TakeRoomFor(from, message.event)) return OnNoRoom(from, slot);
      requester_.OnLaterEvent(slot);
      Apply(from, message);
      if (!replica.clock().Covers(dot)) return;
      break;
  }
  replica.committed().Raise(dot.actor, message.committed);
  // A copy that owns no placement promises nothing.
  if (!context_.IsHome(slot) || from == context_.self.node) return;
  AddAck({from, slot, dot.actor});
}

// Our own events cannot come again.
bool CatchUp::TakeRoomFor(NodeId from, const causality::EventPtr& event) {
  if (from == context_.self.node || !context_.room.IsLarge(event->bytes.size())) return true;
  if (context_.slots->At(event->slot).HasStoredAhead(event)) return true;
  return context_.room.TryTakeForEvent(event->slot, event->bytes.size()) ||
         ORRERY_MUTATION("events-need-no-room");
}

// If the event waited for room, it would hold up the deletion that makes it needless. A merge can skip both.
void CatchUp::OnNoRoom(NodeId from, SlotId slot) {
  ORRERY_MARK("event without room");
  if (context_.IsHome(slot, from)) return MergeFrom(from, slot);
  context_.NoteLackOfRoom(slot);
  AskHomes(slot);
}

// A second acknowledgement does no harm, so only the latest ones are searched.
void CatchUp::AddAck(const Ack& ack) {
  constexpr size_t kSearchedMax = 128;
  const auto latest = std::span(acks_).last(acked_[ack.slot] ? std::min(acks_.size(), kSearchedMax) : 0);
  if (std::find(latest.rbegin(), latest.rend(), ack) == latest.rend()) acks_.push_back(ack);
  acked_[ack.slot] = true;
}

void CatchUp::Apply(NodeId from, const EventMessage& message) {
  const causality::EncodedEvent& event = *message.event;
  const SlotReplica& replica = context_.slots->At(event.slot);
  const uint64_t rows_before = replica.collection_rows();
  const uint64_t replaced_before = replica.replaced_bytes();
  Status applied;
  context_.work.RunStep(event.bytes.size(), [&] { applied = context_.slots->Apply(message.event, from); });
  if (applied.code() == StatusCode::kInvalid) {
    ++context_.stats.bad_frames;
    if (context_.log) context_.log("malformed event from " + from.ToHex());
    return;
  }
  if (!applied.ok()) return OnHalfDone(event.slot, applied);
  context_.work.Add(event.bytes.size());
  if (event.bytes.size() >= WorkMeter::kLongStepBytes) large_values_.Insert(event.slot);
  if (!context_.IsHome(event.slot, from)) hinted_.Insert(event.slot);
  sender_.OnApplied(event);
  const size_t steps = causality::CountSteps(event, context_.options.slices.unsliced_max);
  share_.OnApplied(event.slot, steps);
  // The steps include the rows that the event names or trims.
  const uint64_t erased_rows = rows_before - std::min(rows_before, replica.collection_rows() + steps);
  const size_t bytes = std::max(event.bytes.size(), replica.replaced_bytes() - replaced_before);
  const size_t work = EventWork{steps, bytes, erased_rows}.steps();
  heavy_share_.OnApplied(work, heavy_share_.IsHeavy(work));
  ++context_.stats.events_applied;
  if (!asked_us_.empty()) asked_us_.erase({from, event.slot});
  if (context_.incarnations.IsOver(event.dot.actor)) context_.prune_candidates.Add(event.slot);
  listener_.OnSlotAdvanced(event.slot);
}

void CatchUp::OnGap(NodeId from, const EventMessage& message) {
  const SlotId slot = message.event->slot;
  const causality::Actor& actor = message.event->dot.actor;
  ORRERY_MARK("early event");
  ++context_.stats.events_early;
  if (context_.incarnations.IsOver(actor)) {
    context_.prune_candidates.AddUnapplied(slot, actor);
  }
  if (Merging(slot)) return requester_.Keep(from, message);
  if (from != context_.self.node && context_.IsHome(slot, from)) return AskFor(from, slot);
  // A fallback has only the events that it kept. The homes have the earlier ones.
  AskHomes(slot);
}

void CatchUp::FlushAcks() {
  constexpr size_t kAhead = 6;
  for (size_t i = 0; i < acks_.size(); ++i) {
    if (i + 2 * kAhead < acks_.size()) context_.slots->PrefetchFind(acks_[i + 2 * kAhead].slot);
    if (i + kAhead < acks_.size()) context_.slots->At(acks_[i + kAhead].slot).PrefetchClock();
    const Ack& ack = acks_[i];
    acked_[ack.slot] = false;
    const uint64_t counter = context_.slots->At(ack.slot).clock().Get(ack.actor);
    if (counter == 0) continue;
    const AckMessage message{ack.slot, {ack.actor, counter}};
    if (ORRERY_MUTATION("events-acknowledged-before-the-commit")) {
      context_.outbox->Send(ack.peer, message);
    } else {
      context_.outbox->SendDurable(ack.peer, message);
    }
  }
  acks_.clear();
}

// ---- clocks ----

void CatchUp::SendOverdue(NodeId peer, SlotId slot, const SlotClock& peer_clock) {
  if (sender_.IsAboutToCatchUp(peer, slot, peer_clock)) return;
  const bool is_awaited = listener_.HasCommands(slot) || context_.placements.HasPending(slot);
  using enum MissingEventsSender::Haste;
  sender_.Send(peer, slot, peer_clock,
               is_awaited && !ORRERY_MUTATION("writes-wait-for-old-events") ? kUrgent : kUsual);
}

void CatchUp::AskFor(NodeId peer, SlotId slot) {
  const uint64_t now_us = context_.clock->MonotonicUs();
  const auto [it, is_new] = asked_us_.try_emplace({peer, slot}, now_us);
  if (!is_new && now_us <= it->second + kAskPatienceUs) return;
  it->second = now_us;
  sender_.SendClock(peer, slot);
}

void CatchUp::AskHomes(SlotId slot) {
  for (const NodeId home : context_.Homes(slot)) {
    if (home != context_.self.node && context_.linked.contains(home)) AskFor(home, slot);
  }
}

// With fewer fallbacks than absent homes, some home gets no hint. The homes have compared their slots when
// the fallbacks returned, but that may have been before the hints arrived.
void CatchUp::TellHomesOfHints() {
  for (const SlotId slot : hinted_.slots()) {
    if (!context_.IsHome(slot) || ORRERY_MUTATION("hints-not-passed-on")) continue;
    for (const NodeId home : context_.Homes(slot)) {
      if (home != context_.self.node && context_.linked.contains(home)) sender_.SendClock(home, slot);
    }
  }
  hinted_.Clear();
}

void CatchUp::OnClock(NodeId from, const ClockMessage& message) {
  const SlotId slot = message.slot;
  if (context_.IsHome(slot)) listener_.OnPeerClock(from, slot, message.clock);
  SendOverdue(from, slot, message.clock);
  if (!context_.Takes(slot)) return context_.TellPlacements(from, slot);
  const SlotClock& ours = context_.slots->At(slot).clock();
  if (!message.answer && !ours.CoversEveryDotOf(message.clock))
    sender_.SendClock(from, slot, /*answer=*/true);
}

void CatchUp::OnSummary(NodeId from, const SummaryMessage& message) {
  const AntiEntropy::Comparison comparison = anti_entropy_.Compare(from, message);
  for (const SlotId slot : comparison.differ) {
    if (!Merging(slot)) AskFor(from, slot);
  }
  for (const SlotId slot : comparison.outvoted) {
    // Our rows can be read, but they are wrong. They must not be mixed with those of the other homes.
    context_.slots->At(slot).Disbelieve();
    OnHalfDone(slot, Status::Corruption("most homes have other rows under the same clock"));
  }
  // The peer has committed exactly what we have.
  for (const SlotId slot : comparison.equal) {
    listener_.OnPeerClock(from, slot, context_.slots->At(slot).clock());
  }
}

// ---- merging ----

std::optional<NodeId> CatchUp::Ahead(SlotId slot) const {
  if (const auto merge = merges_.find(slot); merge != merges_.end()) return merge->second.source;
  if (requester_.Has(slot) && !repair_.Has(slot)) return requester_.SourceOf(slot);
  if (ORRERY_MUTATION("commands-wait-for-repairs")) return std::nullopt;
  const auto serves = [&](NodeId home) {
    return home != context_.self.node && context_.InReach(home) && context_.InService(slot, home);
  };
  const auto rank_of = [this](NodeId home) { return context_.view->roles.RankOf(home); };
  const NodeId next = FirstOfLowestRank(context_.Homes(slot), serves, rank_of);
  return next ? std::optional(next) : std::nullopt;
}

bool CatchUp::is_advancing() const {
  const auto follows_a_merge = [](const auto& entry) { return entry.second.after_merge.has_value(); };
  return merges() > context_.room.lacking_slots() || repair_.has_any() ||
         context_.slots->HasUnfinishedMerge() || !context_.outbox->pacer().empty() ||
         std::ranges::any_of(waiting_, follows_a_merge);
}

void CatchUp::OnBehind(NodeId from, const BehindMessage& message) {
  asked_us_.erase({from, message.slot});
  if (!context_.Takes(message.slot) || HasMergeOrRepair(message.slot)) return;
  // The peer does not know of the events that we have kept.
  if (const auto waiting = waiting_.find(message.slot);
      waiting != waiting_.end() && waiting->second.after_merge)
    return;
  ORRERY_MARK("behind the backlog: merge");
  requester_.Want(message.slot, from, MergeRequester::What::kDiffers);
}

void CatchUp::OnMergeRequest(NodeId from, const MergeRequestMessage& message) {
  if (message.part == 0) sender_.OnMergeBegun(from, message.slot);
  source_.OnRequest(from, message);
}

bool CatchUp::MustAnswerWait(SlotId slot) const {
  if (!context_.IsOccupied(slot) || ORRERY_MUTATION("merge-into-an-occupied-slot")) return false;
  ORRERY_MARK("answer of a merge waited for an occupied slot");
  return true;
}

void CatchUp::OnMergePart(NodeId from, const MergePartMessage& message) {
  if (requester_.SourceOf(message.slot) != from) return;
  if (message.last && MustAnswerWait(message.slot)) {  // earlier parts touch no rows
    waiting_answers_[message.slot] = [this, from, message] { OnMergePart(from, message); };
    return;
  }
  auto fetched = requester_.OnPart(from, message);
  if (fetched) TakeImage(message.slot, std::move(*fetched));
  Reask();
}

void CatchUp::OnMergeTree(NodeId from, const MergeTreeMessage& message) {
  if (requester_.SourceOf(message.slot) != from) return;
  if (MustAnswerWait(message.slot)) {
    waiting_answers_[message.slot] = [this, from, message] { OnMergeTree(from, message); };
    return;
  }
  auto fetched = requester_.OnTree(from, message);
  if (fetched) TakeImage(message.slot, std::move(*fetched));
  for (const auto& [slot, status] : requester_.TakeDamaged()) OnCorruption(slot, status);
  Reask();
}

void CatchUp::TakeForRepair(SlotId slot, MergeRequester::Fetched fetched) {
  ++context_.stats.merges_done;
  context_.stats.merge_rows += fetched.image.rows.size();
  repair_.Fetched(slot, fetched.source, std::move(fetched.image));
  Repair(slot);
}

void CatchUp::OnCorruption(SlotId slot, const Status& status) {
  if (status.code() != StatusCode::kCorruption) {
    if (context_.log) context_.log("slot " + std::to_string(slot) + " cannot be read: " + status.message());
    return;
  }
  CancelMerge(slot);
  Vacate(slot);
  if (repair_.Has(slot)) return;
  requester_.Cancel(slot);
  if (repair_.Begin(slot, status)) {
    listener_.OnSlotReset(slot);
    for (const auto& event : listener_.HintsOf(slot)) repair_.Keep(context_.self.node, {.event = event});
  }
  Repair(slot);
}

void CatchUp::OnHalfDone(SlotId slot, const Status& why) {
  OnCorruption(slot, context_.slots->At(slot).is_half_done() ? Status::Corruption(why.message()) : why);
}

// Each damaged slot fetches the images of the homes, one after the other, until they make it whole.
void CatchUp::Repair(SlotId slot) {
  if (!repair_.Has(slot) || requester_.Has(slot)) return;
  if (const auto home = repair_.NextSource(slot)) {
    requester_.Want(slot, *home, MergeRequester::What::kWhole);
  } else if (repair_.TryFinish(slot)) {
    OnRepaired(slot);
  }
}

void CatchUp::OnRepaired(SlotId slot) {
  PutFirstInLine(slot, repair_.TakeEarlyEvents());
  if (context_.slots->At(slot).is_half_done())
    return OnHalfDone(slot, Status::Corruption("its repair has stopped halfway"));
  context_.prune_candidates.Add(slot);
  listener_.OnSlotAdvanced(slot);
  TellClockAfterLine(slot, std::nullopt);
}

// All slots may be damaged at once, so this must not run once for each of them.
void CatchUp::RepairAll() {
  for (const SlotId slot : repair_.slots()) Repair(slot);
}

// Merges that have ended early: ask the other homes for what this node lacks.
void CatchUp::Reask() {
  for (const SlotId slot : requester_.TakeStopped()) {
    // Commands that were waiting for the merge can go on.
    listener_.OnSlotAdvanced(slot);
    if (repair_.Has(slot) || !context_.Takes(slot)) continue;
    ORRERY_MARK("merge stopped and is asked for again");
    AskHomes(slot);
  }
}

void CatchUp::AfterCommit() {
  source_.AfterCommit();
  sender_.Relay();
  for (const auto& [slot, status] : source_.TakeDamaged()) OnCorruption(slot, status);
}

// ---- reach and time ----

void CatchUp::OnPeerUp(NodeId peer) {
  sender_.ForgetLongEvents();
  repair_.OnPeerUp(peer);
  anti_entropy_.Sweep(peer);
  RepairAll();
}

void CatchUp::OnPeerDown(NodeId peer) {
  sender_.OnPeerDown(peer);
  source_.OnPeerDown(peer);
  anti_entropy_.OnPeerDown(peer);
  std::erase_if(asked_us_, [&](const auto& entry) { return entry.first.first == peer; });
  std::erase_if(acks_, [&](const Ack& ack) { return ack.peer == peer; });
  requester_.OnPeerDown(peer);
  Reask();
}

void CatchUp::OnViewChanged() {
  // Homes may have changed, or a peer that was linked all the time may count as alive again. So compare with
  // all peers.
  for (const NodeId peer : context_.linked) anti_entropy_.Want(peer);
  RepairAll();
}

void CatchUp::Tick(uint64_t now_us) {
  has_slice_failed_ = false;
  // A slot that was dropped has no last slice.
  std::erase_if(merges_, [this](const auto& merge) { return !context_.IsOccupied(merge.first); });
  context_.room.Tick(now_us, [this](SlotId slot) {
    return context_.IsOccupied(slot) || waiting_.contains(slot) || requester_.IsFetching(slot);
  });
  sender_.Tick(now_us);
  requester_.Tick(now_us);
  source_.Tick(now_us);
  RepairAll();
  Reask();
  for (const auto& [slot, status] : source_.TakeDamaged()) OnCorruption(slot, status);
  TellHomesOfHints();
  anti_entropy_.Tick(now_us);
  std::erase_if(asked_us_, [&](const auto& entry) { return now_us > entry.second + kAskPatienceUs; });
}

}  // namespace orrery::replication
