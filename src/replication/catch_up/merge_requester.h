#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "replication/catch_up/early_event.h"
#include "replication/catch_up/merge_staging.h"
#include "replication/catch_up/merge_tree.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// The merges that this shard has asked its peers for: a limited number under way, and the others in a queue.
/// Only fetches the images; CatchUp uses them. A merge that stops leaves no trace. One for which the disk has
/// no room (WriteRoom) drops what it has fetched, and begins again later. Owned by CatchUp; used on
/// the shard's loop.
class MergeRequester {
 public:
  /// The number of images that are collected in memory at the same time.
  static constexpr size_t kUnderWayMax = 8;
  static constexpr uint64_t kPatienceUs = 5'000'000;

  explicit MergeRequester(ShardContext* context) : context_(*context) {}

  enum class What {
    kWhole,    ///< all rows of the image
    kDiffers,  ///< only the rows that differ from ours
  };
  /// Fetches the slot's image from the peer, unless an image of the slot is already being fetched or in the
  /// queue.
  void Want(SlotId slot, NodeId source, What what);
  size_t size() const { return under_way_.size() + waiting_.size() + resting_.size(); }
  /// The peer from which the slot is or will be merged; nullopt if there is no merge.
  std::optional<NodeId> SourceOf(SlotId slot) const;
  bool Has(SlotId slot) const { return IsFetching(slot) || waiting_.contains(slot) || IsResting(slot); }
  bool IsFetching(SlotId slot) const { return under_way_.contains(slot); }
  bool IsResting(SlotId slot) const { return resting_.contains(slot); }

  /// Keeps an event that may follow the image, if one is being fetched. By the end of a long merge, no
  /// backlog may have it any more.
  void Keep(NodeId from, const EventMessage& message);
  /// The slot has got a new event. It may be the deletion for which a merge without room is waiting.
  void OnLaterEvent(SlotId slot);

  struct Fetched {
    NodeId source;
    SlotImage image;
    std::vector<KeyRange> where{KeyRange{}};  ///< the ranges that `image` has, for SlotReplica::Merge
    std::vector<EarlyEvent> early = {};
  };
  /// Returns the image if this was its last part. If the merge ends without an image, the slot is in
  /// TakeStopped.
  std::optional<Fetched> OnPart(NodeId from, const MergePartMessage& part);
  /// Like OnPart, for a merge that compares.
  std::optional<Fetched> OnTree(NodeId from, const MergeTreeMessage& answer);
  void OnPeerDown(NodeId peer);
  /// Part of a frame has arrived. It may belong to an image, so the source is not silent.
  void OnPartOfFrame(NodeId peer);
  /// Gives up merges whose source is silent, and tries those again that had no room.
  void Tick(uint64_t now_us);
  /// Ends the slot's merge.
  void Cancel(SlotId slot);
  /// Returns the slots whose merge has ended without an image since the last call. Other homes must be asked.
  std::vector<SlotId> TakeStopped();
  /// Returns the slots in which a comparison has met unreadable rows of this node since the last call.
  std::vector<std::pair<SlotId, Status>> TakeDamaged() { return std::exchange(damaged_, {}); }

 private:
  /// What the tries that found no room have shown.
  struct Lack {
    size_t bytes_min = 0;  ///< that the image has beyond our rows, unless the source has deleted some
    uint64_t rest_us = 0;  ///< the pause before a new event leads to the next try
  };
  struct UnderWay {
    MergeStaging staging;
    What what = What::kWhole;
    uint64_t begun_us = 0;
    Lack lack = {};
    uint64_t heard_us = 0;
    size_t new_bytes = 0;                       ///< of the fetched rows that we lack
    std::unique_ptr<MergeTree> tree = nullptr;  ///< set once the source compares; watches our replica
    std::vector<EarlyEvent> early = {};
    size_t early_bytes = 0;
  };
  struct Waiting {
    NodeId source;
    What what = What::kWhole;
    Lack lack = {};
  };
  struct Resting {
    Waiting merge;
    uint64_t since_us = 0;
    bool has_source_changed = false;
  };

  void StartWaiting();
  void Request(SlotId slot, UnderWay* merge);
  void Stop(SlotId slot);
  void ReleaseImage(SlotId slot, const UnderWay& merge);
  MergeTree& TreeOf(SlotId slot, UnderWay* merge);
  Fetched Finish(SlotId slot, NodeId source, UnderWay* merge);
  void Count(SlotId slot, size_t bytes);
  bool TakeRoom(SlotId slot, size_t bytes, UnderWay* merge);
  void Rest(SlotId slot);
  bool IsWorthATry(const Resting& resting, uint64_t now_us) const;
  void EndRests(uint64_t now_us);

  ShardContext& context_;
  std::map<SlotId, UnderWay> under_way_;
  std::map<SlotId, Waiting> waiting_;
  std::map<SlotId, Resting> resting_;  ///< after a try that found no room
  std::vector<SlotId> stopped_;
  std::vector<std::pair<SlotId, Status>> damaged_;
};

}  // namespace orrery::replication
