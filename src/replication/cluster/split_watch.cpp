#include "replication/cluster/split_watch.h"

#include <string>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// How long gossip may take to tell us about a new member of our own cluster.
constexpr uint64_t kGossipPatienceUs = 5'000'000;

}  // namespace

void SplitWatch::OnRefusal(NodeId peer) {
  if (roster_.Knows(peer) || ORRERY_MUTATION("other-clusters-unnoticed")) return;
  const bool is_new = suspects_.try_emplace(peer, Suspect{.since_us = context_.NowUs()}).second;
  if (is_new) context_.Send(peer, ControlKind::kAskMembers);
}

void SplitWatch::AskAgain() {
  std::erase_if(suspects_, [this](const auto& entry) { return roster_.Knows(entry.first); });
  for (const auto& [peer, suspect] : suspects_) context_.Send(peer, ControlKind::kAskMembers);
}

bool SplitWatch::IsForeign(const Suspect& suspect, const membership::MembershipMap& known) const {
  if (context_.state.phase != StartPhase::kReady || roster_.is_removed()) return false;
  return !roster_.KnowsAnyOf(known) || context_.NowUs() >= suspect.since_us + kGossipPatienceUs;
}

void SplitWatch::OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state) {
  const auto found = suspects_.find(from);
  const membership::Member* sender = known.Find(from);
  if (found == suspects_.end() || sender == nullptr || roster_.Knows(from)) return;
  Suspect& suspect = found->second;
  suspect.foreign.reset();
  if (sender_state != SenderState::kServes || !IsForeign(suspect, known)) return;
  suspect.foreign = ForeignNode{from, sender->host, sender->client_port, known.Present().size()};
  if (context_.NowUs() < suspect.warn_at_us) return;
  suspect.warn_at_us = context_.NowUs() + kWarningIntervalUs;
  context_.hooks.warn(suspect.foreign->Describe() +
                      ". Clients of one cluster do not see the writes of the other. Decide which one stays, "
                      "save what you need from the other, and start its nodes with empty directories");
}

std::vector<ForeignNode> SplitWatch::Foreigners() const {
  std::vector<ForeignNode> nodes;
  for (const auto& [peer, suspect] : suspects_) {
    if (suspect.foreign && !roster_.Knows(peer)) nodes.push_back(*suspect.foreign);
  }
  return nodes;
}

}  // namespace orrery::replication
