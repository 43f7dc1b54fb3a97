#pragma once

#include <cstddef>

#include "replication/protocol/messages.h"

namespace orrery::replication {

/// An event that has arrived during a merge or a repair of its slot, and is applied afterwards.
struct EarlyEvent {
  NodeId from;
  EventMessage message;
};

/// For the early events of one merge, or of all repairs.
inline constexpr size_t kEarlyBytesMax = size_t{64} << 20;

}  // namespace orrery::replication
