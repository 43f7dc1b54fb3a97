#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The options of XREAD or XREADGROUP. The views point into the arguments.
struct StreamReadArguments {
  std::string_view error;  ///< if not empty, the call is invalid and has no keys
  std::optional<std::string_view> group;
  std::string_view consumer;
  uint64_t count = UINT64_MAX;
  std::optional<uint64_t> block_ms;      ///< 0 means forever
  bool has_block_option = false;         ///< even if its value is invalid
  std::optional<int64_t> claim_idle_ms;  ///< CLAIM
  bool no_ack = false;
  size_t first_key = 0;
  size_t key_count = 0;  ///< as many IDs follow the keys
};

/// Does not check the IDs. Pure.
StreamReadArguments ParseStreamRead(Args args, bool takes_group);
/// The same for a command's row. Only a read for a group writes.
inline StreamReadArguments ParseStreamRead(const CommandSpec& spec, Args args) {
  return ParseStreamRead(args, (spec.flags & kWrite) != 0);
}

}  // namespace orrery::commands
