#include "replication/cluster/founding.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

constexpr size_t kSeedsShownMax = 5;

// Whether the owner of the map has left a cluster, or has heard of one with data.
bool ShowsCluster(const membership::MembershipMap& map, NodeId owner) {
  const auto shows = [owner](const auto& entry) {
    const membership::Member& member = entry.second;
    return member.has_data || (member.id == owner && member.state != membership::MemberState::kUp);
  };
  return map.Founders() != nullptr || std::any_of(map.entries().begin(), map.entries().end(), shows);
}

std::string ListOfSeeds(const std::set<std::string>& seeds) {
  std::string list;
  size_t shown = 0;
  for (const std::string& seed : seeds) {
    if (shown++ == kSeedsShownMax) return list + " and others";
    list += (list.empty() ? "" : ", ") + seed;
  }
  return list;
}

}  // namespace

// ---- what the others say ----

void Founding::OnPeerUp(NodeId peer) const {
  if (context_.state.awaits_meeting()) SendVote(peer);
}

void Founding::OnPeerDown(NodeId peer) {
  if (!ORRERY_MUTATION("absent-founders-count")) standings_.erase(peer);
  objectors_.erase(peer);
}

void Founding::OnMembers(NodeId from, const membership::MembershipMap& known, SenderState sender_state) {
  const bool is_newcomer = sender_state == SenderState::kAwaitsMeeting && !ShowsCluster(known, from);
  if (!is_newcomer) {
    standings_[from] = Standing::kKnowsCluster;
  } else {
    standings_[from] = known.Find(roster_.self()) != nullptr ? Standing::kAcquainted : Standing::kNewcomer;
  }
}

// Earlier releases send no votes. Their newcomers count as founders that agree.
void Founding::OnVote(NodeId from, std::string_view bytes) {
  if (bytes.size() != 1) return;
  if (static_cast<Vote>(bytes.front()) == Vote::kAgrees) {
    objectors_.erase(from);
  } else if (!ORRERY_MUTATION("objections-ignored")) {
    objectors_.insert(from);
  }
}

// ---- our vote ----

// A node without seeds waits only if it was taken out of a cluster. That cluster may still exist.
void Founding::UpdateVote() {
  const bool agrees = context_.options.has_seeds() && AreEnough(Newcomers());
  if (std::exchange(agrees_, agrees) != agrees) RepeatVote();
}

void Founding::RepeatVote() const {
  for (NodeId peer : roster_.linked()) SendVote(peer);
}

void Founding::SendVote(NodeId to) const {
  const Vote vote = agrees_ ? Vote::kAgrees : Vote::kObjects;
  context_.Send(to, ControlKind::kVote, std::string(1, static_cast<char>(vote)));
}

// ---- the rule ----

bool Founding::IsNewcomer(NodeId peer) const {
  const auto found = standings_.find(peer);
  return found != standings_.end() && found->second != Standing::kKnowsCluster;
}

bool Founding::IsAcquainted(NodeId peer) const {
  const auto found = standings_.find(peer);
  return found != standings_.end() && found->second == Standing::kAcquainted && roster_.IsMember(peer);
}

SeedBook::Filter Founding::Newcomers() const {
  return [this](NodeId peer) { return IsNewcomer(peer); };
}

bool Founding::KnowsOfCluster() const {
  const auto knows = [](const auto& entry) { return entry.second == Standing::kKnowsCluster; };
  return ShowsCluster(roster_.members(), roster_.self()) ||
         std::any_of(standings_.begin(), standings_.end(), knows);
}

size_t Founding::Expected() const {
  const ClusterOptions& options = context_.options;
  if (options.expected_founders != 0) return options.expected_founders;
  if (!seeds_.IsOpenEnded() || ORRERY_MUTATION("first-address-of-a-name-founds")) return 1;
  return std::max<size_t>(2, options.replication_factor);
}

size_t Founding::CountWith(const SeedBook::Filter& counts) const {
  const auto is_counted = [&](const auto& entry) { return counts(entry.first); };
  return 1 + static_cast<size_t>(std::count_if(standings_.begin(), standings_.end(), is_counted));
}

// While a seed is missing, only seeds count. Nodes that were started to join it must not take its place.
bool Founding::AreEnough(const SeedBook::Filter& counts) const {
  if (KnowsOfCluster() || CountWith(counts) < Expected()) return false;
  if (seeds_.Missing(counts).empty() || ORRERY_MUTATION("founded-without-all-seeds")) return true;
  if (context_.options.expected_founders == 0) return false;
  const std::set<NodeId> seeds = seeds_.Nodes();
  const auto is_counted_seed = [&](NodeId peer) {
    return counts(peer) && (seeds.contains(peer) || ORRERY_MUTATION("joiners-replace-seeds"));
  };
  return CountWith(is_counted_seed) >= Expected();
}

bool Founding::IsGathered() const {
  return IsSeed() && AreEnough(Newcomers());
}

bool Founding::IsComplete() const {
  return seeds_.Nodes().size() > 1 && !seeds_.IsOpenEnded() && seeds_.Missing(Newcomers()).empty();
}

// Several founders may decide at once. They found the same cluster, because each is in the others' maps.
// Every other linked node gets time to answer and to introduce itself, too. It may be a member, and otherwise
// our first write could lock it out.
bool Founding::MayFound() const {
  const auto is_acquainted = [this](NodeId peer) { return IsAcquainted(peer); };
  if (!std::all_of(roster_.linked().begin(), roster_.linked().end(), is_acquainted)) return false;
  return IsSeed() &&
         AreEnough([this](NodeId peer) { return IsNewcomer(peer) && !objectors_.contains(peer); });
}

std::string Founding::WhyNot() const {
  if (!IsSeed()) return "";
  if (KnowsOfCluster())
    return "A cluster exists, but has not admitted this node. Check its members and their logs";
  if (IsGathered()) return "Other founders are not ready. See their RING STATUS";
  const auto missing = seeds_.Missing([this](NodeId peer) { return standings_.contains(peer); });
  const std::string lack = missing.empty() ? "Only " + std::to_string(CountWith(Newcomers())) + " of " +
                                                 std::to_string(Expected()) + " founders are here"
                                           : "No answer from " + ListOfSeeds(missing);
  return lack +
         ". Start the missing nodes: they may hold a cluster's data. To found a new, empty cluster without "
         "them, run CONFIG SET expected-founders 1 on one node";
}

}  // namespace orrery::replication
