#pragma once

#include "server/worker/server_call.h"

namespace orrery::server {

/// Runs SUBSCRIBE, UNSUBSCRIBE and their kin. Once the client has its confirmations, a PUBLISH at any node
/// sees the change. Each name is work for every loop of the cluster, so a long list is taken in steps.
void ChangeSubscriptions(ServerCall& call, TopicKind kind, bool subscribes);

}  // namespace orrery::server
