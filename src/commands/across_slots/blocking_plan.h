#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/command_table.h"

namespace orrery::commands {

/// The parsed arguments of a blocking command: how long to wait, which keys to wait for, and how to build the
/// command that pops.
struct BlockingPlan {
  /// False if the timeout is invalid. The handler reports that, so errors come in the same order as in Redis.
  bool may_wait = true;
  uint64_t timeout_ms = 0;  ///< 0 means forever
  std::string_view type;    ///< the type to wait for: "list" or "zset"
  bool moves = false;       ///< has a destination key, which it does not wait for
  std::vector<std::string> keys;
  /// The arguments before the keys, including the command name, and those after them.
  std::vector<std::string> before;
  std::vector<std::string> after;
  size_t count_at = 0;  ///< index of numkeys in `before`, or 0 if there is none

  /// Builds the command for a subset of its keys.
  std::vector<std::string> ArgumentsFor(const std::vector<std::string>& some) const;
};

/// REQUIRES: spec.routing is kBlocking.
BlockingPlan PlanOf(const CommandSpec& spec, Args args);

}  // namespace orrery::commands
