// How homes and other members answer the leader of a round.

#include <string>

#include "orrery/base/hash.h"
#include "orrery/base/marks.h"
#include "replication/incarnations/incarnation_pruner.h"

namespace orrery::replication {

void IncarnationPruner::OnAsk(NodeId from, const PruneAskMessage& ask) {
  PruneAnswerMessage answer;
  answer.round = ask.round;
  answer.step = ask.step;
  for (const auto& entry : ask.entries) {
    if (ask.step == Step::kGiveUp) {
      context_.frozen.Thaw(entry.slot, from, ask.round);
      continue;
    }
    answer.entries.push_back({entry.slot, Agrees(from, ask, entry)});
  }
  if (!answer.entries.empty()) context_.outbox->SendDurable(from, answer);
}

bool IncarnationPruner::Agrees(NodeId from, const PruneAskMessage& ask, const PruneAskMessage::Entry& entry) {
  if (ask.step == Step::kPrune) return AcceptPrune(entry);
  if (ask.members_hash != MembersHash() || HomesHash(entry.slot) != entry.homes_hash) {
    ORRERY_MARK("incarnations not pruned: members or homes differ");
    return false;
  }
  const bool is_home = context_.IsHome(entry.slot);
  if (ask.step == Step::kAgree) {
    if (!is_home || !AgreesAsHome(entry)) {
      ORRERY_MARK("incarnations not pruned: a home got an event since it was asked for hints");
      return false;
    }
    context_.frozen.Freeze(entry.slot, from, ask.round, entry.incarnations);
    return true;
  }
  if (HoldsNext(entry.slot, entry.incarnations) &&
      !ORRERY_MUTATION("incarnations-pruned-without-asking-for-hints")) {
    ORRERY_MARK("incarnations not pruned: a hint of them is on its way");
    return false;
  }
  if (ask.step == Step::kHints) return !is_home || AgreesAsHome(entry);
  // A home forgets its promise if it restarts or its slot is damaged.
  if (is_home) {
    return context_.frozen.IsInForce(entry.slot, from, ask.round) ||
           ORRERY_MUTATION("incarnations-pruned-without-agreement");
  }
  context_.frozen.Freeze(entry.slot, from, ask.round, entry.incarnations);
  return true;
}

bool IncarnationPruner::AgreesAsHome(const PruneAskMessage::Entry& entry) const {
  const SlotReplica& replica = context_.slots->At(entry.slot);
  return !replica.is_aside() && context_.InService(entry.slot) && HasOnDisk(entry.slot, entry.incarnations);
}

// A home whose counters differ now has lost events. It gets the floor later, when it merges the slot.
bool IncarnationPruner::AcceptPrune(const PruneAskMessage::Entry& entry) {
  const SlotReplica& replica = context_.slots->At(entry.slot);
  if (!context_.IsHome(entry.slot) || replica.is_aside()) return false;
  if (HasPruned(replica.clock(), entry.incarnations)) return true;
  if (!HasExactly(replica.clock(), entry.incarnations)) {
    ORRERY_MARK("floor refused by a home that has other events");
    return false;
  }
  Prune(entry.slot, entry.incarnations);
  return true;
}

// Whether this node can still bring the next event of one of the incarnations.
bool IncarnationPruner::HoldsNext(SlotId slot, const OldIncarnations& incarnations) const {
  return hints_.HoldsNext(slot, incarnations) || context_.pending_parts->HoldsNext(slot, incarnations);
}

bool IncarnationPruner::HasOnDisk(SlotId slot, const OldIncarnations& incarnations) const {
  const SlotReplica& replica = context_.slots->At(slot);
  if (!HasExactly(replica.clock(), incarnations)) return false;
  return HasExactly(context_.OnDisk(replica), incarnations) ||
         ORRERY_MUTATION("incarnations-pruned-on-unsynced-counters");
}

// If the hashes differ, there may be a member that the leader has not asked.
uint64_t IncarnationPruner::MembersHash() const {
  std::string bytes;
  Encoder out(&bytes);
  for (const NodeId member : members_) out.PutU64(member.value);
  return Hash64(bytes);
}

uint64_t IncarnationPruner::HomesHash(SlotId slot) const {
  std::string bytes;
  Encoder out(&bytes);
  for (const NodeId home : context_.Homes(slot)) out.PutU64(home.value);
  return Hash64(bytes);
}

}  // namespace orrery::replication
