#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/base/prefetch.h"
#include "orrery/base/slot.h"

namespace orrery::ring {

class TokenOrder;

/// A member of the ring. All fields come from the member's own membership entry.
struct RingMember {
  NodeId id;
  uint32_t weight = 1;      ///< share of the data, relative to other members; 0: no data, in no list
  std::string zone{};       ///< nodes of a zone may fail together; empty: the node is a zone by itself
  uint32_t token_seed = 0;  ///< selects the node's tokens (token_seed.h)

  bool operator==(const RingMember&) const = default;
};

/// A run of adjacent slots, both ends included.
struct SlotRange {
  SlotId first = 0;
  SlotId last = 0;

  bool operator==(const SlotRange&) const = default;
};

/// A run of adjacent slots with the same coordinator.
struct CoordinatedRange {
  SlotRange slots;
  NodeId coordinator;
};

/// Which nodes hold which slot. This is strategy 3 of the Dynamo paper (section 6.2): slots of equal size,
/// spread evenly over the nodes. In Orrery, the ring is also a pure function of the members. Nodes that know
/// the same members compute the same ring, on any machine and in whatever order the members are listed.
///
/// No member has more than 1.05 times its fair share of homes, or of slots to coordinate, unless zones or
/// weights leave no choice. When a node joins or leaves, few homes move besides its own.
/// docs/internals/cluster.md explains the algorithm and has measurements.
///
/// Immutable after Build, and usable on any thread.
class Ring {
 public:
  /// A ring without members, in which no slot has a home.
  Ring();
  /// Takes a few milliseconds for ten members and tens of milliseconds for a thousand. With fewer zones than
  /// homes per slot it takes longer, because it then compares all members in every slot.
  /// REQUIRES: ids are distinct and not zero; replication_factor >= 1.
  static Ring Build(std::vector<RingMember> members, int replication_factor);

  /// A copy of the ring in which all other slots have only node 0 ("no node") as homes. Simulations use it to
  /// save the time for slots that they never write to.
  Ring Only(const std::bitset<kSlotCount>& kept) const;

  /// The members with a weight above 0, sorted by id.
  const std::vector<RingMember>& members() const;
  bool Contains(NodeId node) const;
  int replication_factor() const { return replication_factor_; }
  /// The replication factor, or the number of members if that is smaller.
  int homes_per_slot() const { return homes_per_slot_; }

  /// The slot's homes, with the preferred coordinator first. Empty if there are no members. Takes constant
  /// time and allocates nothing.
  std::span<const NodeId> Homes(SlotId slot) const {
    return {lists_.data() + static_cast<size_t>(list_of_slot_[slot]) * homes_per_slot_,
            static_cast<size_t>(homes_per_slot_)};
  }
  void PrefetchHomes(SlotId slot) const { PrefetchBytes(&list_of_slot_[slot], 1); }
  /// The slot's preferred coordinator, or zero if there are no members.
  NodeId Coordinator(SlotId slot) const { return homes_per_slot_ == 0 ? NodeId{} : Homes(slot).front(); }
  bool IsHome(SlotId slot, NodeId node) const;

  /// The nodes that replace absent homes, in order of preference: all members that are not homes, beginning
  /// with zones that have no home. replication/coordinator/preference_list.h uses this order to choose the
  /// nodes that take part in a request.
  std::vector<NodeId> Fallbacks(SlotId slot) const;

  /// The slots whose preferred coordinator is the node, in order.
  std::vector<SlotRange> SlotsOf(NodeId node) const;
  /// The slots of which the node is a home, in order.
  std::vector<SlotRange> SlotsHeldBy(NodeId node) const;
  /// The whole ring, as the longest possible runs of adjacent slots with the same coordinator.
  std::vector<CoordinatedRange> CoordinatedRanges() const;
  uint32_t CoordinatorCount(NodeId node) const;
  uint32_t HomeCount(NodeId node) const;

  /// A hash of all homes, with which nodes and operators can check that two rings are equal.
  uint64_t Fingerprint() const { return fingerprint_; }

 private:
  /// homes: homes_per_slot_ for each slot.
  void SetHomes(std::span<const NodeId> homes);
  std::vector<NodeId> AllHomes() const;
  uint64_t HashHomes() const;

  int replication_factor_ = 1;
  int homes_per_slot_ = 0;
  // Slots with the same homes share one list, so that the ring of a small cluster fits the processor's cache.
  std::vector<NodeId> lists_;  // homes_per_slot_ entries each
  std::vector<uint16_t> list_of_slot_ = std::vector<uint16_t>(kSlotCount);
  std::shared_ptr<const TokenOrder> order_;
  uint64_t fingerprint_ = HashHomes();
};

}  // namespace orrery::ring
