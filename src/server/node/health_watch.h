#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string_view>

#include "server/health/cluster_history.h"
#include "server/ports/node_access.h"

namespace orrery::server {

struct NodeShared;
struct ServerState;

/// Exchanges MemberReports with the other members, and publishes the NodeHealth. No data depends on the
/// reports, so an older node may ignore them. Used on the first loop, unless noted.
class HealthWatch {
 public:
  explicit HealthWatch(NodeShared* shared) : shared_(*shared) {}

  /// Call this once all loops are open.
  void Start();
  /// From now on, reports carry summaries of this server to the members that want them.
  void Describe(const ServerState* server) { server_ = server; }
  /// The first loop has a new view or catalog.
  void OnChange();
  /// The node takes no more clients.
  void OnStopping();
  void OnReport(NodeId from, std::string_view bytes);

  /// Any thread. Not null after Start().
  NodeHealthPtr Latest() const;

 private:
  void Tick();
  void Measure();
  void NoteHints(const LoopFacts& facts);
  void NoteDiskRoom();
  void Publish();
  void SendReports();
  std::optional<MemberSummary> SummaryIfDue();

  NodeShared& shared_;
  NodeHealth next_;
  const ServerState* server_ = nullptr;
  ClusterHistory history_;
  uint64_t summarized_us_ = 0;
  ConfigPtr reported_config_;
  SettingValues reported_settings_;            ///< of that
  std::map<NodeId, uint64_t> hints_since_us_;  ///< by home

  mutable std::mutex mutex_;
  NodeHealthPtr latest_;
};

}  // namespace orrery::server
