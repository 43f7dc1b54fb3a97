#include "replication/coordinator/read_quorum.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

size_t CountAnswers(const CoordinatedSlot& slot, uint64_t probe_id, bool homes_only) {
  const auto& others = slot.participants.others;
  return static_cast<size_t>(std::count_if(others.begin(), others.end(), [&](const Participant& target) {
    return !target.pending && !(homes_only && target.is_fallback()) &&
           slot.quorum.IsCurrent(target.node, probe_id);
  }));
}

// A node's loops open and close their links one by one. The loop that has the slot may be unable to answer.
bool MayStaySilent(const ClusterView& view, NodeId node) {
  return view.roles.RankOf(node) >= Rank::kReturning && !ORRERY_MUTATION("reads-rely-on-a-returning-home");
}

}  // namespace

void ReadQuorum::Plan(CoordinatedSlot* slot, PendingRequest* pending) {
  const Request& request = pending->request;
  if (!request.traits.reads) return;
  pending->answers_needed = static_cast<uint8_t>(context_.R(slot->id, request.read_quorum) - 1);
  if (pending->answers_needed == 0 || HasEntryAnswered(*slot, *pending)) return;
  ReadState& read = slot->read;
  if (request.entry_count != 0) read.ask_first = request.entry;
  // A probe leaves when the turn ends, so it serves all commands of the turn.
  if (read.probed_turn == turn_.number && read.probed_nodes >= pending->answers_needed) {
    pending->probe_id = read.next_probe - 1;
    return;
  }
  pending->probe_id = read.next_probe;
  read.probe_wanted = true;
  // The slot's coordinator hands commands over while it repairs the slot. It then answers no probe.
  if (request.entry_count == 0 && request.entry && request.entry != context_.self.node &&
      request.entry == CoordinatorInReach(context_, slot->id) &&
      !ORRERY_MUTATION("reads-rely-on-a-damaged-home"))
    read.full_probe_wanted = true;
}

// A home that forwards a command attaches its change count. A turn probe would get the same answer.
bool ReadQuorum::HasEntryAnswered(const CoordinatedSlot& slot, const PendingRequest& pending) {
  const Request& request = pending.request;
  if (pending.answers_needed > 1 || !slot.participants.IsEntryAHome(request)) return false;
  if (slot.quorum.CurrentUnder(request.entry) != request.entry_count &&
      !ORRERY_MUTATION("entry-nodes-count-as-current"))
    return false;
  ORRERY_MARK("quorum read answered by the node that forwarded it");
  ++context_.stats.probes_spared;
  return true;
}

bool ReadQuorum::Check(CoordinatedSlot* slot, const PendingRequest& pending) const {
  if (!slot->read.ready && !CheckReady(slot)) return false;
  return pending.probe_id == 0 ||
         CountAnswers(*slot, pending.probe_id, /*homes_only=*/false) >= pending.answers_needed;
}

bool ReadQuorum::CheckReady(CoordinatedSlot* slot) const {
  ReadState& read = slot->read;
  if (const size_t homes = slot->participants.homes_in_reach; homes > 0) {
    if (read.ready_probe == 0) {
      read.ready_probe = read.next_probe;
      ScheduleFullProbe(slot);
    }
    const size_t needed = std::clamp<size_t>(context_.R(slot->id) - 1, 1, homes);
    if (CountAnswers(*slot, read.ready_probe, /*homes_only=*/true) < needed) return false;
  }
  read.ready = true;
  return true;
}

void ReadQuorum::ResetReadiness(CoordinatedSlot* slot) {
  slot->read.ready = false;
  slot->read.ready_probe = 0;
}

void ReadQuorum::ForgetChangeCounts(CoordinatedSlot* slot) {
  slot->quorum.ForgetCurrentUnder();
  slot->read.counts_valid_from = slot->read.next_probe;
}

// ---- probes ----

void ReadQuorum::ScheduleFullProbe(CoordinatedSlot* slot) {
  slot->read.probe_wanted = true;
  slot->read.full_probe_wanted = true;
}

void ReadQuorum::ProbeAgain(CoordinatedSlot* slot) {
  ReadState& read = slot->read;
  for (PendingRequest& pending : slot->queue) {
    if (pending.answers_needed != 0) pending.probe_id = read.next_probe;
  }
  if (!read.ready) read.ready_probe = read.next_probe;
  ScheduleFullProbe(slot);
}

