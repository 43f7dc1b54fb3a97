#include "replication/transfer/transfer_target.h"

#include <algorithm>

#include "orrery/base/marks.h"

namespace orrery::replication {

using causality::SlotClock;

namespace {

// MergeRequester has a lower limit for images.
constexpr size_t kUnderWayMax = 512;
// Unanswered requests are repeated after this time.
constexpr uint64_t kAgainUs = 500'000;

}  // namespace

const SlotClock& TransferTarget::ClockOf(SlotId slot) const {
  return context_.slots->At(slot).clock();
}

// ---- planning ----

void TransferTarget::Plan(SlotId slot) {
  if (context_.IsHome(slot)) {
    context_.taking.Erase(slot);
    todo_.erase(slot);
    if (!PlanOwn(slot)) Forget(slot);
    return;
  }
  const auto handovers = PlanTransfers(context_.placements, slot, context_.view->ring->Homes(slot));
  const auto ours = std::find_if(handovers.begin(), handovers.end(),
                                 [&](const PlannedTransfer& h) { return h.target == context_.self.node; });
  if (ours == handovers.end()) return Cancel(slot);
  const auto known = transfers_.find(slot);
  if (known != transfers_.end() && !known->second.is_ours && known->second.handover == *ours) return;
  Forget(slot);
  todo_.insert(slot);
  may_begin_ = true;
}

// Returns whether we own a placement that is not in service yet, and resumes its transfer.
bool TransferTarget::PlanOwn(SlotId slot) {
  const auto index = context_.placements.PendingIndexOf(slot, context_.self.node);
  if (!index) return false;
  const Placement placement = context_.placements.PlacementAt(slot, *index);
  const PlannedTransfer handover{*index, placement.version, placement.source, context_.self.node, false};
  const auto known = transfers_.find(slot);
  if (known == transfers_.end() || !known->second.is_ours || known->second.handover != handover)
    Begin(slot, handover, true);
  return true;
}

void TransferTarget::Cancel(SlotId slot) {
  todo_.erase(slot);
  if (transfers_.contains(slot)) ORRERY_MARK("a copy under way is not wanted any more");
  context_.taking.Erase(slot);
  Forget(slot);
}

void TransferTarget::Forget(SlotId slot) {
  if (transfers_.erase(slot) > 0) ownership_.Withdraw(slot);
  // A transfer that is put off still takes the rows that are on their way.
  if (!context_.taking.Contains(slot)) context_.transferring.Erase(slot);
}

void TransferTarget::Begin(SlotId slot, const PlannedTransfer& handover, bool is_ours) {
  if (transfers_.contains(slot)) ownership_.Withdraw(slot);
  context_.transferring.Insert(slot);
  Transfer& transfer = transfers_[slot] = Transfer{};
  transfer.handover = handover;
  transfer.is_ours = is_ours;
  if (!is_ours) context_.taking.Insert(slot);
  Push(slot, &transfer, context_.clock->MonotonicUs());
}

void TransferTarget::BeginMore() {
  if (!context_.HasRoom()) return;
  for (auto it = todo_.begin(); it != todo_.end() && transfers_.size() < kUnderWayMax;) {
    const SlotId slot = *it;
    const auto handovers = PlanTransfers(context_.placements, slot, context_.view->ring->Homes(slot));
    const auto ours = std::find_if(handovers.begin(), handovers.end(),
                                   [&](const PlannedTransfer& h) { return h.target == context_.self.node; });
    if (ours == handovers.end()) {
      it = todo_.erase(it);
      continue;
    }
    const bool has_source = IsRemoved(ours->source) || context_.linked.contains(ours->source);
    if (!has_source || !reach_.HomesReachUs(slot)) {
      ++it;
      continue;
    }
    if (!context_.pace.TryTake()) return;
    it = todo_.erase(it);
    Begin(slot, *ours, false);
  }
  may_begin_ = transfers_.size() >= kUnderWayMax;
}

// ---- one transfer ----

// A node that we have not heard of does not count as removed.
bool TransferTarget::IsRemoved(NodeId node) const {
  return context_.view->removed.contains(node);
}

// Whether the source is gone, so that it can neither give the placement nor report its clock.
bool TransferTarget::IsClaim(const Transfer& transfer) const {
  return !transfer.handover.source || IsRemoved(transfer.handover.source);
}

void TransferTarget::Push(SlotId slot, Transfer* transfer, uint64_t now_us) {
  transfer->next_us = now_us + kAgainUs;
  if (IsClaim(*transfer)) return PushClaim(slot, transfer);
  const PlannedTransfer& handover = transfer->handover;
  if (transfer->last) {
    if (!ClockOf(slot).CoversEveryDotOf(*transfer->last)) catch_up_.AskFor(handover.source, slot);
    checks_.Insert(slot);
    return;
  }
  if (catch_up_.Merging(slot)) return;
  const uint64_t version = transfer->is_ours ? handover.version - 1 : handover.version;
  context_.outbox->SendDurable(handover.source,
                               TransferAskMessage{slot, handover.index, version, ClockOf(slot)});
}

void TransferTarget::OnGiven(NodeId from, const TransferGrantMessage& message) {
  const auto it = transfers_.find(message.slot);
  if (it == transfers_.end() || !it->second.is_ours) return;
  Transfer& transfer = it->second;
  const bool fits = transfer.handover.index == message.index &&
                    transfer.handover.version == message.version && transfer.handover.source == from;
  if (!fits) return;
  transfer.last = message.clock;
  Push(message.slot, &transfer, context_.clock->MonotonicUs());
}

void TransferTarget::OnAdvanced(SlotId slot) {
  if (transfers_.contains(slot)) checks_.Insert(slot);
}

void TransferTarget::OnSlotReset(SlotId slot) {
  const auto it = transfers_.find(slot);
  if (it == transfers_.end()) return;
  ownership_.Withdraw(slot);
  it->second.homes_covered.clear();
  it->second.hints_covered.clear();
}

void TransferTarget::OnCopied(SlotId slot) {
  const auto it = transfers_.find(slot);
  if (it == transfers_.end() || it->second.is_ours) return;
  it->second.next_us = 0;
  checks_.Insert(slot);
}

// ---- claiming ----

// Every acknowledged event is on W homes or in hints. At least W - 1 of those homes remain, and any N - W + 1
// of the remaining homes include one of them.
void TransferTarget::PushClaim(SlotId slot, Transfer* transfer) {
  if (catch_up_.Merging(slot)) return;
  const uint64_t probe = ++next_probe_;
  if (transfer->first_probe == 0) transfer->first_probe = probe;
  for (const auto& event : hints_.Missing(slot, ClockOf(slot))) {
    catch_up_.OnEvent(context_.self.node, EventMessage{0, event});
  }
  for (const NodeId home : context_.Homes(slot)) {
    if (home != context_.self.node && context_.InService(slot, home))
      context_.outbox->Send(home, HintOfferMessage{slot});
  }
  for (const auto& member : context_.view->members) {
    if (member.id == context_.self.node) continue;
    context_.outbox->SendDurable(member.id, ProbeMessage{slot, probe, true, ClockOf(slot)});
  }
  checks_.Insert(slot);
}

void TransferTarget::OnWant(NodeId from, const HintWantMessage& want) {
  const auto it = transfers_.find(want.slot);
  if (it == transfers_.end() || !IsClaim(it->second) || !context_.InService(want.slot, from)) return;
  if (ClockOf(want.slot).CoversEveryDotOf(want.clock)) {
    it->second.homes_covered.insert(from);
    checks_.Insert(want.slot);
  } else {
    catch_up_.AskFor(from, want.slot);
  }
}

void TransferTarget::OnHints(NodeId from, const ProbeReplyMessage& reply) {
  const auto it = transfers_.find(reply.slot);
  // An answer may arrive after we have asked again.
  if (it == transfers_.end() || !IsClaim(it->second) || reply.probe_id < it->second.first_probe) return;
  if (!ClockOf(reply.slot).CoversEveryDotOf(reply.clock)) return;
  it->second.hints_covered.insert(from);
  checks_.Insert(reply.slot);
}

bool TransferTarget::MayClaim(SlotId slot, const Transfer& transfer) const {
  const auto& members = context_.view->members;
  const bool all_hints = std::all_of(members.begin(), members.end(), [&](const auto& member) {
    return member.id == context_.self.node || transfer.hints_covered.contains(member.id);
  });
  if (!all_hints && !ORRERY_MUTATION("claimed-without-hints")) return false;
  size_t others = 0;
  size_t covered = 0;
  for (const NodeId home : context_.Homes(slot)) {
    if (home == context_.self.node || !context_.InService(slot, home) || IsRemoved(home)) continue;
    ++others;
    covered += transfer.homes_covered.contains(home) ? 1 : 0;
  }
  const size_t needed = context_.placements.PlacementCount(slot) - context_.W(slot) + 1;
  return covered >= std::min(needed, others);
}

// ---- in service ----

bool TransferTarget::IsReady(SlotId slot, const Transfer& transfer) const {
  if (catch_up_.Merging(slot) || context_.slots->At(slot).is_aside()) return false;
  // A new placement cannot be claimed. It waits until the first placement has an owner to grant it.
  if (IsClaim(transfer)) return !transfer.handover.is_new && MayClaim(slot, transfer);
  if (!transfer.is_ours || !transfer.last) return false;
  return ClockOf(slot).CoversEveryDotOf(*transfer.last) ||
         ORRERY_MUTATION("in-service-before-the-last-clock");
}

void TransferTarget::BeforeCommit() {
  std::vector<SlotId> checks;
  checks_.TakeInto(&checks);
  for (const SlotId slot : checks) {
    const auto it = transfers_.find(slot);
    if (it == transfers_.end()) continue;
    Transfer& transfer = it->second;
    if (transfer.next_us == 0) Push(slot, &transfer, context_.clock->MonotonicUs());
    if (!IsReady(slot, transfer)) continue;
    const bool claims = IsClaim(transfer);
    const uint64_t version = transfer.handover.version + (transfer.is_ours ? 0 : 1);
    const Placement placement{version, context_.self.node, true,
                              claims ? NodeId{} : transfer.handover.source};
    if (!ownership_.Prepare({slot, transfer.handover.index, placement})) continue;
    ownership_.Enact(slot);
    if (claims) ORRERY_MARK("the placement of a removed node is claimed");
    ++context_.stats.placements_taken;
    context_.stats.placements_claimed += claims ? 1 : 0;
  }
}

void TransferTarget::OnPeerUp(NodeId peer) {
  reach_.OnPeerUp(peer);
  may_begin_ = true;
  for (auto& [slot, transfer] : transfers_) {
    if (IsClaim(transfer) || transfer.handover.source == peer) transfer.next_us = 0;
    // A power failure may have cost the source events of its last clock.
    if (transfer.handover.source == peer && transfer.last &&
        !ClockOf(slot).CoversEveryDotOf(*transfer.last) &&
        !ORRERY_MUTATION("last-clock-never-asked-for-again"))
      transfer.last.reset();
  }
}

void TransferTarget::Tick(uint64_t now_us) {
  for (auto& [slot, transfer] : transfers_) {
    if (now_us >= transfer.next_us) Push(slot, &transfer, now_us);
  }
  // Transfers whose source is absent make room for others.
  std::vector<SlotId> waiting;
  for (const auto& [slot, transfer] : transfers_) {
    if (!transfer.is_ours && !IsClaim(transfer) && !context_.linked.contains(transfer.handover.source))
      waiting.push_back(slot);
  }
  for (const SlotId slot : waiting) {
    todo_.insert(slot);
    Forget(slot);
  }
  BeginMore();
}

}  // namespace orrery::replication
