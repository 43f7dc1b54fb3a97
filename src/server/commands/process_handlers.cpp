#include <string>
#include <utility>

#include "orrery/commands/command_command.h"
#include "server/commands/handler_tools.h"
#include "server/commands/saves.h"

namespace orrery::server {
namespace {

void Time(ServerCall& call) {
  const uint64_t now_us = call.worker.loop().UnixTimeUs();
  call.reply.Array(2);
  call.reply.BulkString(std::to_string(now_us / 1'000'000));
  call.reply.BulkString(std::to_string(now_us % 1'000'000));
}

void Command(ServerCall& call) {
  commands::RunCommandCommand(call.args, &call.reply);
}

constexpr std::string_view kSaveRunning = "ERR Background save already in progress";

void Save(ServerCall& call) {
  if (!BeginSave(call.worker)) return call.reply.Error(kSaveRunning);
  const ReplyTicket ticket = call.Defer();
  RunSave(call.worker, [ticket](const Saved& saved) {
    ticket.Answer(MakeReply(resp::Protocol::kResp2, [&](resp::ReplyWriter& reply) {
      saved.status.ok() ? reply.Ok() : reply.Error("ERR " + saved.status.message());
    }));
  });
}

void BgSave(ServerCall& call) {
  if (call.argc() > 2 || (call.argc() == 2 && !call.ArgIs(1, "schedule"))) return SyntaxError(call);
  if (!BeginSave(call.worker)) return call.reply.Error(kSaveRunning);
  RunSave(call.worker, [](const Saved&) {});
  call.reply.SimpleString("Background saving started");
}

void BgRewriteAof(ServerCall& call) {
  if (!call.worker.node().CompactSoon())
    return call.reply.Error("ERR Background append only file rewriting already in progress");
  call.worker.log().Notice("Compacting the store, as BGREWRITEAOF has asked");
  call.reply.SimpleString("Background append only file rewriting started");
}

void LastSave(ServerCall& call) {
  SaveState& state = call.worker.state().save;
  const std::lock_guard lock(state.mutex);
  call.reply.Integer(static_cast<int64_t>(state.last_save_s));
}

struct ShutdownOptions {
  bool save = false;
  bool nosave = false;
  bool now = false;
  bool force = false;
  bool abort = false;
};

bool ParseShutdown(ServerCall& call, ShutdownOptions* options) {
  for (size_t i = 1; i < call.argc(); ++i) {
    if (call.ArgIs(i, "save")) {
      options->save = true;
    } else if (call.ArgIs(i, "nosave")) {
      options->nosave = true;
    } else if (call.ArgIs(i, "now")) {
      options->now = true;
    } else if (call.ArgIs(i, "force")) {
      options->force = true;
    } else if (call.ArgIs(i, "abort")) {
      options->abort = true;
    } else {
      return false;
    }
  }
  return !(options->abort && call.argc() > 2) && !(options->save && options->nosave);
}

constexpr std::string_view kShutdownFailed = "-ERR Errors trying to SHUTDOWN. Check logs.\r\n";

/// Returns false if the client's SHUTDOWN SAVE has been aborted.
bool EndWaitingShutdown(SaveState& state, uint64_t caller_id) {
  const std::lock_guard lock(state.mutex);
  return state.waiting_shutdowns.erase(caller_id) > 0;
}

void AbortShutdown(ServerCall& call) {
  SaveState& state = call.worker.state().save;
  const std::lock_guard lock(state.mutex);
  if (std::exchange(state.waiting_shutdowns, {}).empty())
    return call.reply.Error("ERR No shutdown in progress.");
  call.worker.log().Notice("Shutdown manually aborted");
  call.reply.Ok();
}

// Scripts start a new server as soon as redis-cli returns, so the caller must not see the end too early.
void BeginShutdown(Worker& worker, uint64_t caller_id, const ShutdownOptions& options) {
  ServerState& state = worker.state();
  ClientConnection* const caller = worker.clients().Find(caller_id);
  if (caller != nullptr && state.stop_ends_process) caller->KeepSocketUntilExit();
  state.begin_shutdown(options.now ? ServerState::Shutdown::kNow : ServerState::Shutdown::kGraceful);
}

void SaveAndShutDown(Worker& worker, uint64_t caller_id, const ShutdownOptions& options,
                     const ReplyTicket& ticket) {
  constexpr uint64_t kRetryUs = 10'000;
  if (!BeginSave(worker)) {
    worker.loop().After(kRetryUs, [=, &worker] { SaveAndShutDown(worker, caller_id, options, ticket); });
    return;
  }
  RunSave(worker, [=, &worker](const Saved& saved) {
    // A checkpoint is enough, because the last nodes to stop cannot read the whole cluster.
    const bool may_stop = saved.status.ok() || saved.has_checkpoint || options.force;
    const bool goes_on = EndWaitingShutdown(worker.state().save, caller_id) && may_stop;
    if (goes_on) BeginShutdown(worker, caller_id, options);
    ticket.Answer(goes_on ? std::string() : std::string(kShutdownFailed));
  });
}

/// Always syncs the write-ahead log. With SAVE, saves first. Any client may abort the shutdown
/// during the save. After that it is too late, because the connections are closed.
void Shutdown(ServerCall& call) {
  ShutdownOptions options;
  if (!ParseShutdown(call, &options)) return SyntaxError(call);
  if (options.abort) return AbortShutdown(call);
  if (!options.save) {
    call.SuppressReply();
    return BeginShutdown(call.worker, call.client().id(), options);
  }
  {
    SaveState& state = call.worker.state().save;
    const std::lock_guard lock(state.mutex);
    state.waiting_shutdowns.insert(call.client().id());
  }
  SaveAndShutDown(call.worker, call.client().id(), options, call.Defer());
}

void ListModules(ServerCall& call) {
  call.reply.Array(0);
}

constexpr ServerCommand kProcessHandlers[] = {
    {"time", Time},
    {"save", Save, true},
    {"bgsave", BgSave},
    {"bgrewriteaof", BgRewriteAof},
    {"lastsave", LastSave},
    {"shutdown", Shutdown},
    {"wait", Wait, true},
    {"waitaof", WaitAof, true},
    {"module|help", Help},
    {"module|list", ListModules},
    {"debug", Debug, true},
    {"lolwut", Lolwut},
    {"command", Command},
    {"command|count", Command},
    {"command|docs", Command},
    {"command|getkeys", Command},
    {"command|getkeysandflags", Command},
    {"command|help", Command},
    {"command|info", Command},
    {"command|list", Command},
};

}  // namespace

std::span<const ServerCommand> ProcessHandlers() {
  return kProcessHandlers;
}

}  // namespace orrery::server
