#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace orrery::scripting {

/// A redis.call or redis.pcall in the source of a script.
struct CallSite {
  std::string_view command;    ///< as it stands between its quotes
  size_t leading_keys = 0;     ///< so many of the first arguments are elements of KEYS
  bool has_only_keys = false;  ///< there are no other arguments

  bool operator==(const CallSite&) const = default;
};

/// All calls that a script can make. Returns nothing if its source does not show them plainly: for example if
/// it computes the name of a command, passes redis.call around, or may change KEYS.
/// REQUIRES: the source has passed Engine::CheckScript.
std::optional<std::vector<CallSite>> FindCallSites(std::string_view source);

}  // namespace orrery::scripting
