#pragma once

#include <cstdint>
#include <string_view>

namespace orrery::replication {

/// The state of a node's disk (docs/operate/production.md). Heartbeats tell it to the other members.
enum class DiskState : uint8_t {
  kOk = 0,
  kCrowded = 1,  ///< less than the reserve is free, mostly because of files that are not the node's
  kFull = 2,     ///< less than the reserve is free, mostly because of the node's data
  kFailed = 3,   ///< a commit has failed: the node only forwards reads, and counts as down
};

constexpr std::string_view NameOf(DiskState state) {
  constexpr std::string_view kNames[] = {"ok", "crowded", "full", "failed"};
  return kNames[static_cast<uint8_t>(state)];
}

}  // namespace orrery::replication
