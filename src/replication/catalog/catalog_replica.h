#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orrery/base/codec.h"
#include "orrery/replication/catalog.h"
#include "orrery/runtime/clock.h"
#include "orrery/storage/row_store.h"

namespace orrery::replication {

/// This node's copy of the catalog. It stores changes, pushes them to its peers, and fetches what it has
/// missed (docs/internals/features.md). Owned by ClusterControl; runs on the first loop. Ignores malformed
/// messages.
class CatalogReplica {
 public:
  using Done = std::function<void(const Status&)>;
  struct Hooks {
    /// Sends after this turn's commit, in order.
    std::function<void(NodeId to, const std::string& bytes)> send;
    /// Whether we may exchange entries with the node.
    std::function<bool(NodeId)> is_member;
    /// These two are described in ClusterHooks.
    std::function<void()> sync_turn;
    std::function<void(const CatalogPtr&, Done)> publish;
  };

  CatalogReplica(NodeId self, CatalogPtr stored, size_t bytes_max, storage::RowStore* store,
                 runtime::Clock* clock, Hooks hooks);

  const CatalogPtr& catalog() const { return catalog_; }
  /// See ClusterControl::ChangeCatalog.
  void Change(std::vector<CatalogChange> changes, Done done);

  /// Sets the other members that are alive and keep a catalog.
  void SetPeers(std::set<NodeId> peers);
  void OnLinkDown(NodeId node) { announced_.erase(node); }
  void OnMessage(NodeId from, std::string_view bytes);
  /// Call every heartbeat interval.
  void Tick();
  /// Sends our digest, so that the node can fetch what it lacks. An empty catalog has nothing to announce.
  void Announce(NodeId to);
  /// Whether we are waiting for entries that a peer may have.
  bool is_fetching() const { return static_cast<bool>(source_); }

 private:
  enum class Kind : uint8_t { kDigest = 1, kFetch = 2, kEntries = 3, kPush = 4, kAck = 5 };

  struct PendingChange {
    Done done;
    std::set<NodeId> unconfirmed;
    uint64_t deadline_us = 0;
    std::optional<Status> local;  ///< set when our own commit and publication have ended
    bool awaits_fetches = false;
  };

  static std::string Message(Kind kind, std::optional<uint64_t> number = std::nullopt);
  void CatchUp(Done done);
  /// Returns the id of a new PendingChange.
  uint64_t Push(const CatalogEntries& entries, Done done);
  void OnDigest(NodeId from, Decoder* in);
  void OnFetch(NodeId from, Decoder* in);
  void OnEntries(NodeId from, Decoder* in);
  void OnPush(NodeId from, Decoder* in);
  void OnAck(NodeId from, Decoder* in);
  void Accept(const CatalogEntries& entries, Done published);
  void Install(CatalogPtr merged, const std::vector<Catalog::Edit>& edits, Done published);
  void FetchNext();
  void FinishIfDone(uint64_t id);
  void FinishChanges();

  const NodeId self_;
  const size_t bytes_max_;
  storage::RowStore& store_;
  runtime::Clock& clock_;
  const Hooks hooks_;
  CatalogPtr catalog_;
  std::set<NodeId> peers_;
  std::map<uint64_t, PendingChange> pending_;  ///< by id
  uint64_t last_push_id_ = 0;  ///< ids follow the wall clock, so a restart does not repeat them
  /// The nodes to compare with, and their digests if we know them.
  std::map<NodeId, std::optional<uint64_t>> announced_;
  NodeId source_;  ///< the peer that we are fetching from, if any
  uint64_t fetch_deadline_us_ = 0;
};

}  // namespace orrery::replication
