#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/feature_level.h"
#include "orrery/messaging/interest_table.h"
#include "orrery/messaging/packet.h"
#include "orrery/messaging/sync_rounds.h"

namespace orrery::messaging {

/// Where a message comes from.
enum class Source : uint8_t {
  kPublisher,  ///< a client, at any node
  kOwnKey,     ///< a keyspace notification of this node
  kPeerKey,    ///< a keyspace notification of another node
};

struct KeyChange {
  std::string_view key;
  uint64_t writer = 0;     ///< the id of the client that made the change, if it is a tracker on this node
  bool by_prefix = false;  ///< meant for the clients that listen to a prefix, not for those that read the key
  bool by_peer = false;    ///< another node reports it
};

/// Why clients must drop their caches. Nodes send these numbers to each other.
enum class DropCause : uint8_t { kFlush = 0, kFailure = 1 };

/// Receives what is meant for the clients of one loop.
class BusListener {
 public:
  virtual ~BusListener() = default;
  virtual void OnMessage(TopicKind kind, std::string_view name, std::string_view payload, Source source) = 0;
  virtual void OnKeyChanges(std::span<const KeyChange> changes) = 0;
  /// Any cached key may be out of date.
  virtual void OnDropCaches(DropCause cause) = 0;
  /// The bus has become ready, or is no longer flooded.
  virtual void OnReady() = 0;
};

/// The other members of the cluster, as one loop sees them.
struct Peers {
  std::set<NodeId> in_reach;
  bool are_all = true;        ///< no member is missing from in_reach
  bool are_disputed = false;  ///< a missing member may be in reach of another peer
};

/// Carries messages between all loops of all nodes (docs/internals/features.md). Loops tell each other what
/// their clients listen to, so a message goes only to nodes that want it, once to each. What one loop sends
/// arrives in order and at most once.
///
/// Deterministic. One per loop; not thread-safe.
class Bus {
 public:
  using Packet = std::shared_ptr<const std::string>;
  static constexpr uint64_t kTickMs = 100;

  struct Options {
    Endpoint self;
    uint16_t loops = 1;
    int sync_ticks = 7;               ///< how long Sync waits for a silent node
    size_t channels_per_turn = 2048;  ///< of a snapshot or a sweep
    /// Leads to OnPacket on one loop of the node. Packets keep their order, unless the link breaks.
    std::function<void(NodeId to, const Packet& packet)> send = {};
    /// Leads to OnPosted on another loop of this node, in order.
    std::function<void(uint16_t loop, NodeId from, const Packet& packet)> post = {};
  };

  explicit Bus(Options options) : options_(std::move(options)), interests_(options_.self.node) {}
  /// A bus without a listener stays idle: it takes no input.
  void SetListener(BusListener* listener) { listener_ = listener; }

  Endpoint self() const { return options_.self; }
  const InterestTable& interests() const { return interests_; }
  const Peers& peers() const { return peers_; }
  /// False while a starting node still learns what the other members listen to.
  bool is_ready() const { return is_ready_; }
  bool HasTrackingClients() const;
  /// Grows whenever invalidations for this loop may have been lost.
  uint64_t disruptions() const { return disruptions_; }

  // ---- output, which leaves with the next Flush ----

  /// Sets the number of this loop's clients that listen to the topic.
  void SetInterest(TopicKind kind, std::string_view name, uint64_t clients);
  /// Sends the message to the whole cluster, and returns the number of its receivers within the scope. This
  /// loop's listener gets it at once.
  uint64_t Publish(TopicKind kind, std::string_view name, std::string_view payload,
                   Scope counted = Scope::kCluster);
  /// The same for a keyspace notification.
  void PublishKeyEvent(std::string_view channel, std::string_view payload);
  uint64_t CountReceivers(TopicKind kind, std::string_view name, Scope scope);
  /// Whether publishers should wait for a Sync, because others may have fallen behind.
  bool is_congested() const { return published_bytes_ - syncs_.synced_bytes() > kUnsyncedBytesMax; }
  /// Whether others are very far behind. Commands that may publish must then wait.
  bool is_flooded() const { return published_bytes_ > window_end_; }
  /// Whether messages that can wait may go. They leave half of the window to the others. But they do not wait
  /// for a node that has missed the last renewal, because the window then hardly moves.
  bool has_spare_room() const {
    return !is_window_confirmed_ || published_bytes_ + kWindowBytes / 2 < window_end_;
  }
  /// Sends the change to the endpoints, and clears the list.
  void SendKeyChange(std::vector<Endpoint>* to, std::string_view key, const Tracker& writer, bool by_prefix);
  /// Tells every tracking client in the cluster to drop its cache, after a flush. The flush of a database
  /// calls this in thousands of turns. If that would flood the clients that listen to prefixes, the order
  /// waits for a few ticks, and replaces their key changes until then.
  void DropAllCaches() { drops_all_caches_ = true; }
  /// The same, and calls done when all loops in reach have done so. Calls it at once if no client has a
  /// cache.
  void DropAllCachesThen(std::function<void()> done);
  /// The same for the clients of one loop, after a failure.
  void DropCachesAt(Endpoint loop) {
    Send(loop, {.type = Record::Type::kDropCaches, .number = static_cast<uint64_t>(DropCause::kFailure)});
  }
  /// Calls done when all loops in reach have processed everything that this loop has sent so far.
  void Sync(SyncRounds::Done done) { syncs_.Join(std::move(done)); }

