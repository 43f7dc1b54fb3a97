// The leader's side: finds slots with ended incarnations and runs the rounds.

#include "replication/incarnations/incarnation_pruner.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

namespace {

// An incarnation usually ends with a restart, and its last events may still be on their way to some homes.
// Freezing it at once would only delay them.
constexpr uint64_t kSettleUs = 5'000'000;

}  // namespace

IncarnationPruner::IncarnationPruner(ShardContext* context, const HintService* hints,
                                     Coordinator* coordinator)
    : context_(*context), hints_(*hints), coordinator_(*coordinator) {
  context_.incarnations.Learn(context_.self.node, context_.self.incarnation);
  OnViewChanged();
}

// ---- finding ended incarnations ----

void IncarnationPruner::OnPeerUp(NodeId peer, uint64_t incarnation) {
  context_.incarnations.Learn(peer, incarnation);
  rescan_ = true;
}

void IncarnationPruner::OnPeerDown(NodeId /*peer*/) {
  // The peer's answers are void: it may come back with fewer events.
  if (round_) GiveUpRound();
}

void IncarnationPruner::OnViewChanged() {
  members_.clear();
  for (const auto& member : context_.view->members) members_.insert(member.id);
  context_.incarnations.SetRemoved(context_.view->removed);
  rescan_ = true;
}

void IncarnationPruner::OnSlotReset(SlotId slot) {
  context_.frozen.Drop(slot);
  if (round_ && round_->slots.contains(slot)) GiveUp(slot);
}

void IncarnationPruner::Tick(uint64_t now_us) {
  context_.frozen.Tick();
  if (round_ && now_us > round_->until_us) {
    ORRERY_MARK("round of pruning incarnations ran out of time");
    GiveUpRound();
  }
  for (const SlotId slot : context_.prune_candidates.Take()) Schedule(slot, now_us);
  if (rescan_ && AllInReach()) Rescan(now_us);
  if (!round_ && !due_.empty() && AllInReach()) Begin(now_us);
}

bool IncarnationPruner::AllInReach() const {
  return std::all_of(members_.begin(), members_.end(),
                     [&](NodeId member) { return context_.InReach(member); });
}

// Also resets the backoff, because rounds that failed may succeed now.
void IncarnationPruner::Rescan(uint64_t now_us) {
  rescan_ = false;
  due_.clear();
  for (const SlotId slot : context_.slots->known()) Schedule(slot, now_us);
}

void IncarnationPruner::Schedule(SlotId slot, uint64_t now_us) {
  if (HasEnded(slot)) due_.try_emplace(slot, Due{now_us + kSettleUs, 0});
}

// Whether the slot has ended incarnations and it is our job to prune them.
bool IncarnationPruner::HasEnded(SlotId slot) const {
  const SlotReplica* replica = context_.slots->Find(slot);
  const auto homes = context_.Homes(slot);
  if (replica == nullptr || homes.empty() || homes.front() != context_.self.node) return false;
  // During a transfer, the former owner may have events that no home has.
  if (context_.placements.HasPending(slot)) return false;
  return !FindEnded(*replica).empty();
}

OldIncarnations IncarnationPruner::FindEnded(const SlotReplica& replica) const {
  return context_.incarnations.FindEnded(replica.clock(), replica.voided(),
                                         context_.prune_candidates.Unapplied(replica.id()));
}

// ---- a round ----

std::optional<OldIncarnations> IncarnationPruner::Prunable(SlotId slot) const {
  const SlotReplica& replica = context_.slots->At(slot);
  OldIncarnations incarnations = FindEnded(replica);
  if (incarnations.empty() || replica.is_aside() || !context_.InService(slot) ||
      !HasOnDisk(slot, incarnations))
    return std::nullopt;
  if (HoldsNext(slot, incarnations)) return std::nullopt;
  return incarnations;
}

void IncarnationPruner::Begin(uint64_t now_us) {
  Round round;
  round.id = (uint64_t{context_.options.loop_index} << 48) | next_round_++;
  round.until_us = now_us + kPatienceUs;
  round.members_hash = MembersHash();
  for (auto it = due_.begin(); it != due_.end() && round.slots.size() < kSlotsPerRound;) {
    auto& [slot, due] = *it++;
    if (due.at_us > now_us) continue;
    if (!HasEnded(slot)) {
      due_.erase(slot);
      continue;
    }
    if (auto incarnations = Prunable(slot)) round.slots.emplace(slot, Asked{std::move(*incarnations), {}});
    due.at_us = now_us + (kRetryUs << std::min(due.failures, kDoublingsMax));
    ++due.failures;
  }
  if (round.slots.empty()) return;
  round_ = std::move(round);
  Ask(Step::kHints);
}

