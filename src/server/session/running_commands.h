#pragma once

#include <optional>

#include "orrery/base/slot.h"
#include "server/config/ordered_pipelines.h"

namespace orrery::server {

/// Sums up commands of one client that are in flight together. A coordinator keeps the order within a slot,
/// so only commands in different slots can overtake each other.
struct RunningCommands {
  std::optional<SlotId> slot;  ///< set if they all use just this one
  bool has_write = false;

  RunningCommands With(const RunningCommands& more) const {
    return {slot == more.slot ? slot : std::nullopt, has_write || more.has_write};
  }
  /// Whether the setting lets them run together. REQUIRES: there are several, and OrdersAllWrites.
  bool MayOverlap(OrderedPipelines setting) const {
    return slot || (setting == OrderedPipelines::kWrites && !has_write);
  }
};

}  // namespace orrery::server
