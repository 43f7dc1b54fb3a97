#pragma once

#include <cstdint>

#include "orrery/runtime/clock.h"

namespace orrery::replication {

/// What time the peers have. A slot's hybrid time never goes back, so a wall clock that is a day ahead for
/// one second would spoil the order of conflicting writes for that whole day. A node with such a clock
/// therefore stamps its writes with the time of its peers. One per loop.
///
/// Frames still carry the wall clock. So the peers report a wrong one, and all nodes can step forward
/// together.
class PeerTime {
 public:
  /// Takes the time of a frame that the hybrid clock has accepted. An earlier estimate beyond
  /// `accepted_ms_max` goes, because it dates from a time when our clock shared a peer's error.
  void Note(uint64_t peer_ms, uint64_t accepted_ms_max, uint64_t monotonic_ms) {
    const uint64_t estimate_ms = PeersAt(monotonic_ms);
    if (peer_ms < estimate_ms && estimate_ms <= accepted_ms_max) return;
    peer_ms_ = peer_ms;
    noted_at_ms_ = monotonic_ms;
  }

  /// Returns wall_ms, unless it is more than ahead_ms_max ahead of all peers.
  uint64_t Correct(uint64_t wall_ms, uint64_t ahead_ms_max, const runtime::Clock& clock) const {
    if (peer_ms_ == 0 || wall_ms <= peer_ms_ + ahead_ms_max) return wall_ms;  // spares reading the clock
    const uint64_t peers_now_ms = PeersAt(clock.MonotonicUs() / 1000);
    return wall_ms <= peers_now_ms + ahead_ms_max ? wall_ms : peers_now_ms;
  }

 private:
  uint64_t PeersAt(uint64_t monotonic_ms) const {
    return peer_ms_ == 0 ? 0 : peer_ms_ + (monotonic_ms - noted_at_ms_);
  }

  uint64_t peer_ms_ = 0;      ///< of the peer that is furthest ahead; 0 until one is heard
  uint64_t noted_at_ms_ = 0;  ///< by the monotonic clock
};

}  // namespace orrery::replication
