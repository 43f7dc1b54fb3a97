#include "server/console/member_summary.h"

#include <algorithm>
#include <span>

#include "server/config/version.h"
#include "server/console/json.h"
#include "server/health/stop_safety.h"
#include "server/worker/node_totals.h"

namespace orrery::server {
namespace {

constexpr size_t kRowsShown = 8;
constexpr size_t kBytesShown = 160;

Json TrafficJson(const TrafficHistory::Series& series) {
  using Second = TrafficHistory::Second;
  const auto column = [&](uint64_t Second::* figure) {
    return Json::Array(series.seconds, [figure](const Second& second) { return second.*figure; });
  };
  return Json::Object({{"end_s", series.end_unix_s},
                       {"commands", column(&Second::commands)},
                       {"p50_us", column(&Second::p50_us)},
                       {"p99_us", column(&Second::p99_us)}});
}

/// what: "taking" or "giving".
Json TransferJson(const std::string& what, const LoopFacts& facts) {
  return Json::Object({{"done", facts.counter(what + "_seats_done")},
                       {"left", facts.counter(what + "_seats_left")},
                       {"bytes_per_s", facts.counter(what + "_bytes_per_second")},
                       {"seconds_left", facts.counter(what + "_seconds_left")}});
}

Json HintsJson(const HintFacts& hints) {
  return Json::Object({{"home", hints.home.ToHex()}, {"events", hints.events}, {"bytes", hints.bytes}});
}

uint64_t SumOfKeys(const types::KeyTotals& totals) {
  uint64_t keys = 0;
  for (const types::KeyCounts& counts : totals.databases) keys += counts.keys;
  return keys;
}

Json CertificateEndJson(const TlsContexts& tls) {
  const runtime::TlsContextPtr& context = tls.for_clients ? tls.for_clients : tls.for_peers;
  return context && context->certificate() ? Json(context->certificate()->expires_s) : Json();
}

Json FiguresJson(const ServerState& server, const NodeHealth& health, uint64_t now_us) {
  const NodeTotals totals(server);
  const ConfigPtr config = server.config->Get();
  const DiskFacts disk = server.workers.front()->node().DiskSpace();
  const types::KeyTotals stored = CountKeysOfNode(server, types::SlotShare::kStored);
  const uint64_t damaged = totals.facts.counter("corrupt_slots");
  return Json::Object({
      {"version", kReleaseVersion},
      {"uptime_s", (now_us - std::min(now_us, server.started_us)) / 1'000'000},
      {"not_ready", WhyNotReady(health, now_us)},
      {"may_stop", FindStopObstacles(health, StopScope::kNode, now_us).empty()},
      {"is_catching_up", health.own.is_catching_up},
      {"clients", server.clients.count.load()},
      {"clients_max", config->maxclients},
      {"keys", SumOfKeys(CountKeysOfNode(server, types::SlotShare::kCoordinated))},
      {"keys_stored", SumOfKeys(stored)},
      {"slots_stored", stored.slots},
      {"slots_damaged", damaged - std::min(damaged, totals.facts.counter("repaired_slots"))},
      {"memory_bytes", totals.files.memory.rss},
      {"disk_bytes", disk.total_bytes},
      {"disk_free_bytes", disk.free_bytes},
      {"disk_reserve_bytes", disk.reserve_bytes},
      {"hints", Json::Array(totals.facts.hints, HintsJson)},
      {"hint_bytes_max", config->hint_store_bytes},
      {"taking", TransferJson("taking", totals.facts)},
      {"giving", TransferJson("giving", totals.facts)},
      {"backup_interval_s", config->backup_interval_s},
      {"certificate_end_s", CertificateEndJson(config->tls)},
      {"traffic", TrafficJson(server.traffic.Latest())},
  });
}

Json SlowCommandJson(const SlowlogEntry& entry) {
  std::string line;
  for (const std::string& arg : entry.args.Words()) line.append(line.empty() ? "" : " ").append(arg);
  return Json::Object(
      {{"time_s", entry.time_s}, {"duration_us", entry.cost}, {"command", line.substr(0, kBytesShown)}});
}

Json HotKeysJson(const std::optional<HotKeyReport>& report) {
  if (!report) return {};
  const auto top = [](const HotKeyReport::Ranking& ranking) {
    return Json::Array(std::span(ranking).first(std::min(ranking.size(), kRowsShown)), [](const auto& row) {
      return Json::Object({{"key", row.first.substr(0, kBytesShown)}, {"weight", row.second}});
    });
  };
  return Json::Object({{"is_active", report->is_active},
                       {"by_time", top(report->by_time)},
                       {"by_bytes", top(report->by_bytes)}});
}

}  // namespace

MemberSummary Summarize(const ServerState& server, const NodeHealth& health, const runtime::Clock& clock) {
  return {FiguresJson(server, health, clock.MonotonicUs()).text(),
          Json::Array(server.slowlog.Newest(kRowsShown), SlowCommandJson).text(),
          HotKeysJson(server.hot_keys.Report(clock)).text()};
}

}  // namespace orrery::server
