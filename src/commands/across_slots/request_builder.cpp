#include "commands/across_slots/request_builder.h"

#include <algorithm>
#include <limits>

#include "orrery/resp/numbers.h"

namespace orrery::commands {
namespace {

/// Clamping is safe: any quorum above the number of members means all of them.
template <typename T>
void Assign(std::string_view text, T* out) {
  const auto number = resp::ParseInteger(text);
  if (!number || *number <= 0) return;
  *out = static_cast<T>(std::min<uint64_t>(static_cast<uint64_t>(*number), std::numeric_limits<T>::max()));
}

}  // namespace

replication::Request WholeRequest(const CommandSpec& spec, const SessionOptions& session, SlotId slot,
                                  Args args, const SharedStringsPtr& shared) {
  replication::Request request(session, slot);
  SetCommand(spec, args, &request, shared);
  return request;
}

void SetCommand(const CommandSpec& spec, Args args, replication::Request* request,
                const SharedStringsPtr& shared) {
  request->args.Assign(args, shared);
  request->traits = TraitsOf(spec, request->args);
  ApplyQuorumOptions(spec, request);
}

void ApplyQuorumOptions(const CommandSpec& spec, replication::Request* request) {
  const size_t first = spec.quorum_options_arg;
  if (first == 0) return;
  for (size_t i = first; i + 1 < request->args.size(); i += 2) {
    const std::string_view option = request->args[i];
    const std::string_view value = request->args[i + 1];
    if (EqualsIgnoringCase(option, "r")) Assign(value, &request->read_quorum);
    if (EqualsIgnoringCase(option, "w")) Assign(value, &request->write_quorum);
    if (EqualsIgnoringCase(option, "timeout")) Assign(value, &request->timeout_ms);
  }
}

}  // namespace orrery::commands
