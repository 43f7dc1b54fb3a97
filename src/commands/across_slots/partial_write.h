#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace orrery::commands {

/// Replies for a multi-step command that fails after one of its steps has written. NOREPLICAS, CLUSTERDOWN
/// and MISCONF promise that nothing was applied, so a client would retry and apply that step twice. These
/// replies report an unknown outcome instead, along with the cause.

/// `error` is the reply of the failed step.
std::string UnknownAfterAWrite(std::string_view error);

/// Returns `reply`, or an UNKNOWN error if it is an error and any part may have written. `parts` holds the
/// reply from each slot.
std::string ReplyOfWrites(std::string reply, const std::vector<std::string>& parts);

bool IsUnknown(std::string_view reply);
/// Whether a write that got this reply may have changed anything.
bool MayHaveWritten(std::string_view reply);

}  // namespace orrery::commands
