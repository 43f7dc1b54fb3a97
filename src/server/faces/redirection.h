#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/blocked_call.h"
#include "orrery/commands/command.h"
#include "server/ports/command_runner.h"
#include "server/ports/node_access.h"

namespace orrery::server {

/// The errors with which a node turns clients away while it leaves the cluster, and afterwards
/// (docs/operate/cluster.md). They omit the leading "-". Used on one loop.

/// The slot for MOVED. Clients of Redis Cluster use database 0 and one slot per command; any other client
/// would not understand it.
std::optional<SlotId> SlotToMove(const commands::CommandSpec& command, std::span<const std::string_view> args,
                                 uint8_t db);

/// Returns "MOVED slot host:port" if all keys share a slot that another member serves, or else the reason why
/// this node refuses the command. Returns an empty string if the command should run here.
std::string ErrorInstead(const NodeAccess& node, const Config& config, const commands::CommandSpec& command,
                         std::span<const std::string_view> args, const Caller& caller);
std::string ErrorInstead(const NodeAccess& node, const Config& config, const commands::Batch& batch,
                         const Caller& caller);

/// Tracks the blocking commands of this node's clients. When the node stops serving, they fail with the same
/// error as new commands.
class WaitingCalls {
 public:
  void Add(const commands::CommandSpec& command, std::span<const std::string_view> args,
           const Caller& caller);
  void SendAway(const NodeAccess& node, const Config& config);

 private:
  struct Call {
    std::weak_ptr<commands::BlockedCall> blocked;
    std::optional<SlotId> slot;
    bool uses_tls;
  };
  std::vector<Call> calls_;
  size_t prune_at_ = 64;  ///< finished calls are removed at this size
};

}  // namespace orrery::server
