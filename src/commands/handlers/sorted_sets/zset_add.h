#pragma once

#include <string_view>
#include <vector>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// The options of ZADD and GEOADD (https://redis.io/commands/zadd/).
struct AddOptions {
  bool only_new = false;       ///< NX
  bool only_present = false;   ///< XX
  bool only_greater = false;   ///< GT
  bool only_less = false;      ///< LT
  bool count_changed = false;  ///< CH
  bool increment = false;      ///< INCR
};

/// Returns false if the argument is not one of these options.
bool TakeAddOption(std::string_view arg, AddOptions* options);
/// The error for mutually exclusive options, or an empty string.
std::string_view OptionConflict(const AddOptions& options);

struct AddedScore {
  double score = 0;
  std::string_view member;
};

/// Adds members to the key in argument 1. Replies with the number of new members (with CH, also changed
/// ones), or with a type error.
void AddScores(CommandContext& context, const AddOptions& options, const std::vector<AddedScore>& pairs);

}  // namespace orrery::commands
