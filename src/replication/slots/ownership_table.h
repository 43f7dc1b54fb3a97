#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"
#include "orrery/ring/ring.h"

namespace orrery::replication {

/// One placement: the right to hold one copy of a slot. A slot has as many placements as homes
/// (docs/internals/cluster.md). Value type.
struct Placement {
  uint64_t version = 0;  ///< 0: assigned by the founders' ring
  NodeId owner;
  /// False until the owner has everything that the previous owner acknowledged. Until then, the placement
  /// counts for W but not for R.
  bool in_service = true;
  /// The previous owner, which gave the placement away. Zero if the owner claimed it from a removed node.
  NodeId source;

  bool operator==(const Placement&) const = default;
};

/// One version of one placement, as it is sent and stored.
struct PlacementRecord {
  SlotId slot = 0;
  uint8_t index = 0;
  Placement placement;

  bool operator==(const PlacementRecord&) const = default;
};

void EncodePlacementRecord(const PlacementRecord& record, Encoder* out);
/// Fails the decoder on anything that EncodePlacementRecord cannot have written.
PlacementRecord DecodePlacementRecord(Decoder* in);

/// Whether `placement` replaces `known`. Both are records of the same placement. The higher version wins. Of
/// two records with the same version and owner, the one in service wins. Two owners have the same version
/// only after two claims, or if a disk went back in time; then the greater node id wins.
bool Supersedes(const Placement& placement, const Placement& known);

/// The owners of all placements. They are the homes of the slots; the ring of the current members only says
/// which nodes should be. Version 0 of a placement comes from the founders' ring, and later versions come
/// from records, which may be merged in any order and repeatedly (a CRDT). Owned by ShardContext, so each
/// loop has its own table.
class OwnershipTable {
 public:
  static constexpr size_t kChunkSlots = 128;
  static constexpr size_t kChunks = kSlotCount / kChunkSlots;
  static constexpr uint8_t kPlacementsMax = 64;
  using Digests = std::array<uint64_t, kChunks>;

  OwnershipTable();

  /// Does nothing if the pointer has not changed.
  void SetFounders(std::shared_ptr<const ring::Ring> founders);
  /// Returns whether the table has changed.
  bool Merge(const PlacementRecord& record);

  /// The distinct owners, in the order of their placements. The first one in reach coordinates the slot. Does
  /// not allocate memory.
  std::span<const NodeId> Owners(SlotId slot) const;
  bool IsOwner(SlotId slot, NodeId node) const;
  /// Prefetches the memory that a call of Owners needs first.
  void PrefetchOwners(SlotId slot) const;
  /// Whether the node owns a placement of the slot that is in service.
  bool InService(SlotId slot, NodeId node) const;
  size_t PlacementCount(SlotId slot) const {
    if (HasRecords(slot)) return slots_[slot].owners.size();
    return founders_ != nullptr ? founders_->homes_per_slot() : 0;
  }
  size_t InServiceCount(SlotId slot) const;
  /// The number of placements that count for R: all but new ones that have never been in service.
  size_t ReadPlacements(SlotId slot) const {
    return HasRecords(slot) ? slots_[slot].read_placements : PlacementCount(slot);
  }
  /// Whether a placement of the slot is not in service yet.
  bool HasPending(SlotId slot) const { return InServiceCount(slot) < PlacementCount(slot); }
  /// The first placement of the node that is not in service. The node may own another one that is.
  std::optional<uint8_t> PendingIndexOf(SlotId slot, NodeId node) const;
  /// One more than the highest index of a placement with an owner.
  uint8_t PlacementsEnd(SlotId slot) const;
  Placement PlacementAt(SlotId slot, uint8_t index) const;
  /// Whether any placement of the slot has a record. If none has, the owners are those of the founders' ring.
  bool HasRecords(SlotId slot) const { return recorded_[slot]; }
  std::vector<PlacementRecord> RecordsOf(SlotId slot) const;
  bool empty() const { return hash_ == 0; }
  /// The number of changes to this table so far.
  uint64_t changes() const { return changes_; }
  /// The slots that have changed since `changes` had this value.
  std::bitset<kSlotCount> ChangedSince(uint64_t changes) const;

  /// The hash of all records; 0 if there are none. Constant time.
  uint64_t Hash() const { return hash_; }
  const Digests& digests() const { return digests_; }
  std::vector<PlacementRecord> RecordsOfChunk(size_t chunk) const;

 private:
  struct Slot {
    std::vector<PlacementRecord> records;  ///< by index
    std::vector<NodeId> owners;            ///< distinct; empty while there are no records
    std::vector<bool> in_service;          ///< by position in `owners`
    size_t read_placements = 0;
    uint64_t last_change = 0;
  };

  void Refresh(SlotId slot);
  std::span<const NodeId> Founders(SlotId slot) const;

  std::shared_ptr<const ring::Ring> founders_;
  std::vector<Slot> slots_;
  std::bitset<kSlotCount> recorded_;  ///< slots with records; saves reading `slots_` for all others
  Digests digests_{};
  uint64_t hash_ = 0;
  uint64_t changes_ = 0;
};

/// A placement that should change hands, according to one ownership table and one ring.
struct PlannedTransfer {
  uint8_t index = 0;
  uint64_t version = 0;  ///< the current version of the placement
  /// The owner of the placement. For a new placement, the owner of the slot's first one.
  NodeId source;
  NodeId target;
  bool is_new = false;  ///< the slot does not have this placement yet

  bool operator==(const PlannedTransfer&) const = default;
};

/// Plans the transfers that hand the slot over to the `wanted` nodes. The i-th placement whose owner is not
/// wanted goes to the i-th wanted node that is not an owner. If there are fewer placements than wanted nodes,
/// new ones are added, one at a time. Pure.
std::vector<PlannedTransfer> PlanTransfers(const OwnershipTable& placements, SlotId slot,
                                           std::span<const NodeId> wanted);

}  // namespace orrery::replication
