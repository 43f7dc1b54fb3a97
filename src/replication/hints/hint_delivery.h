#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "orrery/storage/hint_store.h"
#include "replication/context/shard_context.h"
#include "replication/hints/hint_runs.h"

namespace orrery::replication {

/// Delivers hints to their homes, and deletes them when they are safe there. For each slot, this node offers
/// its hints, the home answers with what it has, and this node sends the events that follow, oldest first.
/// Then it repeats the offer, until no hints are left.
///
/// If the home of a hint is no longer a home of the slot, the hint is offered to all current homes, and
/// deleted when W of them have the event on disk. No hint is deleted because of its age or size. Owned by
/// HintService; used on the shard's loop.
class HintDelivery {
 public:
  static constexpr size_t kOffersMax = 1024;                ///< unanswered, to one home
  static constexpr size_t kSlotBytesMax = size_t{1} << 20;  ///< sent for one HintWantMessage
  static constexpr uint64_t kAgainUs = 200'000;             ///< until an offer without progress is repeated
  static constexpr uint64_t kPatienceUs = 1'000'000;        ///< until an unanswered offer is given up

  HintDelivery(ShardContext* context, storage::HintStore* store, HintRuns* runs)
      : context_(*context), store_(*store), runs_(*runs) {}

  void OnPeerUp(NodeId peer);
  void OnPeerDown(NodeId peer);
  void OnWant(NodeId from, const HintWantMessage& want);
  void Tick(uint64_t now_us);

 private:
  using Key = std::pair<NodeId, SlotId>;
  struct Offer {
    bool under_way = false;
    uint64_t at_us = 0;  ///< under way: when it was made; otherwise: when to make the next one
  };

  /// The linked nodes that should get hints, and for which slots.
  std::map<NodeId, std::set<SlotId>> FindDue() const;
  /// The homes under which the hints for this peer are stored: the peer itself, and former homes of the slot.
  std::vector<NodeId> FiledUnder(NodeId peer, SlotId slot) const;
  bool HasHints(NodeId peer, SlotId slot) const;

  void Refill(NodeId peer, std::set<SlotId> due, uint64_t now_us);
  void ResumeAll(uint64_t now_us);
  void OfferMore(NodeId peer, uint64_t now_us);
  void MakeOffer(NodeId peer, SlotId slot, uint64_t now_us);

  void Drop(NodeId from, const HintWantMessage& want);
  uint64_t SafeAt(NodeId home, SlotId slot, const storage::HintStore::Range& range) const;
  uint64_t OnCurrentHomes(SlotId slot, const storage::HintStore::Range& range) const;
  void TellOfOldIncarnations(NodeId to, const HintWantMessage& want);
  void Deliver(NodeId to, const HintWantMessage& want);
  bool SendFollowing(NodeId to, const HintWantMessage& want);
  size_t ReadStream(NodeId home, SlotId slot, const causality::Dot& first,
                    std::vector<EventMessage>* events) const;

  ShardContext& context_;
  storage::HintStore& store_;
  HintRuns& runs_;
  std::map<Key, Offer> offers_;
  std::map<NodeId, std::set<SlotId>> due_;
  std::map<NodeId, size_t> under_way_;
  uint64_t next_walk_us_ = 0;
};

}  // namespace orrery::replication
