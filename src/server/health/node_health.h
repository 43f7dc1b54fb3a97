#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/replication/catalog.h"
#include "orrery/replication/cluster_view.h"
#include "server/health/member_report.h"

namespace orrery::server {

struct PeerHealth {
  MemberReport report;       ///< the latest
  uint64_t received_us = 0;  ///< on our monotonic clock
  std::optional<LinkTiming> timing{};
  std::shared_ptr<const MemberSummary> summary{};  ///< the latest; `report` has none
  uint64_t summary_received_us = 0;
};

/// Something that has happened in the cluster, as this node saw it.
struct ClusterEvent {
  enum class Tone : uint8_t { kPlain, kGood, kBad };

  uint64_t unix_ms = 0;
  Tone tone = Tone::kPlain;
  std::string text;
};
/// Newest first.
using ClusterEvents = std::deque<ClusterEvent>;

/// What a node knows at one instant about itself and the other members. Immutable once it is published, so
/// any thread can answer probes from it while the loops are busy or stuck.
struct NodeHealth {
  /// A snapshot or a report that is older than this says nothing about the present.
  static constexpr uint64_t kLifetimeUs = 3'000'000;

  uint64_t taken_us = 0;  ///< on the monotonic clock
  replication::ClusterViewPtr view;
  replication::CatalogPtr catalog;
  MemberWork own;
  std::map<NodeId, PeerHealth> peers;  ///< the live members that have reported
  bool does_disk_hang = false;
  /// Since when this node has kept hints for some home without a break.
  std::optional<uint64_t> hints_since_us;
  std::map<NodeId, uint32_t> home_counts;  ///< how many slots the ring gives each member
  std::shared_ptr<const ClusterEvents> events = std::make_shared<ClusterEvents>();

  bool IsStalled(uint64_t now_us) const { return does_disk_hang || now_us > taken_us + kLifetimeUs; }
  bool HasDiskFailed() const;
  /// Null if the member has not reported lately.
  const MemberWork* WorkOf(NodeId node, uint64_t now_us) const;
  /// Whether at least half of the live members get more writes than their disks can take. Fewer do not slow
  /// down the cluster: if one of them stalls, the others take over.
  bool AreDisksOverloaded() const;
  /// Whether each slot has another home, and all other members are there and wait for no slot.
  bool HaveOthersAllRows() const;
};
using NodeHealthPtr = std::shared_ptr<const NodeHealth>;

/// Whether reads and writes are served: enough nodes are alive for R and W.
bool IsServing(const replication::ClusterView& view);

/// One word that says why clients should not be sent to the node. Empty if they may.
std::string_view WhyNotReady(const NodeHealth& health, uint64_t now_us);

}  // namespace orrery::server
