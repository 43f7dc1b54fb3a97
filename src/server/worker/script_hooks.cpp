#include "server/worker/script_hooks.h"

#include <algorithm>
#include <utility>

#include "server/clients/monitor_feed.h"
#include "server/clients/refusal_record.h"
#include "server/config/command_names.h"
#include "server/worker/server_call.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

/// Replaces control characters, so that a script cannot forge log lines.
void LogForScript(Log* log, scripting::LogLevel script_level, std::string_view message) {
  constexpr LogLevel kLevels[] = {LogLevel::kDebug, LogLevel::kVerbose, LogLevel::kNotice,
                                  LogLevel::kWarning};
  constexpr size_t kMessageBytesMax = 1024;
  const LogLevel level = kLevels[static_cast<size_t>(script_level)];
  if (!log->Wants(level)) return;
  std::string line(message.substr(0, kMessageBytesMax));
  std::replace_if(line.begin(), line.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  log->Write(level, line);
}

Face FaceOfCaller(const Worker& worker, const commands::SessionOptions& caller) {
  return caller.own_slots_only ? Face::kCluster : MainFace(worker.config());
}

void RunForScript(Worker& worker, const commands::SessionOptions& caller, commands::Args args,
                  CommandRunner::Done done) {
  Session session;
  session.face = FaceOfCaller(worker, caller);
  session.protocol = static_cast<resp::Protocol>(caller.resp);
  std::string error;
  RunNested(worker, nullptr, session, *worker.commands().Find(args, &error), args, std::move(done));
}

void CountScriptCall(Worker& worker, const commands::CommandSpec& spec, std::string_view reply) {
  LoopMetrics& metrics = worker.metrics();
  CommandStats& stats = metrics.stats(worker.commands().EntryOf(spec).id);
  ++metrics.commands;
  ++stats.calls;
  if (reply.starts_with('-')) ++stats.failed;
}

void ConnectToBus(Worker& worker, commands::ScriptHost* host) {
  const auto kind_of = [](commands::Args args) {
    return commands::EqualsIgnoringCase(args[0], "spublish") ? TopicKind::kShardChannel : TopicKind::kChannel;
  };
  host->count_receivers = [&worker, kind_of](const commands::SessionOptions& caller, commands::Args args) {
    const TopicKind kind = kind_of(args);
    return worker.bus().CountReceivers(kind, args[1], ReceiversSeenBy(FaceOfCaller(worker, caller), kind));
  };
  host->publish = [&worker, kind_of](commands::Args args) {
    worker.bus().Publish(kind_of(args), args[1], args[2]);
  };
  host->is_monitored = [&worker] { return IsMonitored(worker); };
  host->monitor = [&worker](const commands::CommandSpec& spec, uint8_t db, commands::Args args) {
    FeedMonitors(worker, db, "lua", worker.commands().EntryOf(spec), args);
  };
}

}  // namespace

scripting::EngineOptions EngineOptionsFor(const runtime::Clock* clock, Log* log, uint64_t random_seed) {
  scripting::EngineOptions options;
  options.random_seed = random_seed;
  options.now_us = [clock] { return static_cast<int64_t>(clock->MonotonicUs()); };
  options.log = std::bind_front(LogForScript, log);
  return options;
}

void ConfigureScriptHost(Worker& worker, commands::ScriptHost* host) {
  const Config& config = worker.config();
  host->engine->set_memory_bytes_max(config.script_memory_bytes);
  host->busy_threshold_ms = config.busy_reply_threshold_ms;
  host->wall_us = [&worker] { return worker.loop().UnixTimeUs(); };
  host->is_replica = [&worker] { return worker.following().is_active(); };
  host->run_on_node = std::bind_front(RunForScript, std::ref(worker));
  host->on_call = std::bind_front(CountScriptCall, std::ref(worker));
  host->on_refusal = [&worker](const commands::Script& script, const commands::Refusal& refusal) {
    RecordRefusal(worker, worker.clients().Find(script.client_id), "lua", *script.restriction, refusal);
  };
  if (MainFace(config) == Face::kStandalone) {
    host->refusal = [&worker](const commands::CommandSpec& spec) {
      return worker.commands().EntryOf(spec).IsDisabled(Face::kStandalone) ? kClusterDisabled : "";
    };
  }
  ConnectToBus(worker, host);
  if (config.command_names.empty()) return;
  host->own_name = [&worker](std::string_view name) {
    return std::string(OwnName(worker.config().command_names, name));
  };
}

}  // namespace orrery::server
