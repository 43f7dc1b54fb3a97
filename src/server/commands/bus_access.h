#pragma once

#include <string>
#include <utility>

#include "server/worker/server_call.h"
#include "server/worker/worker.h"

namespace orrery::server {

/// Writes an error and returns false if this node cannot exchange messages with the whole cluster.
inline bool MayUseBus(ServerCall& call) {
  const replication::ClusterViewPtr view = call.worker.node().View();
  if (const char* why = view->WhyNothingIsServed()) {
    call.reply.Raw(replication::ErrorText({replication::Outcome::kClusterDown, why}));
    return false;
  }
  if (!view->Supports(kMessagingLevel))
    call.reply.Error("ERR Publish/subscribe and tracking are not available until all nodes are upgraded");
  return view->Supports(kMessagingLevel);
}

/// Replies when all nodes in reach have what the command put on the bus.
inline void AnswerAfterSync(Worker& worker, ReplyTicket ticket, std::string reply) {
  worker.bus().Sync([ticket = std::move(ticket), reply = std::move(reply)](bool) { ticket.Answer(reply); });
}

}  // namespace orrery::server
