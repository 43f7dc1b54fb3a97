#pragma once

#include "orrery/runtime/clock.h"
#include "server/http/gate.h"

namespace orrery::server {

/// Finds the page for a request, and checks who asks for it. Used on the HTTP thread.
class HttpSite {
 public:
  explicit HttpSite(const runtime::Clock* clock) : clock_(*clock) {}

  /// Sets the server that the pages describe. Null while the node loads its data or ends.
  void Show(ServerState* server) { server_ = server; }
  void Answer(const HttpRequest& request, const runtime::Stream& from, const HttpRespond& respond);

 private:
  const runtime::Clock& clock_;
  ServerState* server_ = nullptr;
  HttpGate gate_;
};

}  // namespace orrery::server
