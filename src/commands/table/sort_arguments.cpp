#include "commands/table/sort_arguments.h"

#include "commands/table/error_texts.h"
#include "orrery/base/numbers.h"

namespace orrery::commands {

SortArguments ParseSort(Args args, bool may_store) {
  SortArguments sort;
  for (size_t i = 2; i < args.size(); ++i) {
    const size_t args_left = args.size() - i - 1;
    if (EqualsIgnoringCase(args[i], "asc") || EqualsIgnoringCase(args[i], "desc")) {
      sort.descending = EqualsIgnoringCase(args[i], "desc");
    } else if (EqualsIgnoringCase(args[i], "alpha")) {
      sort.alpha = true;
    } else if (EqualsIgnoringCase(args[i], "limit") && args_left >= 2) {
      const auto offset = ParseInteger(args[i + 1]);
      const auto count = ParseInteger(args[i + 2]);
      if (!offset || !count) return sort.error = kNotInteger, sort;
      sort.offset = *offset;
      sort.count = *count;
      i += 2;
    } else if (EqualsIgnoringCase(args[i], "by") && args_left >= 1) {
      sort.by = args[++i];
      sort.sorts = sort.sorts && sort.by.contains('*');
    } else if (EqualsIgnoringCase(args[i], "get") && args_left >= 1) {
      sort.gets.push_back(args[++i]);
    } else if (may_store && EqualsIgnoringCase(args[i], "store") && args_left >= 1) {
      sort.store_arg = ++i;
    } else {
      return sort.error = kSyntaxError, sort;
    }
  }
  return sort;
}

bool NamesKeys(std::string_view pattern) {
  return pattern != "#" && pattern.contains('*');
}

std::optional<SlotId> SlotOfPattern(std::string_view pattern) {
  const std::string_view fixed = pattern.substr(0, pattern.find('*'));
  const size_t open = fixed.find('{');
  const size_t close = open == std::string_view::npos ? open : fixed.find('}', open);
  if (close == std::string_view::npos || close == open + 1) return std::nullopt;
  return SlotOf(fixed);
}

PatternKey KeyOfPattern(std::string_view pattern, std::string_view element) {
  constexpr std::string_view kArrow = "->";
  const size_t star = pattern.find('*');
  const size_t arrow = pattern.find(kArrow, star + 1);
  PatternKey named;
  // A trailing arrow is part of the key.
  if (arrow != std::string_view::npos && arrow + kArrow.size() < pattern.size()) {
    named.field = pattern.substr(arrow + kArrow.size());
    pattern = pattern.substr(0, arrow);
  }
  named.key.reserve(pattern.size() - 1 + element.size());
  named.key.append(pattern.substr(0, star)).append(element).append(pattern.substr(star + 1));
  return named;
}

}  // namespace orrery::commands
