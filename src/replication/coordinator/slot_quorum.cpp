#include "replication/coordinator/slot_quorum.h"

#include <algorithm>
#include <set>

#include "orrery/base/marks.h"
#include "orrery/replication/zone_count.h"
#include "replication/slots/old_incarnations.h"

namespace orrery::replication {

using causality::Actor;
using causality::Dot;
using causality::SlotClock;

SlotQuorum::Node& SlotQuorum::At(NodeId id) {
  for (Node& node : nodes_) {
    if (node.id == id) return node;
  }
  Node node;
  node.id = id;
  return nodes_.emplace_back(std::move(node));
}

SlotQuorum::Rare& SlotQuorum::Node::MakeRare() {
  if (rare == nullptr) rare = std::make_unique<Rare>();
  return *rare;
}

const SlotQuorum::Node* SlotQuorum::Find(NodeId id) const {
  const auto it = std::find_if(nodes_.begin(), nodes_.end(), [&](const Node& node) { return node.id == id; });
  return it == nodes_.end() ? nullptr : &*it;
}

void SlotQuorum::LearnClock(NodeId home, const SlotClock& clock) {
  At(home).holds.Join(clock);
}

void SlotQuorum::LearnDot(NodeId home, const Dot& upto) {
  // Acknowledgements are cumulative and may skip counters, which Advance does not allow.
  At(home).holds.Raise(upto);
}

void SlotQuorum::LearnHint(NodeId fallback, NodeId home, const Dot& upto) {
  At(fallback).MakeRare().hints[home].Raise(upto);
}

void SlotQuorum::Forget(NodeId node) {
  std::erase_if(nodes_, [&](const Node& known) { return known.id == node; });
}

uint64_t SlotQuorum::KnownOf(NodeId home, const Actor& actor) const {
  const Node* node = Find(home);
  return node == nullptr ? 0 : node->holds.Get(actor);
}

uint64_t SlotQuorum::FloorKnownOf(NodeId home, NodeId node) const {
  const Node* known = Find(home);
  return known == nullptr ? 0 : known->holds.FloorOf(node);
}

size_t SlotQuorum::OtherCopies(const Dot& dot) const {
  size_t copies = 0;
  bool hinted = false;
  for (const Node& node : nodes_) {
    copies += node.holds.Covers(dot) ? 1 : 0;
    hinted = hinted || node.has_hints();
  }
  if (!hinted) return copies;
  std::set<NodeId> homes;
  std::set<NodeId> holders;
  for (const Node& node : nodes_) {
    if (node.holds.Covers(dot)) {
      homes.insert(node.id);
      holders.insert(node.id);
    }
    if (!node.has_hints()) continue;
    for (const auto& [home, upto] : node.rare->hints) {
      if (!upto.Covers(dot)) continue;
      homes.insert(home);
      holders.insert(node.id);
    }
  }
  // A fallback with hints for two homes is still only one copy.
  if (ORRERY_MUTATION("copies-counted-by-home")) return homes.size();
  return std::min(homes.size(), holders.size());
}

bool SlotQuorum::HasEnoughZones(const ClusterView& view, std::span<const NodeId> others) {
  ZoneCount zones(view);
  zones.Add(view.self);
  for (const NodeId node : others) zones.Add(node);
  return zones.is_enough_for_writes();
}

bool SlotQuorum::IsInWriteZones(const ClusterView& view, const Dot& dot) const {
  if (!CountsZones(view) || ORRERY_MUTATION("zones-of-copies-not-counted")) return true;
  const auto has_hint = [&](const auto& for_home) { return for_home.second.Covers(dot); };
  absl::InlinedVector<NodeId, 4> holders;
  for (const Node& node : nodes_) {
    if (node.holds.Covers(dot) || (node.has_hints() && std::ranges::any_of(node.rare->hints, has_hint)))
      holders.push_back(node.id);
  }
  return HasEnoughZones(view, holders);
}

void SlotQuorum::Rebase(const SlotClock& clock) {
  base_ = clock;
  base_settled_ = base_.counters().empty();
  unsettled_.clear();
  presumed_ = {};
  ++last_seen_;
}

uint64_t SlotQuorum::Saw(const Dot& dot, uint64_t events) {
  unsettled_.push_back({++last_seen_, dot, dot.counter + 1 - events});
  return last_seen_;
}

uint64_t SlotQuorum::Settle(size_t write_quorum, const ClusterView* view, const Actor& self) {
  const auto on_enough = [&](const Dot& dot) {
    if (view != nullptr && !IsInWriteZones(*view, dot) && BelongsTo(dot.actor, self)) return false;
    return OtherCopies(dot) + 1 >= write_quorum || presumed_.Covers(dot);
  };
  if (!base_settled_) {
    const auto& entries = base_.counters().entries();
    base_settled_ = std::all_of(entries.begin(), entries.end(),
                                [&](const auto& entry) { return on_enough({entry.actor, entry.counter}); });
    if (!base_settled_) return settled_;
  }
  while (!unsettled_.empty() && on_enough(unsettled_.front().dot)) unsettled_.pop_front();
  settled_ = unsettled_.empty() ? last_seen_ : unsettled_.front().sequence - 1;
  return settled_;
}

causality::VersionVector SlotQuorum::Unsettled() const {
  causality::VersionVector newest;
  if (!base_settled_) newest = base_.counters();
  for (const Seen& seen : unsettled_) newest.Raise(seen.dot);
  return newest;
}

uint64_t SlotQuorum::OldestUnsettled(const Actor& actor) const {
  const auto oldest = std::find_if(unsettled_.begin(), unsettled_.end(),
                                   [&](const Seen& seen) { return seen.dot.actor == actor; });
  return oldest == unsettled_.end() ? 0 : oldest->first_counter;
}

void SlotQuorum::Answered(NodeId id, uint64_t probe_id, const SlotClock& theirs, const SlotClock& ours) {
  if (ours.CoversEveryDotOf(theirs)) return AnsweredCurrent(id, probe_id);
  Rare& rare = At(id).MakeRare();
  rare.waiting_probe = std::max(rare.waiting_probe, probe_id);
  rare.waiting_for.Join(theirs);
}

void SlotQuorum::AnsweredCurrent(NodeId id, uint64_t probe_id) {
  Node& node = At(id);
  node.current_probe = std::max(node.current_probe, probe_id);
}

uint64_t SlotQuorum::CurrentUnder(NodeId id) const {
  const Node* node = Find(id);
  return node == nullptr ? 0 : node->current_under;
}

void SlotQuorum::ForgetCurrentUnder() {
  for (Node& node : nodes_) node.current_under = 0;
}

void SlotQuorum::Recheck(const SlotClock& ours) {
  for (Node& node : nodes_) {
    if (node.rare == nullptr || node.rare->waiting_probe <= node.current_probe) continue;
    if (!ours.CoversEveryDotOf(node.rare->waiting_for)) continue;
    node.current_probe = node.rare->waiting_probe;
    node.rare->waiting_for = SlotClock();
  }
}

bool SlotQuorum::IsCurrent(NodeId id, uint64_t probe_id) const {
  const Node* node = Find(id);
  return node != nullptr && node->current_probe >= probe_id;
}

}  // namespace orrery::replication
