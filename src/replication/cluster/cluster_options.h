#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/membership/failure_detector.h"
#include "orrery/replication/catalog.h"
#include "orrery/replication/cluster_view.h"
#include "orrery/ring/token_seed.h"

namespace orrery::replication {

/// An entry of the setting `seeds`. The host is a numeric address, or a name with any number of addresses.
struct Seed {
  std::string host;
  uint16_t port = 0;  ///< for clients; only shown to operators
  uint16_t peer_port = 0;
};

struct ClusterOptions {
  std::string host;
  uint16_t client_port = 0;
  uint16_t peer_port = 0;
  uint32_t weight = 1;
  std::string zone;
  uint8_t replication_factor = 3;
  uint8_t read_quorum = 2;
  uint8_t write_quorum = 2;
  uint8_t write_zones = 1;
  std::string coordinator_zone;  ///< nodes of other zones stand by; empty: none do
  /// Whether the node takes Rank::kHalfLinked. Tests turn it off, so that two coordinators overlap for long.
  bool heeds_broken_links = true;
  membership::FailureDetectorOptions failure_detector;
  /// A new node with seeds serves nothing until it has joined their cluster or has founded one with them.
  std::vector<Seed> seeds;
  /// How many new nodes it takes to found a cluster. With 0, it takes all seeds.
  uint32_t expected_founders = 0;
  /// The machine's host name. A seed with this name means one node, never for a group.
  std::string machine_name;
  /// This node was reset after it had left a cluster. It serves nothing until it has joined one.
  bool awaits_meeting = false;
  /// Whether slots with data may move (docs/internals/cluster.md). If not, all members must join before the
  /// first write.
  bool transfer = false;
  /// How long a leaving node forwards the commands of clients that keep using it.
  uint64_t leave_patience_us = 0;
  size_t loop_count = 1;
  size_t catalog_bytes_max = size_t{32} << 20;

  bool has_seeds() const { return !seeds.empty(); }
};

/// How ClusterControl acts on the rest of the node. All hooks are called on the first loop.
struct ClusterHooks {
  /// Show the view to the shards only after this turn's commit. A node that has served as a member must still
  /// be one after a crash.
  std::function<void(const ClusterViewPtr&)> on_view;
  /// Takes the place of on_view if only `roles` or `found_down` have changed.
  std::function<void(const ClusterViewPtr&)> on_roles = [](const ClusterViewPtr&) {};
  /// Sets the members to keep links to.
  std::function<void(const std::vector<membership::Member>&)> set_peers;
  std::function<void(NodeId to, std::string bytes)> send;
  /// Sends after this turn's commit, or never if the commit fails.
  std::function<void(NodeId to, std::string bytes)> send_committed;
  std::function<bool()> has_data;
  std::function<bool()> is_catching_up = [] { return false; };
  /// Whether some slot stays behind, because the disk has no room for it.
  std::function<bool()> lacks_room = [] { return false; };
  /// Whether any loop of the cluster is at long work (Patience).
  std::function<bool()> has_long_work = [] { return false; };
  /// Counts what a leaving node still has to hand over: placements, slots not dropped yet, and hints.
  std::function<uint64_t()> holdings;
  /// Counts the client commands in flight. A leaving node waits for them before it loses its links.
  std::function<uint64_t()> requests;
  /// Counts the commands forwarded so far, which shows whether clients still use this node. Without this
  /// hook, the node never redirects clients.
  std::function<uint64_t()> forwarded;
  std::function<void(const std::string&)> log;
  /// Logs what needs an operator.
  std::function<void(const std::string&)> warn;
  /// Makes this turn's commit wait for the disk.
  std::function<void()> sync_turn;
  /// Shows the catalog to all loops after this turn's commit, and before any later view. Then calls back on
  /// the first loop, with an error if the commit has failed. The default suits a node that reads
  /// ClusterControl::catalog() directly.
  std::function<void(const CatalogPtr&, std::function<void(const Status&)>)> publish_catalog =
      [](const CatalogPtr&, const std::function<void(const Status&)>& done) { done(Status::Ok()); };

  /// Two pure functions that take milliseconds. A process that runs many nodes may cache their results.
  std::function<std::shared_ptr<const ring::Ring>(const std::vector<ring::RingMember>&, uint8_t n)>
      build_ring = [](const std::vector<ring::RingMember>& members, uint8_t n) {
        return std::make_shared<const ring::Ring>(ring::Ring::Build(members, n));
      };
  std::function<uint32_t(const std::vector<ring::RingMember>&, const ring::RingMember& newcomer, uint8_t n)>
      choose_token_seed = ring::ChooseTokenSeed;
};

}  // namespace orrery::replication