void IncarnationPruner::Ask(Step step) {
  round_->step = step;
  std::map<NodeId, PruneAskMessage> asks;
  for (auto& [slot, asked] : round_->slots) {
    const auto homes = context_.Homes(slot);
    for (const NodeId member : members_) {
      const bool is_home = std::ranges::contains(homes, member);
      if (member == context_.self.node || (step == Step::kAgree && !is_home)) continue;
      asks[member].entries.push_back({slot, HomesHash(slot), asked.incarnations});
      asked.awaited.insert(member);
    }
    if (step == Step::kAgree)
      context_.frozen.Freeze(slot, context_.self.node, round_->id, asked.incarnations);
  }
  for (auto& [member, ask] : asks) {
    ask.round = round_->id;
    ask.step = step;
    ask.members_hash = round_->members_hash;
    context_.outbox->SendDurable(member, ask);
  }
  Advance();
}

void IncarnationPruner::OnAnswer(NodeId from, const PruneAnswerMessage& answer) {
  if (answer.step == Step::kPrune) {
    for (const auto& entry : answer.entries) {
      const auto incarnations = pruned_.find(entry.slot);
      if (incarnations != pruned_.end() && entry.agrees) OnPeerPruned(from, entry.slot, incarnations->second);
    }
    return;
  }
  if (!round_ || answer.round != round_->id || answer.step != round_->step) return;
  for (const auto& entry : answer.entries) {
    const auto asked = round_->slots.find(entry.slot);
    if (asked == round_->slots.end()) continue;
    if (entry.agrees) {
      asked->second.awaited.erase(from);
    } else {
      GiveUp(entry.slot);
    }
  }
  Advance();
}

// Moves to the next step once all answers are in.
void IncarnationPruner::Advance() {
  if (!round_) return;
  const bool all = std::all_of(round_->slots.begin(), round_->slots.end(),
                               [](const auto& asked) { return asked.second.awaited.empty(); });
  if (!all) return;
  if (round_->slots.empty()) {
    round_.reset();
    return;
  }
  switch (round_->step) {
    case Step::kHints:
      return Ask(ORRERY_MUTATION("incarnations-pruned-without-agreement") ? Step::kConfirm : Step::kAgree);
    case Step::kAgree:
      return Ask(Step::kConfirm);
    default:
      return Decide();
  }
}

// All homes had the same events at one instant, and no node has accepted another since.
void IncarnationPruner::Decide() {
  if (round_->members_hash != MembersHash() || context_.clock->MonotonicUs() > round_->until_us)
    return GiveUpRound();
  pruned_.clear();
  std::map<NodeId, PruneAskMessage> asks;
  for (const auto& [slot, asked] : std::exchange(round_->slots, {})) {
    const SlotReplica& replica = context_.slots->At(slot);
    if (replica.is_aside() || !HasExactly(replica.clock(), asked.incarnations) ||
        HoldsNext(slot, asked.incarnations))
      continue;
    for (const NodeId home : context_.Homes(slot)) {
      if (home != context_.self.node)
        asks[home].entries.push_back({slot, HomesHash(slot), asked.incarnations});
    }
    Prune(slot, asked.incarnations);
    pruned_.emplace(slot, asked.incarnations);
    due_.erase(slot);
  }
  for (auto& [home, ask] : asks) {
    ask.round = round_->id;
    ask.step = Step::kPrune;
    context_.outbox->SendDurable(home, ask);
  }
  round_.reset();
}

void IncarnationPruner::Prune(SlotId slot, const OldIncarnations& incarnations) {
  context_.prune_candidates.OnPruned(slot);
  ORRERY_MARK("incarnations pruned");
  context_.slots->PruneIncarnations(slot, incarnations);
  context_.frozen.OnPruned(slot);
  ++context_.stats.incarnations_pruned;
  coordinator_.OnIncarnationsPruned(slot, incarnations);
}

void IncarnationPruner::OnPeerPruned(NodeId home, SlotId slot, const OldIncarnations& incarnations) {
  causality::SlotClock floors;
  for (const auto& span : incarnations.spans) floors.RaiseFloor(span.node, span.to);
  coordinator_.OnPeerClock(home, slot, floors);
}

void IncarnationPruner::GiveUp(SlotId slot) {
  ORRERY_MARK("incarnations not pruned: somebody has more or less");
  const auto asked = round_->slots.extract(slot);
  if (round_->step == Step::kHints) return;
  context_.frozen.Thaw(slot, context_.self.node, round_->id);
  PruneAskMessage ask;
  ask.round = round_->id;
  ask.step = Step::kGiveUp;
  ask.entries.push_back({slot, 0, std::move(asked.mapped().incarnations)});
  for (const NodeId member : members_) {
    if (member != context_.self.node) context_.outbox->SendDurable(member, ask);
  }
}

void IncarnationPruner::GiveUpRound() {
  while (!round_->slots.empty()) GiveUp(round_->slots.begin()->first);
  round_.reset();
}

}  // namespace orrery::replication
