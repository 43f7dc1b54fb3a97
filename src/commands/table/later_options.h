#pragma once

#include <cstdint>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// Values of CommandSpec::level_of_call, for commands that have gained options. A node of an earlier release
/// might ignore such an option, or run the command with the wrong quorum.
uint32_t LevelOfAggregateCall(Args args);
uint32_t LevelOfBitOpCall(Args args);
uint32_t LevelOfHScanCall(Args args);
uint32_t LevelOfMSetExCall(Args args);
uint32_t LevelOfRankCall(Args args);
uint32_t LevelOfSetCall(Args args);

}  // namespace orrery::commands
