#include <algorithm>
#include <utility>

#include "orrery/base/glob.h"
#include "orrery/types/library_dump.h"
#include "server/commands/handler_tools.h"
#include "server/scripts/library_changes.h"
#include "server/worker/script_kill.h"

namespace orrery::server {
namespace {

// ---- changes ----

LibraryChanges BeginChanges(ServerCall& call) {
  return {&call.worker.scripts(), call.worker.loop().WallMs()};
}

void FunctionLoad(ServerCall& call) {
  LibraryChanges changes = BeginChanges(call);
  const auto name = changes.Load(call.args);
  name.ok() ? changes.Store(DeferStatus(call, *name)) : call.reply.Error(name.status().message());
}

// DELETE, FLUSH and RESTORE.
template <size_t kWordsMax>
void ChangeLibraries(ServerCall& call) {
  if (call.argc() > kWordsMax) return SubcommandSyntaxError(call);
  LibraryChanges changes = BeginChanges(call);
  const Status status = changes.Apply(call.args);
  status.ok() ? changes.Store(DeferStatus(call)) : call.reply.Error(status.message());
}

// ---- DUMP ----

void FunctionDump(ServerCall& call) {
  std::vector<std::string_view> sources;
  for (const auto& [name, library] : call.worker.scripts().Libraries().by_name())
    sources.emplace_back(*library->source);
  call.reply.BulkString(types::WriteLibraryDump(sources));
}

// ---- LIST ----

void WriteFunction(const scripting::FunctionInfo& function, resp::ReplyWriter& reply) {
  reply.Map(3);
  reply.BulkString("name");
  reply.BulkString(function.name);
  reply.BulkString("description");
  function.has_description ? reply.BulkString(function.description) : reply.Null();
  reply.BulkString("flags");
  const auto flags = scripting::FlagNames(function.flags);
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.SimpleString(flag);
}

void WriteLibrary(const Library& library, bool with_code, resp::ReplyWriter& reply) {
  reply.Map(with_code ? 4 : 3);
  reply.BulkString("library_name");
  reply.BulkString(library.info.name);
  reply.BulkString("engine");
  reply.BulkString("LUA");
  reply.BulkString("functions");
  reply.Array(library.info.functions.size());
  for (const scripting::FunctionInfo& function : library.info.functions) WriteFunction(function, reply);
  if (!with_code) return;
  reply.BulkString("library_code");
  reply.BulkString(*library.source);
}

void FunctionList(ServerCall& call) {
  bool with_code = false;
  std::optional<std::string_view> pattern;
  for (size_t i = 2; i < call.argc(); ++i) {
    if (!with_code && call.ArgIs(i, "withcode")) {
      with_code = true;
    } else if (!pattern && call.ArgIs(i, "libraryname")) {
      if (++i == call.argc()) return call.reply.Error("ERR library name argument was not given");
      pattern = call.arg(i);
    } else {
      return call.reply.Error("ERR Unknown argument " + std::string(call.arg(i).substr(0, 128)));
    }
  }
  const size_t position = call.reply.Position();
  size_t count = 0;
  for (const auto& [name, library] : call.worker.scripts().Libraries().by_name()) {
    if (!GlobMatchesIgnoringCase(pattern.value_or("*"), name)) continue;
    WriteLibrary(*library, with_code, call.reply);
    ++count;
  }
  call.reply.InsertArray(position, count);
}

// ---- STATS ----

struct RunningFunction {
  uint64_t started_ms = UINT64_MAX;
  std::string name = {};  ///< empty if no function is running
  replication::Arguments command = {};
};

RunningFunction OldestFunction(Worker& worker) {
  for (const bool is_away : {false, true}) {  // one that is away may only be waiting
    for (const commands::RunningScript& running : worker.runner().running_scripts()) {
      const std::string& name = running.statement->script->function;
      if (running.is_away == is_away && !name.empty())
        return {running.started_ms, name, running.statement->args};
    }
  }
  return {};
}

void WriteRunningFunction(const RunningFunction& function, uint64_t now_ms, resp::ReplyWriter& reply) {
  if (function.name.empty()) return reply.Null();
  reply.Map(3);
  reply.BulkString("name");
  reply.BulkString(function.name);
  reply.BulkString("command");
  reply.Array(function.command.size());
  for (size_t i = 0; i < function.command.size(); ++i) reply.BulkString(function.command[i]);
  reply.BulkString("duration_ms");
  reply.Integer(static_cast<int64_t>(now_ms - std::min(now_ms, function.started_ms)));
}

void WriteEngines(const LibrarySet& libraries, resp::ReplyWriter& reply) {
  reply.Map(1);
  reply.BulkString("LUA");
  reply.Map(2);
  reply.BulkString("libraries_count");
  reply.Integer(std::ssize(libraries.by_name()));
  reply.BulkString("functions_count");
  reply.Integer(static_cast<int64_t>(libraries.function_count()));
}

void FunctionStats(ServerCall& call) {
  const auto done = [ticket = call.Defer(), &worker = call.worker,
                     protocol = call.session().protocol](const std::vector<RunningFunction>& loops) {
    ticket.Answer(MakeReply(protocol, [&](resp::ReplyWriter& reply) {
      reply.Map(2);
      reply.BulkString("running_script");
      WriteRunningFunction(std::ranges::min(loops, {}, &RunningFunction::started_ms), worker.loop().WallMs(),
                           reply);
      reply.BulkString("engines");
      WriteEngines(worker.scripts().Libraries(), reply);
    }));
  };
  call.worker.state().Gather<RunningFunction>(call.worker, OldestFunction, done);
}

}  // namespace

std::span<const ServerCommand> FunctionHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"function|load", FunctionLoad, true},
      {"function|delete", ChangeLibraries<3>, true},
      {"function|flush", ChangeLibraries<3>, true},
      {"function|dump", FunctionDump},
      {"function|restore", ChangeLibraries<4>, true},
      {"function|list", FunctionList},
      {"function|stats", FunctionStats, true},
      {"function|kill", KillFunctions, true},
      {"function|help", Help},
  };
  return kCommands;
}

}  // namespace orrery::server
