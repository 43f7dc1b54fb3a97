#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/operation.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kFirstOf command (ZMPOP) across slots: pops from the first nonempty key. Adjacent
/// keys of the same slot share a request, and requests go out one at a time. The client gets the first
/// non-null reply, which may be an error. Not atomic: an earlier key may gain elements before a later one is
/// popped.
///
/// REQUIRES: key_count_arg covers all keys of the command.
class FirstOfOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start(const CommandSpec& spec, Args args);

 private:
  void AskNext();

  std::vector<replication::Request> requests_;  ///< not yet sent, in reverse order
};

}  // namespace orrery::commands
