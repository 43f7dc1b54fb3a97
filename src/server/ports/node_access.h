#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/commands/keyspace_counts.h"
#include "orrery/replication/catalog.h"
#include "orrery/replication/cluster_view.h"
#include "orrery/storage/compaction_requests.h"
#include "orrery/types/key_census.h"
#include "server/config/config.h"
#include "server/health/node_health.h"
#include "server/process/memory_budget.h"

namespace orrery::server {

/// The state of this node's replica of a slot.
struct SlotFacts {
  SlotId slot = 0;
  bool is_home = false;
  bool in_service = false;  ///< has finished its first sync and coordinates when its turn comes
  uint64_t rows = 0;
  uint64_t digest = 0;
  std::string clock;     ///< as text, "actor:counter,..."
  uint64_t voided = 0;   ///< entries of the voided set
  uint64_t backlog = 0;  ///< events in the backlog
};

/// Hints kept here for one home.
struct HintFacts {
  NodeId home;
  uint64_t events = 0;
  uint64_t bytes = 0;
};

/// An open link to a peer.
struct LinkFacts {
  NodeId peer;
  bool dialled = false;      ///< by us
  uint64_t up_since_ms = 0;  ///< wall clock
  uint64_t queued_bytes = 0;
};

/// The figures of one loop. Add them up to get those of the node.
struct LoopFacts {
  std::vector<HintFacts> hints;
  std::vector<LinkFacts> links;
  uint64_t slots_held = 0;
  uint64_t slots_in_service = 0;
  uint64_t rows = 0;
  uint64_t backlog_bytes = 0;
  bool writes_stopped = false;  ///< the disk failed: nothing is acknowledged
  std::string writes_stopped_reason;
  /// Counters for INFO's `dynamo` section: "events_made", "probes_sent", ... The names are literals. All
  /// loops list them in the same order, but the first loop has more at the end.
  std::vector<std::pair<std::string_view, uint64_t>> counters;

  /// Returns 0 for an unknown name.
  uint64_t counter(std::string_view name) const;
  /// The sum over all homes.
  HintFacts AllHints() const;
  void Add(const LoopFacts& other);
};

/// The disk that holds the node's rows, as it was last measured.
struct DiskFacts {
  replication::DiskState state = replication::DiskState::kOk;
  uint64_t total_bytes = 0;
  uint64_t free_bytes = 0;
  uint64_t reserve_bytes = 0;
  bool holds_writes = false;  ///< of clients, until the members' disks have caught up
  uint64_t write_holds = 0;   ///< how often that has begun
};

/// The eviction that is in force. Without one, all members have their default.
struct EvictionFacts {
  replication::EvictionPolicy policy;
  uint64_t bytes_max = 0;        ///< `maxmemory`
  uint64_t disk_bytes_max = 0;   ///< a lower limit that the disk sets, or 0
  uint64_t bytes = 0;            ///< the logical bytes of the node's data
  uint64_t uncounted_slots = 0;  ///< of these, `bytes` has only an estimate
};

/// Counters for INFO's `stats` section, since the start or the last ResetCounts().
struct ActivityFacts {
  commands::KeyspaceCounts keyspace;  ///< of commands that ran here, at their slot's coordinator
  uint64_t peer_bytes_received = 0;
  uint64_t peer_bytes_sent = 0;
  uint64_t merges = 0;        ///< slots compared and made equal with another home
  uint64_t repairs = 0;       ///< reads that brought events which this node lacked
  uint64_t evicted_keys = 0;  ///< by this node, as their coordinator

  void Add(const ActivityFacts& other);
};

/// How the server's own commands reach the node. Each loop has one, for use on its thread unless noted. Calls
/// without a callback answer at once from this loop's state. Callbacks run exactly once, on this loop,
/// possibly before the call returns. The caller must ask the loop that owns a slot (slot % loops), and add up
/// the answers of several loops.
class NodeAccess {
 public:
  virtual ~NodeAccess() = default;

  // The cluster.
  virtual replication::ClusterViewPtr View() const = 0;
  /// Whether a disk is full, or a member finds nothing to evict. Cheap enough for every write.
  virtual bool IsOutOfRoom() const = 0;
  /// Any thread.
  virtual EvictionFacts Eviction() const = 0;
  /// Never null. Any thread.
  virtual NodeHealthPtr Health() const = 0;
  virtual uint64_t Incarnation() const = 0;
  /// The slot's current homes, in the order in which they coordinate. Valid until the end of the turn.
  virtual std::span<const NodeId> HomesOf(SlotId slot) const = 0;
  /// While this and View() stay the same, so do the homes of all slots.
  virtual uint64_t OwnershipVersion() const = 0;
  /// All other nodes, in the order in which they serve as fallbacks.
  virtual std::vector<NodeId> FallbacksOf(SlotId slot) const = 0;
  /// Introduces this node to the one at that address, so that one joins the other's cluster. The handshake
  /// continues after done(). kInvalid: the address is malformed.
  virtual void Meet(const std::string& host, uint16_t port, uint16_t peer_port,
                    std::function<void(Status)> done) = 0;
  /// An operator's change to the membership. A refusal is kInvalid, with the reason. kReset may take as long
  /// as leaving the cluster, and closes all connections afterward.
  enum class Operation { kLeave, kForget, kReplace, kWeight, kZone, kReset };
  struct OperationRequest {
    Operation operation = Operation::kLeave;
    NodeId node;  ///< the node to forget or replace
    uint32_t weight = 1;
    std::string zone{};
  };
  virtual void Operate(const OperationRequest& request, std::function<void(Status)> done) = 0;
  /// Cuts this loop's links to exactly these peers, and refuses new ones, until called without them.
  virtual void BlockLinks(const std::set<NodeId>& peers) = 0;

