#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "orrery/resp/reply_writer.h"
#include "server/ports/node_access.h"

namespace orrery::server {

/// The text of CLUSTER NODES. uses_tls: whether the asking client does.
std::string ClusterNodesText(const NodeAccess& node, const Config& config, uint64_t now_ms, bool uses_tls);
/// A shard is a node with the slots that it coordinates.
void WriteClusterShards(const NodeAccess& node, const Config& config, resp::ReplyWriter& reply);

/// Keeps the reply to CLUSTER SLOTS until one of its inputs changes. The reply has thousands of ranges, and
/// every cluster client asks for it when it connects. One per loop.
class ClusterSlotsCache {
 public:
  /// The result is valid until the next call.
  const std::string& Reply(const NodeAccess& node, const ConfigPtr& config, resp::Protocol protocol,
                           bool uses_tls);

 private:
  /// The view, the settings, the ownership version and the catalog's generation.
  using Inputs = std::tuple<replication::ClusterViewPtr, ConfigPtr, uint64_t, uint64_t>;
  Inputs inputs_;
  std::map<std::pair<resp::Protocol, bool>, std::string> replies_;
};

}  // namespace orrery::server
