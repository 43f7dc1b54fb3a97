#include "commands/table/later_options.h"

#include <algorithm>
#include <initializer_list>

#include "orrery/base/text.h"

namespace orrery::commands {
namespace {

bool IsAnyOf(std::string_view arg, std::initializer_list<std::string_view> words) {
  return std::any_of(words.begin(), words.end(), [&](auto word) { return EqualsIgnoringCase(arg, word); });
}

uint32_t NewerOptionsIf(bool has_one) {
  return has_one ? kNewerOptionsLevel : 1;
}

}  // namespace

uint32_t LevelOfAggregateCall(Args args) {
  const auto counts = [](std::string_view name, std::string_view value) {
    return EqualsIgnoringCase(name, "aggregate") && EqualsIgnoringCase(value, "count");
  };
  return NewerOptionsIf(std::adjacent_find(args.begin() + 3, args.end(), counts) != args.end());
}

uint32_t LevelOfBitOpCall(Args args) {
  return NewerOptionsIf(IsAnyOf(args[1], {"diff", "diff1", "andor", "one"}));
}

uint32_t LevelOfHScanCall(Args args) {
  size_t i = 3;
  while (i < args.size() && !EqualsIgnoringCase(args[i], "novalues")) i += 2;  // the others take a value
  return NewerOptionsIf(i < args.size());
}

// The command as a whole. An earlier release would refuse some of its slots after others were written.
uint32_t LevelOfMSetExCall(Args /*args*/) {
  return kNewerOptionsLevel;
}

uint32_t LevelOfRankCall(Args args) {
  return NewerOptionsIf(args.size() > 3);
}

uint32_t LevelOfSetCall(Args args) {
  const auto compares = [](std::string_view arg) { return IsAnyOf(arg, {"ifeq", "ifne", "ifdeq", "ifdne"}); };
  return NewerOptionsIf(std::any_of(args.begin() + 3, args.end(), compares));
}

}  // namespace orrery::commands
