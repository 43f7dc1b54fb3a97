#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/replication/cluster_view.h"
#include "orrery/replication/pending_request.h"
#include "replication/context/patience.h"
#include "replication/context/peer_time.h"
#include "replication/context/rests.h"
#include "replication/context/shard_environment.h"
#include "replication/context/shard_options.h"
#include "replication/context/shard_stats.h"
#include "replication/context/transfer_pace.h"
#include "replication/context/work_meter.h"
#include "replication/context/write_room.h"
#include "replication/slots/frozen_incarnations.h"
#include "replication/slots/given_back.h"
#include "replication/slots/old_incarnations.h"
#include "replication/slots/ownership_table.h"
#include "replication/slots/prune_candidates.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// What the parts of a shard share: the constant environment, and the status of the cluster and its slots.
/// Every part may read the status, but each piece of it has a single writer. Owned by the Shard; used on its
/// loop.
struct ShardContext : ShardEnvironment {
  // Written by Shard.
  ShardOptions options;
  ClusterViewPtr view;
  /// Peers with a link. A node is in reach if it has a link and is alive in the view.
  std::set<NodeId> linked;
  Patience patience;
  PeerTime peer_time;
  Rests rests;

  // Written by OwnershipSync.
  OwnershipTable placements;
  /// False while this node waits to learn the placements from another member, after starting or joining.
  bool placements_compared = true;
  /// Slots with a placement that is not in service yet, and when this node learned of it.
  std::map<SlotId, uint64_t> pending_since_us;

  // Written by TransferTarget.
  /// Slots that this node copies because it is taking a placement of them. It applies their events and
  /// images, but acknowledges nothing and answers no probes.
  SlotSet taking;
  /// The slots in `taking`, and those in which this node owns a placement that is not in service yet.
  SlotSet transferring;

  // Written by TransferSource.
  /// Slots whose placement this node is about to give away. It starts no commands for them.
  SlotSet draining;

  // Written by LongCommands.
  /// Slots whose command takes a break. They must not change.
  SlotRota paused;

  // Written by CatchUp.
  /// Slots whose MergeWalk takes a break. They must not change either.
  SlotRota walked;

  // Written by IncarnationPruner.
  NodeIncarnations incarnations;
  FrozenIncarnations frozen;

