#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/replica/readable_rows.h"

namespace orrery::replication {

/// Serves images of slots to peers that merge from this node. An image is a consistent snapshot of the slot's
/// rows, clock and voided set. It is sent in parts. If it is large and the peer has rows, hashes of ranges
/// are sent first, and then the rows that the peer asks for; MergeTree is the other side.
///
/// A snapshot can only be taken just after a commit, when the store has nothing pending, so the first request
/// waits for the end of the turn. If a slot is set aside, its image has what can be read, and says what
/// cannot. Nodes that are not homes yet are served at the pace of transfers. Each image holds a snapshot, so
/// their number is limited, and idle ones are dropped. Owned by CatchUp; used on the shard's loop.
class MergeSource {
 public:
  static constexpr size_t kImagesMax = 64;
  static constexpr uint64_t kIdleUs = 30'000'000;

  explicit MergeSource(ShardContext* context) : context_(*context) {}

  void OnRequest(NodeId from, const MergeRequestMessage& request);
  void OnAsk(NodeId from, const MergeAskMessage& ask);
  /// Lets the store get ready for the snapshots, a slice in each turn.
  void BeforeCommit();
  bool is_preparing() const { return !unprepared_.empty(); }
  /// Takes the snapshots that this turn's requests need, and sends their first parts.
  void AfterCommit();
  void OnPeerDown(NodeId peer);
  void Tick(uint64_t now_us);
  size_t images() const { return images_.size(); }

  /// Returns the slots in which this node has met unreadable rows while serving images since the last call.
  std::vector<std::pair<SlotId, Status>> TakeDamaged() { return std::exchange(damaged_, {}); }

 private:
  using Key = std::pair<NodeId, SlotId>;
  /// A message that the pace of transfers holds back.
  struct Late {
    NodeId from;
    std::variant<MergeRequestMessage, MergeAskMessage> message;
  };
  struct Image {
    uint64_t merge_id = 0;
    uint32_t next_part = 0;
    uint64_t used_us = 0;
    causality::SlotClock clock;
    causality::VoidedSet voided;
    std::shared_ptr<const storage::Snapshot> snapshot;
    /// Reads from `snapshot`, so it must be destroyed first. Null if the image is being compared.
    std::unique_ptr<ReadableRows> rows;
  };

  void Fix(const Key& key, const MergeRequestMessage& request,
           const std::shared_ptr<const storage::Snapshot>& snapshot);
  Result<bool> IsWorthComparing(const Image& image, SlotId slot) const;
  void SendRoot(const Key& key, const MergeRequestMessage& request, Image* image);
  void SendTree(const Key& key, Image* image, const std::vector<MergeAskMessage::Want>& wants,
                MergeTreeMessage* answer);
  void DropDamaged(const Key& key, uint64_t merge_id, const Status& damage);
  void SendPart(const Key& key, Image* image);
  Status FillPart(Image* image, MergePartMessage* part) const;
  void SendGone(NodeId to, SlotId slot, uint64_t merge_id);
  bool IsTransfer(const Key& key) const { return !context_.IsHome(key.second, key.first); }
  bool MustWait(const Key& key);
  void Serve(NodeId from, const MergeRequestMessage& request);
  void Serve(NodeId from, const MergeAskMessage& ask);
  void Count(const Key& key, size_t bytes);

  ShardContext& context_;
  std::map<Key, MergeRequestMessage> asked_;  ///< requests for part 0 that wait for a commit or for the pace
  SlotSet unprepared_;                        ///< slots of asked_ whose snapshot would still take long
  size_t preparing_turns_ = 0;
  std::map<Key, Image> images_;
  std::deque<Late> late_;
  std::vector<std::pair<SlotId, Status>> damaged_;
};

}  // namespace orrery::replication
