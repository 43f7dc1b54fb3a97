#include "commands/batches/certain_replies.h"

#include <algorithm>

#include "orrery/resp/numbers.h"

namespace orrery::commands {
namespace {

bool IsSmallArgument(std::string_view arg) {
  return arg.size() <= 4096;
}

// Positive, and far from overflowing a deadline.
bool IsUsualTtl(std::string_view text) {
  const int64_t ttl = resp::ParseInteger(text).value_or(0);
  return ttl > 0 && ttl <= UINT32_MAX;
}

}  // namespace

bool CertainlyRepliesOk(const CommandSpec& spec, Args args) {
  if (!std::ranges::all_of(args, IsSmallArgument)) return false;
  if (spec.name == "setex" || spec.name == "psetex") return IsUsualTtl(args[2]);
  if (spec.name != "set") return false;
  if (args.size() != 5) return args.size() == 3;
  return (EqualsIgnoringCase(args[3], "ex") || EqualsIgnoringCase(args[3], "px")) && IsUsualTtl(args[4]);
}

}  // namespace orrery::commands
