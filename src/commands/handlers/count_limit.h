#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "commands/table/error_texts.h"
#include "orrery/commands/command.h"
#include "orrery/resp/numbers.h"

namespace orrery::commands {

/// The options of SINTERCARD and ZINTERCARD.
struct CountLimit {
  uint64_t limit = 0;           ///< 0: none
  std::string_view error = {};  ///< empty if the options are valid
};

/// options: the arguments after the keys.
inline CountLimit ParseCountLimit(Args options) {
  uint64_t limit = 0;
  for (size_t i = 0; i < options.size(); i += 2) {
    if (!EqualsIgnoringCase(options[i], "limit") || i + 1 == options.size()) return {.error = kSyntaxError};
    const auto number = resp::ParseInteger(options[i + 1]);
    if (!number || *number < 0) return {.error = kNegativeLimit};
    limit = static_cast<uint64_t>(*number);
  }
  return {.limit = limit};
}

}  // namespace orrery::commands
