#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "orrery/base/node_id.h"

namespace orrery::membership {

/// With the defaults a silent peer is down after 0.7 to 0.8 s if its heartbeats were regular, and after 1 s
/// in any case.
struct FailureDetectorOptions {
  uint64_t heartbeat_interval_us = 100'000;
  /// Suspicion above which a peer counts as down: -log10 of the chance that it is merely late.
  double phi_threshold = 8.0;
  /// The least jitter that the detector expects, however regular the heartbeats were.
  uint64_t deviation_min_us = 100'000;
  /// After this much silence, a peer is down whatever phi says. Detection may take one more interval.
  uint64_t silence_max_us = 900'000;
  /// If Evaluate was not called for this long, this node itself was paused or asleep.
  uint64_t own_pause_us = 400'000;
};

/// A phi-accrual failure detector (Hayashibara et al., 2004). Each node judges its peers by how regularly
/// their frames arrive (Dynamo, section 4.8.3). Any frame proves that a peer is alive, but the detector
/// learns only from gaps of about a heartbeat interval or more. Callers pass in the time, which must not go
/// back. Used on one loop.
class FailureDetector {
 public:
  explicit FailureDetector(const FailureDetectorOptions& options) : options_(options) {}

  /// A link is up: the peer is alive until it falls silent. Forgets its history, because it may have
  /// restarted.
  void OnConnected(NodeId peer, uint64_t now_us);
  /// Call when anything arrives from the peer.
  void OnHeard(NodeId peer, uint64_t now_us);
  /// The link broke or was refused: down at once.
  void OnDisconnected(NodeId peer);
  void Forget(NodeId peer) { peers_.erase(peer); }

  /// 0 right after a frame; grows with silence. Infinite for a disconnected or unknown peer.
  double Phi(NodeId peer, uint64_t now_us) const;
  /// As of the last event or Evaluate.
  bool IsAlive(NodeId peer) const;

  struct Change {
    NodeId peer;
    bool alive = false;

    bool operator==(const Change&) const = default;
  };
  /// Judges all peers; call it every heartbeat interval. Returns the changes since the last call, including
  /// those caused by links. After a pause of our own, live peers count as just heard.
  std::vector<Change> Evaluate(uint64_t now_us);

 private:
  // Tracks the exponentially weighted mean and variance of the gaps between frames.
  struct Peer {
    bool connected = false;
    bool alive = false;
    bool reported = false;
    uint64_t heard_us = 0;
    double mean_us = 0;
    double variance = 0;
  };

  double Suspicion(const Peer& peer, uint64_t now_us) const;
  bool Silent(const Peer& peer, uint64_t now_us) const;

  FailureDetectorOptions options_;
  std::map<NodeId, Peer> peers_;
  uint64_t evaluated_us_ = 0;
};

}  // namespace orrery::membership
