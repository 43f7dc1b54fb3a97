#pragma once

#include <cstdint>

namespace orrery::replication {

/// What a node that leaves does for its clients.
enum class DrainStage : uint8_t {
  kHandsOver,  ///< it has slots or hints, or had some a moment ago; it serves as before
  kForwards,   ///< it has none, and forwards its clients' commands to the members
  kRefuses,    ///< it starts no new command and waits for those in flight
  kOver,       ///< no command is in flight: it may be removed
};

struct DrainSituation {
  uint64_t now_us = 0;
  uint64_t holdings = 0;   ///< placements, slots not dropped yet, hints
  uint64_t requests = 0;   ///< clients' commands in flight
  uint64_t forwarded = 0;  ///< commands sent to other nodes so far: grows while clients use this node
};

/// Decides when a node that leaves stops serving its clients (docs/operate/cluster.md). Pure; called every
/// heartbeat interval. The counts may be half a second old.
class ClientDrain {
 public:
  /// patience_us: how long commands are forwarded for clients that keep using this node.
  DrainStage Look(const DrainSituation& situation, uint64_t patience_us);
  DrainStage stage() const { return stage_; }

 private:
  void Enter(DrainStage stage, uint64_t now_us);

  DrainStage stage_ = DrainStage::kHandsOver;
  uint64_t since_us_ = 0;  ///< when the stage began
  uint64_t nothing_held_since_us_ = 0;
  uint64_t forwarded_ = 0;
  uint64_t used_us_ = 0;  ///< when clients were last seen to use this node
};

}  // namespace orrery::replication
