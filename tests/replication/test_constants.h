#pragma once

#include <cstdint>

#include "orrery/base/slot.h"
#include "replication/context/tick.h"

namespace orrery::replication {

/// For tests in which any slot will do.
inline constexpr SlotId kSlot = 42;
inline constexpr uint64_t kSecond = 1'000'000;

}  // namespace orrery::replication
