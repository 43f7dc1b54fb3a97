#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The timeout of a blocking command. Clients give it in fractional seconds; 0 means forever.
struct BlockingTimeout {
  uint64_t ms = 0;
  std::string_view error;  ///< empty if the timeout is valid
};

/// Rounds up to milliseconds, so that a tiny timeout never means forever. Like Redis, reports an overflow as
/// a negative timeout.
BlockingTimeout ParseBlockingTimeout(std::string_view text);

/// Replies with an error and returns false unless the argument is a valid timeout.
bool IsTimeout(CommandContext& context, size_t arg);

}  // namespace orrery::commands
