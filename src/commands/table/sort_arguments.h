#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/commands/command_table.h"

namespace orrery::commands {

/// SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC|DESC] [ALPHA] [STORE destination],
/// parsed as Redis does. The views point into the arguments.
struct SortArguments {
  std::string_view by;  ///< empty unless a pattern supplies the sort keys
  std::vector<std::string_view> gets;
  int64_t offset = 0;
  int64_t count = -1;  ///< negative: all
  bool sorts = true;   ///< false if the BY pattern has no '*', which keeps the original order
  bool descending = false;
  bool alpha = false;
  size_t store_arg = 0;    ///< position of the destination, or 0
  std::string_view error;  ///< set if the arguments are invalid
};
SortArguments ParseSort(Args args, bool may_store);

/// A script adds this BY pattern to a call that does not sort, to tell the coordinator who asks. To an older
/// node it is just another pattern without '*'.
inline constexpr std::string_view kUnsortedInScript = "orrery.script";

/// A pattern expanded for one element.
struct PatternKey {
  std::string key;
  std::string_view field;  ///< a hash field, or empty for a string key
};
/// Whether the pattern refers to keys. "#" and patterns without '*' do not.
bool NamesKeys(std::string_view pattern);
/// The slot that all expansions share, if the pattern has a hash tag before its '*'.
std::optional<SlotId> SlotOfPattern(std::string_view pattern);
/// REQUIRES: NamesKeys(pattern).
PatternKey KeyOfPattern(std::string_view pattern, std::string_view element);

}  // namespace orrery::commands
