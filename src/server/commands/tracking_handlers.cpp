#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "server/commands/bus_access.h"
#include "server/commands/handler_tools.h"
#include "server/pushes/invalidation.h"

namespace orrery::server {
namespace {

struct TrackingRequest {
  TrackingState options{.is_on = true};
  std::vector<std::string> prefixes;
};

constexpr std::string_view kNoRedirectTarget = "ERR The client ID you want redirect to does not exist";

/// Returns the error, if any.
std::string_view ParseTrackingOptions(const ServerCall& call, TrackingRequest* request) {
  TrackingState& options = request->options;
  for (size_t i = 3; i < call.argc(); ++i) {
    const bool has_value = i + 1 < call.argc();
    if (call.ArgIs(i, "redirect") && has_value) {
      if (options.redirect != 0) return "ERR A client can only redirect to a single other client";
      const auto id = resp::ParseInteger(call.arg(++i));
      if (!id) return "ERR value is not an integer or out of range";
      options.redirect = *id > 0 ? static_cast<uint64_t>(*id) : UINT64_MAX;
    } else if (call.ArgIs(i, "prefix") && has_value) {
      request->prefixes.emplace_back(call.arg(++i));
    } else if (call.ArgIs(i, "bcast")) {
      options.broadcast = true;
    } else if (call.ArgIs(i, "optin")) {
      options.opt_in = true;
    } else if (call.ArgIs(i, "optout")) {
      options.opt_out = true;
    } else if (call.ArgIs(i, "noloop")) {
      options.no_loop = true;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::string FindModeConflict(const TrackingRequest& request, const TrackingState& now) {
  constexpr std::string_view kSwitch =
      "ERR You can't switch {} before disabling tracking for this client, and then re-enabling it with a "
      "different mode.";
  const TrackingState& next = request.options;
  if (!next.broadcast && !request.prefixes.empty())
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (now.is_on && now.broadcast != next.broadcast) return fmt::format(kSwitch, "BCAST mode on/off");
  if (next.broadcast && (next.opt_in || next.opt_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (next.opt_in && next.opt_out) return "ERR You can't use both OPTIN and OPTOUT";
  if ((next.opt_in && now.opt_out) || (next.opt_out && now.opt_in))
    return fmt::format(kSwitch, "OPTIN/OPTOUT mode");
  return {};
}

/// The names do not overlap each other, so only the two neighbours of the prefix can overlap it.
std::optional<std::string_view> FindOverlap(const Subscriptions::Names& names, std::string_view prefix) {
  const auto next = names.lower_bound(prefix);
  if (next != names.end() && next->starts_with(prefix)) return *next;
  if (next != names.begin() && prefix.starts_with(*std::prev(next))) return *std::prev(next);
  return std::nullopt;
}

std::string FindPrefixConflict(const TrackingRequest& request, const Subscriptions::Names& existing) {
  constexpr std::string_view kOverlap =
      "ERR Prefix '{}' overlaps with {} prefix '{}'. Prefixes for a single client must not overlap.";
  Subscriptions::Names earlier;
  for (const std::string& prefix : request.prefixes) {
    if (const auto other = FindOverlap(existing, prefix))
      return fmt::format(kOverlap, prefix, "an existing", *other);
    if (const auto other = FindOverlap(earlier, prefix))
      return fmt::format(kOverlap, *other, "another provided", prefix);
    earlier.insert(prefix);
  }
  return {};
}

void StartTracking(Worker& worker, ClientConnection& client, const TrackingRequest& request) {
  const messaging::Endpoint self = worker.bus().self();
  client.session().tracking = request.options;
  client.session().tracker = {self.node, client.id(), self.loop};
  Subscribers& subscribers = worker.subscribers();
  subscribers.Add(client, TopicKind::kCaches, {});
  for (const std::string& prefix : request.prefixes) subscribers.Add(client, TopicKind::kKeyPrefix, prefix);
  if (request.options.broadcast && request.prefixes.empty())
    subscribers.Add(client, TopicKind::kKeyPrefix, {});
}

void StopTracking(ServerCall& call) {
  call.session().tracking = {};
  call.session().tracker = {};
  call.worker.subscribers().RemoveOfKind(call.client(), TopicKind::kCaches);
  call.worker.subscribers().RemoveOfKind(call.client(), TopicKind::kKeyPrefix);
  call.worker.tracking().Trim();
  call.reply.Ok();
}

/// CLIENT TRACKING ON|OFF [REDIRECT id] [PREFIX prefix]... [BCAST] [OPTIN] [OPTOUT] [NOLOOP]
void Tracking(ServerCall& call) {
  TrackingRequest request;
  std::string error(ParseTrackingOptions(call, &request));
  if (!error.empty()) return call.reply.Error(error);
  if (call.ArgIs(2, "off")) return StopTracking(call);
  if (!call.ArgIs(2, "on")) return SyntaxError(call);
  error = FindModeConflict(request, call.session().tracking);
  if (error.empty())
    error = FindPrefixConflict(request, call.session().subscriptions.of(TopicKind::kKeyPrefix));
  if (!error.empty()) return call.reply.Error(error);
  if (!MayUseBus(call)) return;

  const auto has_target = [id = request.options.redirect](Worker& worker) {
    return id == 0 || worker.clients().Find(id) != nullptr;
  };
  const auto start = [&worker = call.worker, client = &call.client(), request, is_nested = call.is_nested(),
                      ticket = call.Defer()](const std::vector<bool>& found) {
    if (!std::ranges::contains(found, true)) return ticket.Answer(fmt::format("-{}\r\n", kNoRedirectTarget));
    StartTracking(worker, *client, request);
    // The reads of this EXEC have already run, without tracking.
    if (is_nested) SendInvalidation(*client, {});
    AnswerAfterSync(worker, ticket, "+OK\r\n");
  };
  call.worker.state().Gather<bool>(call.worker, has_target, start);
}

void Caching(ServerCall& call) {
  TrackingState& tracking = call.session().tracking;
  if (!tracking.is_on) {
    return call.reply.Error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode "
        "enabled");
  }
  const bool yes = call.ArgIs(2, "yes");
  if (!yes && !call.ArgIs(2, "no")) return SyntaxError(call);
  if (yes && !tracking.opt_in)
    return call.reply.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  if (!yes && !tracking.opt_out)
    return call.reply.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  tracking.has_opted = !call.is_nested();
  call.reply.Ok();
}

void GetRedir(ServerCall& call) {
  call.reply.Integer(call.session().tracking.shown_redirect());
}

void TrackingInfo(ServerCall& call) {
  const TrackingState& tracking = call.session().tracking;
  std::vector<std::string_view> flags = {tracking.is_on ? "on" : "off"};
  if (tracking.broadcast) flags.emplace_back("bcast");
  if (tracking.opt_in) flags.emplace_back("optin");
  if (tracking.opt_out) flags.emplace_back("optout");
  if (tracking.has_opted) flags.emplace_back(tracking.opt_in ? "caching-yes" : "caching-no");
  if (tracking.no_loop) flags.emplace_back("noloop");
  if (tracking.is_redirect_broken) flags.emplace_back("broken_redirect");
  call.reply.Map(3);
  call.reply.BulkString("flags");
  call.reply.Set(flags.size());
  for (const std::string_view flag : flags) call.reply.BulkString(flag);
  call.reply.BulkString("redirect");
  call.reply.Integer(tracking.shown_redirect());
  const Subscriptions::Names& prefixes = call.session().subscriptions.of(TopicKind::kKeyPrefix);
  call.reply.BulkString("prefixes");
  call.reply.Array(prefixes.size());
  for (const std::string& prefix : prefixes) call.reply.BulkString(prefix);
}

}  // namespace

std::span<const ServerCommand> TrackingHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"client|tracking", Tracking, true},
      {"client|caching", Caching},
      {"client|getredir", GetRedir},
      {"client|trackinginfo", TrackingInfo},
  };
  return kCommands;
}

}  // namespace orrery::server
