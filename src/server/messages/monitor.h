#pragma once

#include <cstdint>
#include <string_view>

#include "server/worker.h"

namespace orrery::server {

/// The MONITOR command.
void Monitor(ServerCall& call);

/// Whether a client of this node has sent MONITOR.
inline bool IsMonitored(Worker& worker) {
  const auto& nodes = worker.bus().interests().topics(TopicKind::kMonitor);
  return !nodes.empty() && nodes.contains(worker.bus().self().node.ToHex());
}

/// Monitors see EXEC after its commands, and do not see their own RESET.
inline bool IsMonitoredAtItsEnd(const CommandEntry& entry) {
  return entry.full_name == "exec" || entry.full_name == "reset";
}

/// Shows a command to the node's monitors, without its secrets. source: a client's address, or "lua".
void FeedMonitors(Worker& worker, uint8_t db, std::string_view source, const CommandEntry& entry,
                  commands::Args args);

inline void FeedMonitors(ClientConnection& client, const CommandEntry& entry, commands::Args args) {
  FeedMonitors(client.worker(), client.session().db, client.address(), entry, args);
}

}  // namespace orrery::server