  // The catalog (docs/internals/features.md).
  /// This loop's snapshot; never null. Copy the pointer to keep it. It may be out of date if the node is
  /// starting or was paused, so call AwaitCatalog before you plan a change from it.
  virtual const replication::CatalogPtr& Catalog() const = 0;
  /// Applies the changes atomically and in order. Calls done when they are on this node's disk, and all loops
  /// of all reachable members see them. Waits at most a second for other members.
  /// Errors: kFull (size limit), kUnavailable (this node serves nothing), kIoError (the disk has failed).
  virtual void ChangeCatalog(std::vector<replication::CatalogChange> changes,
                             std::function<void(Status)> done) = 0;
  /// Calls done when all loops see what the reachable members have. Time limit and errors are as above.
  void AwaitCatalog(std::function<void(Status)> done) { ChangeCatalog({}, std::move(done)); }
  /// Calls the function whenever Catalog(), View() or DiskFacts::holds_writes has changed, before anybody
  /// else learns of it.
  virtual void Observe(std::function<void()> observer) = 0;

  // This loop's slots.
  /// Visits every slot.
  virtual LoopFacts Facts() const = 0;
  /// The same without waiting, on any thread. The counters cover every command that has its reply. The
  /// numbers of slots and rows, and the bytes that wait on links, may be a second old.
  virtual LoopFacts PublishedFacts() const = 0;
  /// Does not wait either. Any thread.
  virtual types::KeyTotals CountKeys(types::SlotShare share) const = 0;
  /// REQUIRES: the slot is this loop's.
  virtual SlotFacts DescribeSlot(SlotId slot) const = 0;
  /// Only the row count and digest, which are cheap. Zero if this node is not a home. REQUIRES: as above.
  struct Digest {
    uint64_t digest = 0;
    uint64_t rows = 0;
  };
  virtual Digest SlotDigest(SlotId slot) const = 0;
  /// For WAIT: waits until `replicas` other homes have all writes to these slots of this loop, or for
  /// timeout_ms (0: no limit). Then reports how many do. Any thread may set given_up; done is then not
  /// called. With on_disk (WAITAOF), counts all homes that have synced the writes.
  virtual void AwaitReplicas(const std::vector<SlotId>& slots, uint64_t replicas, bool on_disk,
                             uint64_t timeout_ms, std::shared_ptr<const std::atomic<bool>> given_up,
                             std::function<void(uint64_t)> done) = 0;

  // The node's store; the same through every loop.
  /// Cheap. Any thread.
  virtual DiskFacts DiskSpace() const = 0;
  /// Reads files. Any thread.
  virtual std::map<std::string, uint64_t> StoreProperties() const = 0;
  /// Those of the properties that are at hand without waiting. Any thread.
  virtual std::map<std::string, uint64_t> StoreCounters() const = 0;
  /// Keeps the caches below these sizes, which are at most their settings. Any thread.
  virtual void LimitCaches(const CacheBytes& limits) = 0;
  /// Reports how many keys this node stores in each slot and database. Any thread.
  using KeyCountVisitor = std::function<void(SlotId slot, uint8_t db, const types::KeyCounts& counts)>;
  virtual void VisitKeyCounts(const KeyCountVisitor& visit) const = 0;
  /// Makes a checkpoint in the background, on this node alone.
  virtual void Checkpoint(std::function<void(Status)> done) = 0;
  /// Compacts the store in the background. Returns false if the last such request is not finished.
  virtual bool CompactSoon() = 0;
  /// Cheap. Any thread.
  virtual storage::CompactionRequests Compactions() const = 0;

  /// Empties this loop's cache of committed rows. RocksDB's caches stay.
  virtual void ForgetCachedRows() = 0;
  /// Moves what is in memory to table files, and waits for it.
  virtual Status FlushStore() = 0;
  /// Sets whether this loop purges expired keys in the background.
  virtual void SetActiveExpiry(bool active) = 0;

  /// Cheap: copies counters. Any thread.
  virtual ActivityFacts Activity() const = 0;
  /// CONFIG RESETSTAT: resets Activity(), but not the counters in Facts(). Called on every loop.
  virtual void ResetCounts() = 0;

  /// Settings have changed; called on every loop.
  virtual void OnConfig(const ConfigPtr& config) = 0;
};

}  // namespace orrery::server
