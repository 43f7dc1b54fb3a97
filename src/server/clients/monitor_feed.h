#pragma once

#include <cstdint>
#include <string_view>

#include "server/context/loop_context.h"
#include "server/session/listening.h"

namespace orrery::server {

/// Whether a client of this node has sent MONITOR.
inline bool IsMonitored(const LoopContext& context) {
  const auto& nodes = context.bus().interests().topics(TopicKind::kMonitor);
  return !nodes.empty() && nodes.contains(context.bus().self().node.ToHex());
}

/// Shows a command to the node's monitors, without its secrets. source: a client's address, or "lua".
void FeedMonitors(const LoopContext& context, uint8_t db, std::string_view source, const CommandEntry& entry,
                  commands::Args args);

}  // namespace orrery::server
