// Operators' actions on the members of a cluster that holds data.

#include <algorithm>

#include "simulation/cluster.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kAgainUs = 500'000;

}  // namespace

bool Cluster::Join() {
  if (used_ == nodes_.size()) return false;
  const std::vector<size_t> known = Joined();
  if (known.empty()) return false;
  const auto any = [&] { return known[random_.Below(known.size())]; };
  const size_t node = used_++;
  const uint64_t dice = random_.Below(4);
  if (dice == 0) {
    nodes_[any()]->seeds().insert(node);
  } else {
    nodes_[node]->seeds().insert(any());
    if (dice == 3) nodes_[node]->seeds().insert(any());
  }
  members_.push_back(node);
  Note("join", node, dice, [&] { return NodeName(node) + (dice == 0 ? " is met" : " by its seeds"); });
  StartNode(node);
  SeeThatItJoins(node);
  return true;
}

// The member that the newcomer was to join through may be lost, perhaps before it told the others. Then the
// newcomer gets another seed.
void Cluster::SeeThatItJoins(size_t index) {
  scheduler_.After(4 * kAgainUs, [this, index] {
    if (!IsMember(index)) return;
    const bool has_joined =
        nodes_[index]->up() && nodes_[index]->view().founders != nullptr && IsKnown(index);
    if (has_joined) return;
    const std::vector<size_t> joined = Joined();
    const size_t seed = joined.empty() ? index : joined[random_.Below(joined.size())];
    if (seed != index && nodes_[index]->seeds().insert(seed).second) OnPeersChanged(index);
    if (seed != index) MeetIfNoneBelongs(seed, index);
    SeeThatItJoins(index);
  });
}

// A lone founder without data waits like a newcomer if it restarts with other nodes as its seeds. Then all
// nodes wait, until the operator sends CLUSTER MEET.
void Cluster::MeetIfNoneBelongs(size_t index, size_t other) {
  const auto waits = [this](size_t i) {
    return nodes_[i]->up() && !nodes_[i]->paused() && nodes_[i]->view().awaits_meeting;
  };
  if (!std::ranges::all_of(members_, waits)) return;
  SimNode& node = *nodes_[index];
  const membership::Member* met = node.view().Find(nodes_[other]->id());
  if (met == nullptr) return;
  Note("meet", index, other, [&] { return NodeName(index) + " " + NodeName(other); });
  node.Run(0, [&] { node.control().OnMet(met->host, met->peer_port); });
}

// Leaves out newcomers that are still waiting to be met: two of them would found a cluster of their own.
std::vector<size_t> Cluster::Joined() {
  std::vector<size_t> joined;
  for (size_t i : members_) {
    if (i < options_.nodes || KnowsFounders(i)) joined.push_back(i);
  }
  return joined;
}

bool Cluster::IsKnown(size_t node) {
  return std::all_of(members_.begin(), members_.end(), [&](size_t i) {
    return !nodes_[i]->up() || nodes_[i]->view().Find(nodes_[node]->id()) != nullptr;
  });
}

// Operators make sure that enough other members have a share. If the node refuses to leave, nothing has
// changed.
void Cluster::Leave(size_t index) {
  SimNode& node = *nodes_[index];
  if (!node.up() || node.paused() || Sharing(index) < options_.n) return;
  bool granted = false;
  node.Run(0, [&] { granted = node.control().Leave().ok(); });
  if (!granted) return;
  Note("leave", index, 0, [&] { return NodeName(index); });
  std::erase(members_, index);
  leaving_.insert(index);
  StopWhenLeft(index);
}