void ReadQuorum::SendProbes(CoordinatedSlot* slot) {
  ReadState& read = slot->read;
  if (!std::exchange(read.probe_wanted, false)) return;
  const bool full = std::exchange(read.full_probe_wanted, false);
  size_t needed = 0;
  for (const PendingRequest& pending : slot->queue) needed = std::max<size_t>(needed, pending.answers_needed);
  const uint64_t probe_id = read.next_probe++;
  uint32_t sent = 0;
  const auto ask = [&](const Participant& target) {
    if (target.pending || (!full && sent >= needed)) return;
    if (full || !JoinTurnProbe(*slot, target, probe_id)) SendProbe(slot->id, target, probe_id);
    if (!MayStaySilent(*context_.view, target.node)) ++sent;
  };
  const Participant* const first = slot->participants.FindOther(read.ask_first);
  if (first != nullptr) ask(*first);
  for (const Participant& target : slot->participants.others) {
    if (&target != first) ask(target);
  }
  read.probed_us = turn_.monotonic_us;
  read.probed_turn = turn_.number;
  read.probed_nodes = sent;
  if (full) {
    read.full_probe = probe_id;
    slot->full_probe_clock = context_.slots->At(slot->id).clock();
  }
}

// Returns false if the slot needs a probe of its own.
bool ReadQuorum::JoinTurnProbe(const CoordinatedSlot& slot, const Participant& target, uint64_t probe_id) {
  if (target.is_fallback() || context_.Homes(slot.id).front() != context_.self.node) return false;
  turn_probes_.Want(target.node);
  if (!turn_probes_.MayJoin(target.node, slot.quorum.CurrentUnder(target.node))) return false;
  turn_probes_.Join(target.node, slot.id, probe_id);
  ++context_.stats.probes_joined;
  return true;
}

void ReadQuorum::SendProbe(SlotId id, const Participant& target, uint64_t probe_id) {
  const causality::SlotClock& clock = context_.slots->At(id).clock();
  context_.outbox->Send(target.node, ProbeMessage{id, probe_id, target.is_fallback(), clock});
  ++context_.stats.probes_sent;
}

void ReadQuorum::SendTurnProbes() {
  turn_probes_.Send(static_cast<uint16_t>(context_.options.loop_index),
                    static_cast<uint16_t>(context_.options.loop_count), turn_.monotonic_us, context_.outbox);
}

// ---- answers ----

ReadQuorum::News ReadQuorum::OnProbeReply(CoordinatedSlot* slot, NodeId from,
                                          const ProbeReplyMessage& reply) {
  const Participant* target = slot->participants.FindOther(from);
  if (target == nullptr) return News::kNone;
  const causality::SlotClock& ours = context_.slots->At(slot->id).clock();
  const bool full = reply.probe_id == slot->read.full_probe;
  if (target->is_fallback()) {
    // A fallback's clock describes its hints. It does not mean that the fallback has all earlier events.
    slot->quorum.Answered(from, reply.probe_id, reply.clock, ours);
  } else if (reply.equal) {
    slot->quorum.Answered(from, reply.probe_id, causality::SlotClock(), ours);
    if (full) slot->quorum.LearnClock(from, slot->full_probe_clock);
  } else {
    slot->quorum.LearnClock(from, reply.clock);
    slot->quorum.Answered(from, reply.probe_id, reply.clock, ours);
    if (!ours.CoversEveryDotOf(reply.clock)) ++context_.stats.reads_repaired;
    if (full && !reply.clock.CoversAll(slot->full_probe_clock))
      catch_up_.SendOverdue(from, slot->id, reply.clock);
  }
  return reply.equal && !full ? News::kCurrent : News::kCopies;
}

void ReadQuorum::OnChangeCount(CoordinatedSlot* slot, NodeId from, const CountedReplyMessage& reply) {
  // The peer may be behind us: our own events do not change its count.
  const bool is_current = reply.equal || context_.slots->At(slot->id).clock().CoversEveryDotOf(reply.clock);
  if (is_current && reply.probe_id >= slot->read.counts_valid_from)
    slot->quorum.LearnCurrentUnder(from, reply.count);
  turn_probes_.Learn(from, reply.count);
}

std::vector<TurnProbes::Asked> ReadQuorum::OnTurnProbeReply(NodeId from, const TurnProbeReplyMessage& reply) {
  turn_probes_.Learn(from, reply.count);
  return turn_probes_.Take(from, reply.id);
}

bool ReadQuorum::OnTurnAnswer(CoordinatedSlot* slot, NodeId from, uint64_t probe_id, uint64_t count) {
  const Participant* target = slot->participants.FindOther(from);
  if (target == nullptr || target->is_fallback() || slot->queue.empty()) return false;
  if (slot->quorum.CurrentUnder(from) != count) {
    ORRERY_MARK("turn probe met remote changes: slots are asked for one by one");
    SendProbe(slot->id, *target, probe_id);
    return false;
  }
  slot->quorum.AnsweredCurrent(from, probe_id);
  return true;
}

}  // namespace orrery::replication
