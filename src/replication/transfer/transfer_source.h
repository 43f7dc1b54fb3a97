#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "orrery/base/feature_level.h"
#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/protocol/messages.h"
#include "replication/slots/slot_set.h"
#include "replication/transfer/ownership_sync.h"

namespace orrery::replication {

/// Gives this node's placements to the nodes that the ring assigns them to. Drops a slot's rows once its
/// homes have them on disk (docs/internals/cluster.md). Owned by the Shard; used on its loop.
class TransferSource {
 public:
  TransferSource(ShardContext* context, CatchUp* catch_up, Coordinator* coordinator, OwnershipSync* ownership)
      : context_(*context), catch_up_(*catch_up), coordinator_(*coordinator), ownership_(*ownership) {}

  /// Call this when the ring or the slot's owners change.
  void Plan(SlotId slot);

  /// The next Tick answers, if the pace allows, so that many placements share one sync.
  void OnAsk(NodeId from, const TransferAskMessage& ask);
  /// A home has answered our HintOffer with its committed and synced clocks.
  void OnWant(NodeId from, const HintWantMessage& want);
  /// The slot's prepared record is on disk.
  void OnPrepared(SlotId slot);
  void Tick(uint64_t now_us);
  /// Gives away the placements of drained slots. This commit fixes our final clock.
  void BeforeCommit();
  /// Whether this turn's commit must be synced, because a target would wait forever for a lost event.
  bool needs_sync() const { return !given_.empty() && !context_.view->Supports(kUnsyncedGrantsLevel); }
  void AfterCommit();

  /// The number of slots that still have rows here although we are not a home.
  size_t leftovers() const { return leftovers_.size(); }
  /// The number of slots in which we must give a placement away.
  size_t to_give() const { return to_give_.size(); }

 private:
  using PlacementId = std::pair<SlotId, uint8_t>;
  struct Ask {
    NodeId from;
    TransferAskMessage message;
    int rounds_behind = 0;                ///< how often the target has lacked too much, and has not gained
    uint64_t events_behind = UINT64_MAX;  ///< by its latest ask
    bool is_gaining = false;              ///< since the ask before that
  };
  /// Its record is prepared first, while the slot serves as usual and its ask stays in asks_. Then the slot's
  /// commands drain.
  struct Handover {
    TransferAskMessage ask;
    NodeId target;
    bool keeps_a_placement = false;  ///< we stay a home of the slot
    std::optional<uint64_t> drains_until_us = std::nullopt;
  };
  enum class Distance : uint8_t {
    kNear,
    kOnItsWay,  ///< the missing events are sent, but are too large to hand over right away
    kFar,       ///< the target needs an image
  };
  struct Given {
    NodeId target;
    TransferGrantMessage message;
  };

  void PlanGiving(SlotId slot);
  bool HasLeftovers(SlotId slot) const;
  void AnswerAsks();
  bool Answer(Ask* ask);
  bool MayBegin(NodeId from, const TransferAskMessage& ask);
  bool TryToDrain(NodeId target, const TransferAskMessage& ask);
  void CancelUnwanted();
  bool Agrees(SlotId slot, NodeId target, const TransferAskMessage& ask) const;
  Distance DistanceOf(NodeId target, const TransferAskMessage& ask);
  bool KeepsAPlacement(SlotId slot, uint8_t index) const;
  void SendGiven(NodeId target, SlotId slot, uint8_t index, uint64_t version);
  bool IsInUse(SlotId slot, const Handover& handover) const;
  void Give(SlotId slot, const Handover& handover);
  void Cancel(SlotId slot);
  void Drop(SlotId slot);

  ShardContext& context_;
  CatchUp& catch_up_;
  Coordinator& coordinator_;
  OwnershipSync& ownership_;
  /// Keyed by placement, so that two targets in the same slot cannot keep displacing each other.
  std::map<PlacementId, Ask> asks_;
  PlacementId next_ask_{};  ///< where the next tick resumes
  std::map<SlotId, Handover> handovers_;
  SlotSet to_give_;
  std::vector<Given> given_;                      ///< in this turn
  std::map<SlotId, std::set<NodeId>> leftovers_;  ///< and the homes that have synced all their events
  SlotId next_leftover_ = 0;
  uint64_t next_us_ = 0;
};

}  // namespace orrery::replication
