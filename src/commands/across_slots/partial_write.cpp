#include "commands/across_slots/partial_write.h"

#include <algorithm>

#include "commands/across_slots/operation.h"
#include "orrery/base/marks.h"

namespace orrery::commands {
namespace {

constexpr std::string_view kUnknown = "-UNKNOWN ";

/// The text of a one-line error.
std::string_view TextOfError(std::string_view error) {
  if (error.starts_with('-')) error.remove_prefix(1);
  return error.substr(0, error.find('\r'));
}

}  // namespace

bool IsUnknown(std::string_view reply) {
  return reply.starts_with(kUnknown);
}

bool MayHaveWritten(std::string_view reply) {
  return IsError(reply) ? IsUnknown(reply) : reply != ":0\r\n";
}

std::string UnknownAfterAWrite(std::string_view error) {
  if (IsUnknown(error) || ORRERY_MUTATION("plain-error-after-a-write")) return std::string(error);
  ORRERY_MARK("a step failed after another had written");
  return std::string(kUnknown) +
         "A part of the command may have been applied, and another part failed: its outcome is unknown (" +
         std::string(TextOfError(error)) + ")\r\n";
}

std::string ReplyOfWrites(std::string reply, const std::vector<std::string>& parts) {
  if (!IsError(reply) || std::none_of(parts.begin(), parts.end(), MayHaveWritten)) return reply;
  return UnknownAfterAWrite(reply);
}

}  // namespace orrery::commands
