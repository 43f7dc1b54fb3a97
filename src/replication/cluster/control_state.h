#pragma once

#include <cstdint>

namespace orrery::replication {

/// How far a node has come since it started. It only moves along these arrows:
///
///     kJoining ---- admitted ----> kComparing
///        | timeout                     | a member answers, or timeout
///        v                             v
///     kUnadmitted -- admitted --> kFetchingCatalog --> kReady
///
/// A node that founds a cluster admits itself.
enum class StartPhase : uint8_t {
  kJoining,          ///< waits for a member to admit it; holds commands
  kUnadmitted,       ///< still waits, but now refuses commands
  kComparing,        ///< waits for another member's map, because its disk may be old; holds commands
  kFetchingCatalog,  ///< holds commands; over at once unless a member has announced a different catalog
  kReady,
};

/// What other nodes may know about this one.
enum class NodeIdentity : uint8_t {
  kUnintroduced,  ///< nothing yet, so it may still choose its tokens
  kNewcomer,      ///< no node knew it before its introduction, so its disk cannot be out of date
  kEstablished,   ///< it has been a member, or has data
};

/// How far CLUSTER RESET has come.
enum class ResetPhase : uint8_t {
  kNone,
  kRefusing,  ///< the node starts no new requests
  kEnded,     ///< the node ignores messages and new links
};

/// The state of a ClusterControl in this incarnation. Whether the node is up, leaving or removed is in its
/// member entry, because all nodes need to know that.
struct ControlState {
  StartPhase phase = StartPhase::kComparing;
  NodeIdentity identity = NodeIdentity::kEstablished;
  ResetPhase reset = ResetPhase::kNone;

  bool awaits_meeting() const { return phase == StartPhase::kJoining || phase == StartPhase::kUnadmitted; }
  bool is_comparing() const { return phase == StartPhase::kJoining || phase == StartPhase::kComparing; }
  bool needs_members() const { return awaits_meeting() || is_comparing(); }
  bool holds_commands() const { return is_comparing() || phase == StartPhase::kFetchingCatalog; }
  bool is_unintroduced() const { return identity == NodeIdentity::kUnintroduced; }
  bool is_newcomer() const { return identity == NodeIdentity::kNewcomer; }

  /// The transitions. Each returns whether the phase has changed.
  bool Admit() {
    if (!awaits_meeting()) return false;
    phase = is_comparing() ? StartPhase::kComparing : StartPhase::kFetchingCatalog;
    return true;
  }
  bool EndComparing() {
    if (!is_comparing()) return false;
    phase = awaits_meeting() ? StartPhase::kUnadmitted : StartPhase::kFetchingCatalog;
    return true;
  }
};

}  // namespace orrery::replication
