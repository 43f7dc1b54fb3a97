#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/hints/hint_service.h"
#include "replication/protocol/messages.h"
#include "replication/transfer/ownership_sync.h"
#include "replication/transfer/reach_check.h"

namespace orrery::replication {

/// Takes the placements that the ring assigns to this node (docs/internals/cluster.md). It copies the slot
/// from the owner, asks for the placement, catches up to the owner's final clock, and enters service. If the
/// owner was removed, it claims the placement once it covers the other homes' clocks and all members' hints.
///
/// The placement records hold all essential state, so transfers resume after a restart. A limited number run
/// at a time. Owned by the Shard; used on its loop.
class TransferTarget {
 public:
  /// Marks our probe ids. The coordinator's ids never grow this large.
  static constexpr uint64_t kProbeBit = uint64_t{1} << 62;

  TransferTarget(ShardContext* context, CatchUp* catch_up, HintService* hints, OwnershipSync* ownership)
      : context_(*context), catch_up_(*catch_up), hints_(*hints), ownership_(*ownership), reach_(context) {}

  /// Call this when the ring or the slot's owners change.
  void Plan(SlotId slot);

  void OnGiven(NodeId from, const TransferGrantMessage& message);
  /// Another home says that it reaches us, or wants to know whether we reach it.
  void OnReach(NodeId from, const ReachCheckMessage& message) {
    may_begin_ |= reach_.OnMessage(from, message);
  }
  /// A home's answer to our HintOffer: its clock.
  void OnWant(NodeId from, const HintWantMessage& want);
  /// A member's answer to our probe: its hints.
  void OnHints(NodeId from, const ProbeReplyMessage& reply);
  /// The slot's clock moved, or its prepared record is on disk.
  void OnAdvanced(SlotId slot);
  /// The slot was emptied, so it no longer covers the clocks of other nodes.
  void OnSlotReset(SlotId slot);
  /// An image of the slot was merged.
  void OnCopied(SlotId slot);
  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer) { reach_.OnPeerDown(peer); }
  void Tick(uint64_t now_us);
  /// Prepares the records of complete transfers, and enacts those that are on disk.
  void BeforeCommit();
  /// Starts more transfers if there is room.
  void AfterCommit() {
    if (!todo_.empty() && may_begin_) BeginMore();
  }

  /// The numbers of transfers that are waiting and running.
  size_t waiting() const { return todo_.size(); }
  size_t under_way() const { return transfers_.size(); }

 private:
  struct Transfer {
    PlannedTransfer handover;
    bool is_ours = false;                      ///< the placement is ours, but not in service yet
    std::optional<causality::SlotClock> last;  ///< covers every event that the source acknowledged
    uint64_t next_us = 0;
    uint64_t first_probe = 0;        ///< of a claim; answers to this probe and later ones count
    std::set<NodeId> homes_covered;  ///< of a claim
    std::set<NodeId> hints_covered;
  };

  bool PlanOwn(SlotId slot);
  void Cancel(SlotId slot);
  void Forget(SlotId slot);
  void Begin(SlotId slot, const PlannedTransfer& handover, bool is_ours);
  void BeginMore();
  void Push(SlotId slot, Transfer* transfer, uint64_t now_us);
  bool IsRemoved(NodeId node) const;
  bool IsClaim(const Transfer& transfer) const;
  void PushClaim(SlotId slot, Transfer* transfer);
  bool MayClaim(SlotId slot, const Transfer& transfer) const;
  bool IsReady(SlotId slot, const Transfer& transfer) const;
  const causality::SlotClock& ClockOf(SlotId slot) const;

  ShardContext& context_;
  CatchUp& catch_up_;
  HintService& hints_;
  OwnershipSync& ownership_;
  std::map<SlotId, Transfer> transfers_;
  std::set<SlotId> todo_;
  ReachCheck reach_;
  bool may_begin_ = true;  ///< false until a change may let another transfer start
  SlotSet checks_;         ///< transfers that may be complete
  uint64_t next_probe_ = kProbeBit;
};

}  // namespace orrery::replication