// A crash may make the node forget the request before it was on disk. Then the operator repeats it.
void Cluster::StopWhenLeft(size_t index) {
  scheduler_.After(kAgainUs, [this, index] {
    SimNode& node = *nodes_[index];
    if (!node.up() || node.paused()) return StopWhenLeft(index);
    if (!node.HasLeft()) {
      node.Run(0, [&] { (void)node.control().Leave(); });
      if (Sharing(SIZE_MAX) < options_.n) MakeRoomForPlacements();
      return StopWhenLeft(index);
    }
    Note("left", index, 0, [&] { return NodeName(index); });
    if (watcher_ != nullptr) watcher_->OnLeft(index);
    CrashNode(index, SIZE_MAX, 20'000);
    off_.insert(index);
    leaving_.erase(index);
    gone_.insert(index);
    RemoveGone(index, false);
  });
}

// Several nodes that were told to leave or to give up their share at the same moment may all have agreed.
// Then another node gets its share back, or a new node is added.
void Cluster::MakeRoomForPlacements() {
  const auto rests = [this](size_t i) {
    return nodes_[i]->up() && !nodes_[i]->paused() && nodes_[i]->weight() == 0;
  };
  const auto found = std::find_if(members_.begin(), members_.end(), rests);
  if (found == members_.end()) {
    Join();
    return;
  }
  Note("share again", *found, 1, [&] { return NodeName(*found); });
  nodes_[*found]->SetWeight(1);
}

bool Cluster::Replace(size_t index, bool comes_back) {
  const std::vector<size_t> joined = Joined();
  const bool others_have = std::any_of(joined.begin(), joined.end(), [&](size_t i) { return i != index; });
  if (used_ == nodes_.size() || !others_have || !IsKnown(index)) return false;
  Note("replace", index, comes_back, [&] { return NodeName(index); });
  if (watcher_ != nullptr) watcher_->OnDiskGone(index);
  CrashNode(index, 0, 1'000'000);
  std::erase(members_, index);
  Join();
  gone_.insert(index);
  off_.insert(index);
  RemoveGone(index, comes_back);
  return true;
}

// Repeats the request, each time at a random member, until all members know. A member that loses its disk or
// its process may forget the request.
void Cluster::RemoveGone(size_t index, bool comes_back) {
  scheduler_.After(kAgainUs, [this, index, comes_back] {
    const NodeId node = nodes_[index]->id();
    const auto all = [&](const auto& says) {
      return std::ranges::all_of(members_, [&](size_t i) {
        return nodes_[i]->up() && !nodes_[i]->view().HasDiskFailed(nodes_[i]->id()) &&
               says(nodes_[i]->view());
      });
    };
    const bool all_know =
        all([&](const replication::ClusterView& view) { return view.removed.contains(node); });
    // If the node died before the remaining members learned about it, there is nothing to remove.
    const bool all_never_heard = all([&](const replication::ClusterView& view) {
      return !view.removed.contains(node) &&
             std::none_of(view.members.begin(), view.members.end(),
                          [&](const auto& member) { return member.id == node; });
    });
    if (!all_know && !all_never_heard) {
      SimNode& asked = *nodes_[members_[random_.Below(members_.size())]];
      const bool forget = members_.size() < options_.n || random_.Below(2) == 0;
      if (asked.up() && !asked.paused()) {
        asked.Run(0, [&] { (void)(forget ? asked.control().Remove(node) : asked.control().Replace(node)); });
      }
      return RemoveGone(index, comes_back);
    }
    Note("removed", index, 0, [&] { return NodeName(index); });
    gone_.erase(index);
    // A node that was never removed would simply join again.
    if (comes_back && all_know) ComeBack(index);
  });
}

// The removed node runs until everything heals. The others have to tell it that it was removed.
void Cluster::ComeBack(size_t index) {
  scheduler_.After(1 + random_.Below(3'000'000), [this, index] {
    if (healed_) return;
    unwanted_.insert(index);
    off_.erase(index);
    StartNode(index);
  });
}

size_t Cluster::Sharing(size_t except) const {
  return static_cast<size_t>(std::count_if(members_.begin(), members_.end(),
                                           [&](size_t i) { return i != except && nodes_[i]->weight() > 0; }));
}

std::string Cluster::Unsettled() const {
  if (!leaving_.empty()) return NodeName(*leaving_.begin()) + " is still leaving";
  if (!gone_.empty()) return NodeName(*gone_.begin()) + " is still to be removed";
  for (size_t i : unwanted_) {
    if (nodes_[i]->up() && !nodes_[i]->view().is_removed)
      return NodeName(i) + " does not know that it was removed";
  }
  return {};
}

}  // namespace orrery::simulation