  // Collectors. Any part may report to them.
  ShardStats stats;
  WorkMeter work;
  WriteRoom room;
  TransferPace pace{50'000};
  PruneCandidates prune_candidates;
  GivenBack given_back;  ///< by this node; see GiveBack

  bool InReach(NodeId node) const {
    return node == self.node || (linked.contains(node) && view->IsAlive(node));
  }
  /// Whether this node's disk can take data that another node could take as well: hints and new slots.
  bool HasRoom() const { return view->HasRoom(self.node); }
  /// The slot stays behind for lack of room. That counts for the next few seconds.
  void NoteLackOfRoom(SlotId slot);
  /// The extra time that a message of this size may take, compared with a small one.
  static uint64_t TransportUs(size_t bytes) { return bytes / kBytesPerUsMin; }
  /// Must be the same on all nodes, because both ends of a link calculate with it.
  static constexpr uint64_t kBytesPerUsMin = 16;
  /// The time limit of the request: its own, or the configured one plus an allowance for its size.
  uint64_t TimeoutUs(const Request& request) const {
    if (request.timeout_ms != 0) return request.timeout_ms * uint64_t{1000};
    return options.request_timeout_us + TransportUs(RequestBytes(request) + request.implied_bytes);
  }
  /// The time to compare the request's deadline with. A limit that a client has chosen counts real time.
  uint64_t LimitClockUs(const Request& request, uint64_t now_us) const {
    return request.timeout_ms != 0 && !request.traits.blocks ? now_us : patience.ClockUs(now_us);
  }
  uint64_t DeadlineUs(const Request& request, uint64_t now_us) const {
    return LimitClockUs(request, now_us) + TimeoutUs(request);
  }
  /// At least this much real time passes until the deadline, because its clock never runs faster.
  uint64_t TimeLeftUs(const Request& request, uint64_t deadline_us, uint64_t now_us) const {
    return deadline_us - std::min(LimitClockUs(request, now_us), deadline_us);
  }
  bool IsOverdue(const PendingRequest& pending, uint64_t now_us) const {
    return LimitClockUs(pending.request, now_us) >= pending.deadline_us;
  }
  /// The maximum age at which a forwarded request is run.
  uint64_t AgeMaxUs(const Request& request) const {
    // Both ends must agree, and earlier releases count only the arguments.
    const size_t bytes = view->Supports(kPiecesLevel) ? RequestBytes(request) : request.args.bytes();
    return options.forward_age_max_ms * 1000 + TransportUs(bytes);
  }
  /// The monotonic clock, in milliseconds.
  uint64_t NowMs() const { return clock->MonotonicUs() / 1000; }
  causality::HybridTime NextHybridTime(uint64_t wall_ms) const {
    if (view->members.size() == 1 || ORRERY_MUTATION("writes-stamped-by-a-wrong-clock"))
      return hybrid->Next(wall_ms);
    return hybrid->Next(peer_time.Correct(wall_ms, options.max_clock_ahead_ms, *clock));
  }
  /// The time for the node's own limits.
  uint64_t PatientNowUs() const { return patience.ClockUs(clock->MonotonicUs()); }
  /// The time since the entry node sent the request; 0 for a request of our own clients.
  uint64_t AgeMs(const Request& request) const {
    if (request.sent_ms == 0) return 0;
    const uint64_t now_ms = NowMs();
    return request.sent_ms > now_ms ? 0 : now_ms - request.sent_ms;
  }
  bool IsTooOld(const Request& request, uint64_t grace_us = 0) const {
    return AgeMs(request) * 1000 > AgeMaxUs(request) + grace_us;
  }
  /// Whether the request must go back to its sender, because it would overtake one that did, or because it is
  /// too old. The sender of an old request may have turned to another coordinator, so no node may run it.
  bool MustGiveBack(const Request& request) const {
    if (request.sent_ms == 0) return false;
    return IsTooOld(request) || given_back.Has(request.entry, request.slot);
  }
  /// The response for a forwarded request that this node does not run. The sender will try again.
  Response GiveBack(const Request& request);
  /// The slot's homes: the owners of its placements. The first one in reach coordinates.
  std::span<const NodeId> Homes(SlotId slot) const { return placements.Owners(slot); }
  /// The other members, in the order in which they replace homes that are out of reach.
  std::vector<NodeId> Fallbacks(SlotId slot) const;
  bool IsHome(SlotId slot) const { return IsHome(slot, self.node); }
  bool IsHome(SlotId slot, NodeId node) const { return placements.IsOwner(slot, node); }
  /// Whether the node is a home whose placement is in service, and thus answers reads.
  bool InService(SlotId slot) const { return InService(slot, self.node); }
  bool InService(SlotId slot, NodeId node) const { return placements.InService(slot, node); }
  /// Whether long work has the slot's rows, so that commands and events must wait.
  bool IsOccupied(SlotId slot) const {
    return IsPaused(slot) || walked.Contains(slot) || slots->IsUnfinished(slot);
  }
  /// Ask this before a paused command goes on, and before the next piece or slice of an event or a merge.
  bool TryLongStep() {
    return rests.TryStep(clock->MonotonicUs()) || ORRERY_MUTATION("long-work-never-rests");
  }
  bool IsPaused(SlotId slot) const { return paused.Contains(slot); }
  /// Whether this node applies events of the slot.
  bool Takes(SlotId slot) const { return IsHome(slot) || taking.Contains(slot); }
  /// Whether this node may start commands for the slot. It may not while its own placement changes hands.
  bool MayCoordinate(SlotId slot) const {
    if (draining.Contains(slot)) return false;
    return !placements.HasRecords(slot) || !IsHome(slot) || InService(slot);
  }
  /// Whether commands should still wait for a placement that is not in service yet.
  bool IsPatientWith(SlotId slot) const;
  /// The quorums of the slot: as requested or, if that is 0, as configured; capped at the number of
  /// placements.
  size_t R(SlotId slot, uint8_t requested = 0) const;
  size_t W(SlotId slot, uint8_t requested = 0) const;
  /// Sends the slot's placement records to a peer whose own records seem to be out of date.
  void TellPlacements(NodeId peer, SlotId slot) const;
  void PostToOtherLoops(NodeId from, const Message& message) const;
  /// What counts as being on disk. With `appendfsync everysec`, this may lag behind what is committed.
  const causality::SlotClock& OnDisk(const SlotReplica& replica) const {
    return options.sync == SyncPolicy::kEverySecond ? replica.synced() : replica.clock();
  }
};

}  // namespace orrery::replication
