#include "replication/cluster/departure.h"

#include <string>
#include <utility>

namespace orrery::replication {

using membership::Member;
using membership::MembershipMap;
using membership::MemberState;

namespace {

// After our removal: how long a member may have no link to us before we consider it dead.
constexpr uint64_t kRelinkUs = 3'000'000;

}  // namespace

void Departure::Start() {
  if (roster_.is_removed() && !roster_.members().Present().empty()) awaited_ = Awaited::kConfirmation;
}

// ---- leaving ----

bool Departure::IsShareNeeded() const {
  return roster_.has_founders() && !roster_.CanDoWithout(roster_.self());
}

Status Departure::Leave() {
  if (roster_.is_removed()) return Status::Invalid("this node was removed from the cluster");
  if (is_leaving()) return Status::Ok();
  if (RingMembersOf(roster_.members()).size() <= 1) return Status::Invalid("the only member cannot leave");
  if (IsShareNeeded()) {
    return Status::Invalid("the other members are fewer than the copies of each slot; add a node first");
  }
  Member own = roster_.own();
  own.state = MemberState::kLeaving;
  roster_.UpdateOwnEntry(std::move(own));
  drain_ = ClientDrain();
  awaited_ = Awaited::kNothing;
  roster_.ApplyAndSpread();
  context_.hooks.log("leaving: what this node has goes to the other members");
  return Status::Ok();
}

// An operator has told a member to forget us. We have no share, but may still have hints to deliver.
void Departure::OnAskedToLeave(NodeId from) {
  if (!roster_.IsMember(from) || roster_.is_removed() || roster_.own().weight > 0) return;
  if (Status s = Leave(); !s.ok()) {
    context_.hooks.log("node " + from.ToHex() + " wants us to leave, but we cannot: " + s.message());
  }
}

void Departure::Tick(uint64_t now_us) {
  if (!is_leaving()) return;
  const ClusterHooks& hooks = context_.hooks;
  const DrainSituation situation{now_us, hooks.holdings(), hooks.requests(),
                                 hooks.forwarded ? hooks.forwarded() : 0};
  const DrainStage before = drain_.stage();
  const DrainStage stage = drain_.Look(situation, context_.options.leave_patience_us);
  if (situation.holdings > 0) CheckRemainingMembers();
  if (stage == before) return;
  if (stage == DrainStage::kOver) return RemoveSelf();
  LogDrainStage();
  context_.publish_view();
}

// Each node decides on its own whether it may leave. If several leave at once, too few may remain.
void Departure::CheckRemainingMembers() {
  const Awaited awaited = IsShareNeeded() ? Awaited::kMoreMembers : Awaited::kNothing;
  if (std::exchange(awaited_, awaited) == awaited) return;
  context_.hooks.log(awaited == Awaited::kNothing
                         ? "leaving goes on: the other members with a share are enough again"
                         : "leaving waits: the other members with a share are fewer than the copies of each "
                           "slot; add a node, or give a member its share again");
}

void Departure::LogDrainStage() const {
  if (drain_.stage() == DrainStage::kForwards) {
    context_.hooks.log(
        "leaving: the other members have all slots; commands of clients that still use this node are "
        "forwarded for at most " +
        std::to_string(context_.options.leave_patience_us / 1'000'000) + " s");
  } else if (drain_.stage() == DrainStage::kRefuses) {
    context_.hooks.log("leaving: clients are sent to the other members");
  }
}

void Departure::RemoveSelf() {
  roster_.Merge(membership::RemovalOf(roster_.own()));
  awaited_ = roster_.members().Present().empty() ? Awaited::kNothing : Awaited::kConfirmation;
  roster_.ApplyAndSpread();
  if (is_removal_known()) FinishLeaving();
}

// Only now may the operator stop us. Any earlier, and the others would wait for a dead member.
void Departure::FinishLeaving() {
  awaited_ = Awaited::kNothing;
  context_.publish_view();
  context_.hooks.log(
      "this node has left the cluster; it may be stopped, or become a new node by CLUSTER RESET");
}

// ---- removal ----

Status Departure::Remove(NodeId node) {
  const Member* member = roster_.members().Find(node);
  if (member == nullptr) return Status::Invalid("Unknown node " + node.ToName());
  if (node == roster_.self()) return Status::Invalid("I tried hard but I can't forget myself...");
  // Tools send CLUSTER FORGET to every member in turn, and gossip may be faster.
  if (member->state == MemberState::kRemoved) return Status::Ok();
  if (!roster_.IsAlive(node)) {
    roster_.Merge(membership::RemovalOf(*member));
    context_.hooks.log("node " + node.ToHex() + " was removed by an operator");
    roster_.ApplyAndSpread();
    return Status::Ok();
  }
  if (member->state != MemberState::kLeaving && member->weight > 0) {
    return Status::Invalid(
        "the node is alive: RING LEAVE there hands over what it has; only a dead node is removed");
  }
  context_.Send(node, ControlKind::kAskToLeave);
  context_.hooks.log("node " + node.ToHex() +
                     " is asked to leave: it has no share, and an operator wants it removed");
  return Status::Ok();
}

Status Departure::Replace(NodeId node) {
  if (roster_.CanDoWithout(node)) return Remove(node);
  return Status::Invalid("there is no other node to take its place; add one first");
}

bool Departure::OnMembers(NodeId from, const MembershipMap& known, SenderState sender_state) {
  const Member* own = known.Find(roster_.self());
  if (own != nullptr && own->state == MemberState::kRemoved) {
    if (!is_removal_known() && roster_.IsMember(from) && sender_state != SenderState::kAwaitsMeeting)
      FinishLeaving();
    // A removal is final, no matter which node reports it.
    if (roster_.Merge(*own)) {
      context_.hooks.log(
          "this node was removed from the cluster: it serves nothing until CLUSTER RESET makes it a new one");
      roster_.Apply();
      return true;
    }
  }
  if (!roster_.is_removed() || context_.state.is_comparing()) return false;
  // Members do not gossip with a removed node, so it follows the membership by asking for their maps.
  if (roster_.IsMember(from) && roster_.Merge(known)) roster_.Apply();
  return true;
}

// ---- clients ----

// Only members get heartbeats.
void Departure::OnHeartbeat(NodeId from) {
  if (roster_.IsMember(from)) was_member_ = true;
}

void Departure::OnLinkLost(NodeId peer) {
  if (roster_.is_removed()) link_lost_us_[peer] = context_.NowUs();
}

void Departure::Describe(const ClusterView* previous, ClusterView* view) const {
  const bool is_resetting = context_.state.reset != ResetPhase::kNone && !roster_.is_removed();
  view->is_draining = is_resetting || (is_leaving() && drain_.stage() == DrainStage::kRefuses);
  view->redirects = WhoIsRedirected();
  view->is_removal_known = is_removal_known();
  if (roster_.is_removed()) view->serving = WhoServes(previous);
}

// A node that was already removed when it started has no clients that consider it a member.
Redirects Departure::WhoIsRedirected() const {
  if (!was_member_ || !context_.hooks.forwarded) return Redirects::kNone;
  if (roster_.is_removed()) return Redirects::kAll;
  if (!is_leaving()) return Redirects::kNone;
  if (drain_.stage() == DrainStage::kForwards) return Redirects::kClusterClients;
  return drain_.stage() == DrainStage::kRefuses ? Redirects::kAll : Redirects::kNone;
}

// Members close their links to us when they learn of the removal, but accept new ones. So a running member
// has a link most of the time. If no member has one, we are cut off, and the previous answer is our best.
std::set<NodeId> Departure::WhoServes(const ClusterView* previous) const {
  const uint64_t now_us = context_.NowUs();
  std::set<NodeId> serving, served;
  for (const Member& member : roster_.members().Present()) {
    const auto lost = link_lost_us_.find(member.id);
    const bool had_link = lost != link_lost_us_.end() && now_us < lost->second + kRelinkUs;
    if (roster_.linked().contains(member.id) || had_link) serving.insert(member.id);
    if (previous != nullptr && previous->Serves(member.id)) served.insert(member.id);
  }
  return serving.empty() ? served : serving;
}

}  // namespace orrery::replication
