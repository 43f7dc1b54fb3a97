#include "server/http/site.h"

#include <algorithm>

namespace orrery::server {
namespace {

template <HttpResponse (*kPage)(const PageInput&)>
void AtOnce(const PageInput& input, const HttpRespond& respond) {
  respond(kPage(input));
}

struct Route {
  std::string_view path;
  void (*page)(const PageInput& input, const HttpRespond& respond);
  Audience audience;

  bool Matches(std::string_view asked) const {
    return path == kConsoleFolder ? asked.starts_with(path) : asked == path;
  }
};

constexpr Route kRoutes[] = {
    {"/", AtOnce<ConsoleFile>, Audience::kBrowsers},
    {"/console/cluster", AtOnce<ClusterPage>, Audience::kBrowsers},
    {"/console/key", KeyPage, Audience::kBrowsers},
    {kConsoleFolder, AtOnce<ConsoleFile>, Audience::kBrowsers},
    {"/metrics", AtOnce<MetricsPage>, Audience::kUsers},
    {"/readyz", AtOnce<ReadyProbe>, Audience::kAnybody},
    {"/safe-to-stop", AtOnce<NodeStopProbe>, Audience::kAnybody},
    {"/safe-to-stop/zone", AtOnce<ZoneStopProbe>, Audience::kAnybody},
};

}  // namespace

void HttpSite::Answer(const HttpRequest& request, const runtime::Stream& from, const HttpRespond& respond) {
  if (request.path == "/healthz") return respond({});
  const Route* route = std::ranges::find_if(kRoutes, [&](const Route& r) { return r.Matches(request.path); });
  if (route == std::end(kRoutes)) return respond({HttpStatus::kNotFound});
  if (server_ == nullptr) return respond({HttpStatus::kUnavailable, "not_running\n"});
  const NodeHealthPtr health = server_->workers.front()->node().Health();
  PageInput input{request, from, *server_, *health, server_->config->Get(), clock_};
  if (const std::optional<HttpResponse> refusal = gate_.Admit(route->audience, &input))
    return respond(*refusal);
  route->page(input, respond);
}

}  // namespace orrery::server
