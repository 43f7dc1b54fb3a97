#pragma once

#include <cstdint>

#include "server/health/node_health.h"
#include "server/http/response.h"
#include "server/worker/worker.h"

namespace orrery::server {

/// What a page is made from. Pages run on the HTTP thread and never wait for a loop, so they may use only
/// those parts of the server that allow any thread.
struct PageInput {
  const HttpRequest& request;
  const runtime::Stream& from;
  ServerState& server;
  const NodeHealth& health;
  ConfigPtr config;
  const runtime::Clock& clock;
  uint64_t now_us = clock.MonotonicUs();
  uint64_t unix_ms = clock.WallMs();
  AccountPtr account{};  ///< who asks; null for a probe
};

// Each page has a row in site.cpp. Anybody may ask the probes, so they name no members.
HttpResponse ReadyProbe(const PageInput& input);
HttpResponse NodeStopProbe(const PageInput& input);
HttpResponse ZoneStopProbe(const PageInput& input);
HttpResponse MetricsPage(const PageInput& input);

inline constexpr std::string_view kConsoleFolder = "/console/";
HttpResponse ConsoleFile(const PageInput& input);
HttpResponse ClusterPage(const PageInput& input);
/// Responds later, from a loop.
void KeyPage(const PageInput& input, const HttpRespond& respond);

}  // namespace orrery::server
