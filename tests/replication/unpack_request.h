#pragma once

#include <memory>
#include <utility>

#include "orrery/replication/pending_request.h"

namespace orrery::replication {

/// For fake routers: the request, and a callback that delivers its response.
inline std::pair<Request, Callback> Unpack(PendingPtr pending) {
  Request request = std::move(pending->request);
  return {std::move(request), [kept = std::make_shared<PendingPtr>(std::move(pending))](Response response) {
            Deliver(std::move(*kept), std::move(response));
          }};
}

}  // namespace orrery::replication
