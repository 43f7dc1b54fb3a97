#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace orrery::replication {

/// The first byte of a message between two ClusterControls (docs/internals/peer-protocol.md). Nodes ignore
/// unknown kinds.
enum class ControlKind : uint8_t {
  kHeartbeat = 0,  ///< followed by the DiskState, unless that is kOk
  kGossip = 1,
  kIntroduction = 2,
  kRefusal = 3,
  kAskMembers = 4,
  kMembers = 5,
  kAskToLeave = 6,
  kCatalog = 7,
  kVote = 8,
  kReport = 9,  ///< for monitoring; the server sends and reads it
  kStanding = 50,
  kPaused = 51,
};

inline std::string ControlMessage(ControlKind kind, std::string_view body = {}) {
  std::string bytes(1, static_cast<char>(kind));
  bytes.append(body);
  return bytes;
}

/// Follows the entry in kIntroduction if the sender has no data, but other members of its cluster do.
inline constexpr uint8_t kOthersHaveData = 1;

/// Follows the map in kMembers, and says how far the receiver can rely on that map.
enum class SenderState : uint8_t {
  kServes = 0,         ///< the sender is a member or serves alone; this value is left out
  kAwaitsMeeting = 1,  ///< the sender belongs to no cluster
  kStarts = 2,         ///< the sender has not caught up with another member yet
};

/// The body of kVote: whether the settings of a newcomer allow a new cluster of the nodes that it has met.
enum class Vote : uint8_t {
  kObjects = 0,
  kAgrees = 1,
};

}  // namespace orrery::replication
