#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "server/http/metrics_page.h"

namespace orrery::server {
namespace {

// The bounds of the latency buckets double from one to the next.
constexpr uint64_t kFirstBoundUs = 32;
constexpr uint64_t kLastBoundUs = uint64_t{1} << 23;

/// Scripts can invent error codes, so only these get a series of their own.
constexpr std::string_view kErrorKinds[] = {"BUSY",     "BUSYGROUP", "BUSYKEY",    "CLUSTERDOWN", "CROSSSLOT",
                                            "ERR",      "EXECABORT", "MISCONF",    "MOVED",       "NOAUTH",
                                            "NOGROUP",  "NOPERM",    "NOREPLICAS", "NOSCRIPT",    "OOM",
                                            "READONLY", "UNKNOWN",   "WRONGPASS",  "WRONGTYPE"};

struct UsedCommand {
  std::string_view name;
  CommandStats stats;
};

std::deque<UsedCommand> UsedCommands(const ServerState& server) {
  std::deque<UsedCommand> used;
  for (const CommandEntry& entry : server.commands->entries()) {
    CommandStats counts;
    for (const auto& worker : server.workers) counts.AddCounts(worker->metrics().stats(entry.id));
    if (counts.calls == 0 && counts.rejected == 0 && counts.failed == 0) continue;
    UsedCommand& command = used.emplace_back();
    command.name = entry.full_name;
    command.stats.AddCounts(counts);
    for (const auto& worker : server.workers)
      command.stats.latency.Merge(worker->metrics().stats(entry.id).latency);
  }
  return used;
}

/// Pairs of a bound and its label.
std::vector<std::pair<uint64_t, std::string>> LatencyBounds() {
  std::vector<std::pair<uint64_t, std::string>> bounds;
  for (uint64_t us = kFirstBoundUs; us <= kLastBoundUs; us *= 2)
    bounds.emplace_back(us, fmt::format("{}", SecondsOfUs(us)));
  return bounds;
}

void WriteLatency(const UsedCommand& command, Exposition* out) {
  static const auto bounds = LatencyBounds();
  const Histogram& latency = command.stats.latency;
  if (latency.count() == 0) return;
  const auto powers = latency.CumulativePowers();
  auto next = powers.begin();
  uint64_t samples = 0;
  for (const auto& [bound_us, label] : bounds) {
    for (; next != powers.end() && next->first <= bound_us; ++next) samples = next->second;
    out->Sample({{"command", command.name}, {"le", label}}, samples, "_bucket");
  }
  out->Sample({{"command", command.name}, {"le", "+Inf"}}, latency.count(), "_bucket");
  out->Sample({{"command", command.name}}, SecondsOfUs<uint64_t>(command.stats.usec), "_sum");
  out->Sample({{"command", command.name}}, latency.count(), "_count");
}

}  // namespace

void WriteCommandMetrics(const ServerState& server, Exposition* out) {
  const std::deque<UsedCommand> used = UsedCommands(server);
  const auto write = [&](std::string_view name, std::string_view help, Counter CommandStats::* figure) {
    out->Begin(name, help);
    for (const UsedCommand& command : used)
      out->Sample<uint64_t>({{"command", command.name}}, command.stats.*figure);
  };
  write("orrery_commands_total", "Commands of this node's clients that have run.", &CommandStats::calls);
  write("orrery_commands_failed_total", "Commands that have run and gave an error.", &CommandStats::failed);
  write("orrery_commands_rejected_total", "Commands refused before they ran.", &CommandStats::rejected);
  out->BeginHistogram("orrery_command_duration_seconds", "From reading a command until its reply is ready.");
  for (const UsedCommand& command : used) WriteLatency(command, out);
}

// All kinds are there from the start, because Prometheus sees no increase in the first sample of a series.
void WriteErrorMetrics(const LoopMetrics::Errors& errors, Exposition* out) {
  std::map<std::string_view, uint64_t> counts = {{"other", 0}};
  for (const std::string_view kind : kErrorKinds) counts[kind] = 0;
  for (const auto& [word, count] : errors)
    counts[counts.contains(word) ? std::string_view(word) : "other"] += count;
  out->Begin("orrery_errors_total", "Error replies, by their first word.");
  for (const auto& [kind, count] : counts) out->Sample({{"kind", kind}}, count);
}

}  // namespace orrery::server
