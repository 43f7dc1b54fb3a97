#include <string>

#include "server/commands/handler_tools.h"

namespace orrery::server {
namespace {

void WriteEntry(const SlowlogEntry& entry, resp::ReplyWriter& reply) {
  reply.Array(6);
  reply.Integer(static_cast<int64_t>(entry.id));
  reply.Integer(static_cast<int64_t>(entry.time_s));
  reply.Integer(static_cast<int64_t>(entry.cost));
  const std::vector<std::string> words = entry.args.Words();
  reply.Array(words.size());
  for (const std::string& word : words) reply.BulkString(word);
  reply.BulkString(entry.address);
  reply.BulkString(entry.client_name);
}

/// The log that SLOWLOG means, or that the last argument of COMMANDLOG names. nullptr after an error reply.
Slowlog* ChosenLog(ServerCall& call) {
  ServerState& state = call.worker.state();
  const size_t last = call.argc() - 1;
  if (call.entry.full_name.starts_with("slowlog") || call.ArgIs(last, "slow")) return &state.slowlog;
  if (call.ArgIs(last, "large-request")) return &state.large_requests;
  if (call.ArgIs(last, "large-reply")) return &state.large_replies;
  call.reply.Error("ERR type should be one of the following: slow, large-request, large-reply");
  return nullptr;
}

void LogGet(ServerCall& call) {
  const auto count = call.argc() > 2 ? resp::ParseInteger(call.arg(2)) : 10;
  if (!count || *count < -1) return call.reply.Error("ERR count should be greater than or equal to -1");
  const Slowlog* log = ChosenLog(call);
  if (log == nullptr) return;
  const auto entries = log->Newest(*count < 0 ? SIZE_MAX : static_cast<size_t>(*count));
  call.reply.Array(entries.size());
  for (const SlowlogEntry& entry : entries) WriteEntry(entry, call.reply);
}

void SlowlogGet(ServerCall& call) {
  call.argc() > 3 ? SubcommandSyntaxError(call) : LogGet(call);
}

void LogLen(ServerCall& call) {
  if (const Slowlog* log = ChosenLog(call)) call.reply.Integer(static_cast<int64_t>(log->size()));
}

void LogReset(ServerCall& call) {
  Slowlog* log = ChosenLog(call);
  if (log == nullptr) return;
  log->Reset();
  call.reply.Ok();
}

void LatencyHistory(ServerCall& call) {
  const LatencySeries series = call.worker.state().latency.Of(call.arg(2));
  call.reply.Array(series.samples.size());
  for (const LatencySample& sample : series.samples) {
    call.reply.Array(2);
    call.reply.Integer(static_cast<int64_t>(sample.time_s));
    call.reply.Integer(static_cast<int64_t>(sample.latency_ms));
  }
}

void LatencyLatest(ServerCall& call) {
  const auto all = call.worker.state().latency.All();
  call.reply.Array(all.size());
  for (const auto& [event, series] : all) {
    call.reply.Array(4);
    call.reply.BulkString(event);
    call.reply.Integer(static_cast<int64_t>(series.samples.back().time_s));
    call.reply.Integer(static_cast<int64_t>(series.samples.back().latency_ms));
    call.reply.Integer(static_cast<int64_t>(series.max_ms));
  }
}

void LatencyReset(ServerCall& call) {
  const std::vector<std::string> events(call.args.begin() + 2, call.args.end());
  call.reply.Integer(static_cast<int64_t>(call.worker.state().latency.Reset(events)));
}

void LatencyDoctor(ServerCall& call) {
  const uint64_t threshold_ms = call.worker.config().latency_monitor_threshold_ms;
  call.reply.Verbatim("txt", LatencyReport(call.worker.state().latency.All(), threshold_ms));
}

void LatencyGraph(ServerCall& call) {
  const LatencySeries series = call.worker.state().latency.Of(call.arg(2));
  if (series.samples.empty()) {
    return call.reply.Error("ERR No samples available for event '" + std::string(call.arg(2).substr(0, 128)) +
                            "'");
  }
  const uint64_t now_s = call.worker.loop().WallMs() / 1000;
  call.reply.Verbatim("txt", server::LatencyGraph(call.arg(2), series, now_s));
}

/// Whether the arguments of LATENCY HISTOGRAM select this command. The name of a container selects all its
/// subcommands.
bool IsAskedFor(const std::vector<std::string>& names, std::string_view full_name) {
  if (names.empty()) return true;
  const std::string_view container = full_name.substr(0, full_name.find('|'));
  for (const std::string& name : names) {
    if (commands::EqualsIgnoringCase(name, full_name) || commands::EqualsIgnoringCase(name, container))
      return true;
  }
  return false;
}

void WriteHistogram(const CommandEntry& entry, const CommandStats& stats, resp::ReplyWriter& reply) {
  reply.BulkString(entry.full_name);
  reply.Map(2);
  reply.BulkString("calls");
  reply.Integer(static_cast<int64_t>(stats.calls));
  reply.BulkString("histogram_usec");
  const auto powers = stats.latency.CumulativePowers();
  reply.Map(powers.size());
  for (const auto& [bound, count] : powers) {
    reply.Integer(static_cast<int64_t>(bound));
    reply.Integer(static_cast<int64_t>(count));
  }
}

void LatencyHistogram(ServerCall& call) {
  const std::vector<std::string> names(call.args.begin() + 2, call.args.end());
  const size_t start = call.reply.Position();
  size_t count = 0;
  for (const CommandEntry& entry : ServerCommands().entries()) {
    if (!IsAskedFor(names, entry.full_name)) continue;
    CommandStats stats;
    for (const auto& worker : call.worker.state().workers) {
      stats.AddCounts(worker->metrics().stats(entry.id));
      stats.latency.Merge(worker->metrics().stats(entry.id).latency);
    }
    if (stats.latency.count() == 0) continue;
    WriteHistogram(entry, stats, call.reply);
    ++count;
  }
  call.reply.InsertMap(start, count);
}

constexpr ServerCommand kObservationHandlers[] = {
    {"slowlog|get", SlowlogGet, true},
    {"slowlog|len", LogLen, true},
    {"slowlog|reset", LogReset, true},
    {"slowlog|help", Help},
    {"commandlog|get", LogGet, true},
    {"commandlog|len", LogLen, true},
    {"commandlog|reset", LogReset, true},
    {"commandlog|help", Help},
    {"latency|history", LatencyHistory, true},
    {"latency|latest", LatencyLatest, true},
    {"latency|reset", LatencyReset, true},
    {"latency|doctor", LatencyDoctor, true},
    {"latency|graph", LatencyGraph, true},
    {"latency|histogram", LatencyHistogram, true},
    {"latency|help", Help},
};

}  // namespace

std::span<const ServerCommand> ObservationHandlers() {
  return kObservationHandlers;
}

}  // namespace orrery::server
