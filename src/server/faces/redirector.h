#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/ports/node_access.h"
#include "server/session/command_index.h"
#include "server/session/session.h"

namespace orrery::server {

/// Decides which commands get MOVED on `cluster-client-port` (docs/use/clients.md). A node can forward any
/// command, so it redirects only when the other nodes have had time to reach the same slot map. One per loop.
class Redirector {
 public:
  /// A change counts as settled after this many further ticks.
  static constexpr uint32_t kSettleTicks = 2;

  explicit Redirector(const NodeAccess* node) : node_(*node) {}

  /// Looks at the slot map. Call it once a second.
  void Tick();
  /// Returns the error without its "-", or an empty string if the command should run.
  /// is_pipelined: the connection has other commands in flight or in its input.
  std::string Redirect(const Config& config, const CommandEntry& entry, commands::Args args,
                       bool is_pipelined, Session* session) const;
  /// How often a member has gone away and stayed away.
  uint32_t lost_members() const { return lost_members_; }

 private:
  struct SlotState {
    NodeId coordinator;
    uint32_t since_tick = 0;
  };

  void CountLostMembers();
  bool IsSettled(SlotId slot, NodeId coordinator) const;
  bool NeedsNewMap(const CommandEntry& entry, const Session& session) const;

  const NodeAccess& node_;
  uint32_t tick_ = 0;
  replication::ClusterViewPtr view_;  ///< as of the last tick
  uint64_t ownership_version_ = 0;    ///< likewise
  std::vector<SlotState> slots_;      ///< empty before the first tick
  std::map<NodeId, uint32_t> last_seen_tick_;
  uint32_t lost_members_ = 0;
};

}  // namespace orrery::server