  bool has_output() const {
    return !packets_.empty() || !snapshots_out_.empty() || is_drop_due() || syncs_.has_joined() ||
           interests_.has_expired();
  }
  /// May leave new output behind.
  void Flush();

  // ---- input ----

  /// A broken link must show as a call without that peer, even if it is back at once.
  void SetPeers(Peers peers);
  /// The lowest among the members.
  void SetFeatureLevel(uint32_t level) { feature_level_ = level; }
  void OnPacket(NodeId from, const Packet& packet);
  void OnPosted(NodeId from, std::string_view packet);
  /// Call this every kTickMs.
  void Tick();

 private:
  static constexpr uint64_t kUnsyncedBytesMax = 256 << 10;
  static constexpr uint64_t kWindowBytes = 8 << 20;
  static constexpr uint64_t kDropsPerTick = 1000;

  /// The loops of a peer that have sent their snapshot.
  struct SeenLoops {
    std::set<uint16_t> seen;
    bool is_complete = false;

    void Add(uint16_t loop, uint16_t loops) {
      seen.insert(loop);
      is_complete = seen.size() >= loops;
    }
  };

  bool InReach(NodeId node) const { return node == self().node || peers_.in_reach.contains(node); }
  void Send(NodeId node, LoopMask loops, const Record& record);
  void Send(Endpoint to, const Record& record) { Send(to.node, MaskOf(to.loop), record); }
  void Broadcast(const Record& record);
  uint64_t SendMessage(const Record& message, Scope counted);
  void Deliver(NodeId from, const Record& message);
  bool is_drop_due() const { return drops_all_caches_ && recent_drops_ < kDropsPerTick; }
  void SendDrops();
  void BeginSnapshot(NodeId to) { snapshots_out_[to] = {}; }
  bool SendPartOfSnapshot(NodeId to, std::optional<TopicWalk>* walk);
  void EndSnapshot(Endpoint from, uint16_t loops);
  void StartSync();
  void RenewWindow();
  void OnRecord(Endpoint from, uint16_t loops, const Record& record);
  void CheckReadiness();

  const Options options_;
  BusListener* listener_ = nullptr;
  Peers peers_{.in_reach = {}, .are_all = false};
  uint32_t feature_level_ = kCurrentFeatureLevel;
  InterestTable interests_;
  SyncRounds syncs_;
  std::map<NodeId, PacketWriter> packets_;
  std::map<NodeId, std::optional<TopicWalk>> snapshots_out_;  ///< no walk until the first part has left
  std::map<Endpoint, uint64_t> snapshots_in_;                 ///< the epoch that each has begun
  bool drops_all_caches_ = false;
  uint64_t recent_drops_ = 0;  ///< one for each order and each client that listens to a prefix
  uint64_t disruptions_ = 0;
  uint64_t published_bytes_ = 0;
  uint64_t window_end_ = kWindowBytes;  ///< the limit for published_bytes_
  bool is_renewing_window_ = false;
  bool is_window_confirmed_ = true;
  std::vector<Endpoint> receivers_;  ///< reused memory

  bool is_ready_ = false;
  int starting_ticks_ = 0;
  std::map<NodeId, SeenLoops> snapshots_seen_;  ///< until is_ready_
};

}  // namespace orrery::messaging
