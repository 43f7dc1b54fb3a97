#include <algorithm>
#include <utility>

#include "orrery/base/glob.h"
#include "orrery/types/library_dump.h"
#include "server/commands/handler_tools.h"
#include "server/worker/script_kill.h"

namespace orrery::server {
namespace {

// ---- changes ----

bool IsRepetition(ServerCall& call, std::string_view name, std::optional<std::string_view> source) {
  return call.worker.scripts().RepeatsPeerChange(name, source, call.worker.loop().WallMs());
}

void FunctionLoad(ServerCall& call) {
  for (size_t i = 2; i + 1 < call.argc(); ++i) {
    if (call.ArgIs(i, "replace")) continue;
    return call.reply.Error("ERR Unknown option given: " + std::string(call.arg(i).substr(0, 128)));
  }
  ScriptRegistry& scripts = call.worker.scripts();
  const auto library = scripts.CompileLibrary(call.args.back());
  if (!library.ok()) return call.reply.Error(library.status().message());
  const std::string& name = (*library)->info.name;
  const bool may_replace = call.argc() > 3 || IsRepetition(call, name, call.args.back());
  LibrarySet next = scripts.Libraries();
  if (Status s = next.Add(*library, may_replace); !s.ok()) return call.reply.Error(s.message());
  scripts.StoreLibraries(next, DeferStatus(call, name));
}

void FunctionDelete(ServerCall& call) {
  ScriptRegistry& scripts = call.worker.scripts();
  if (IsRepetition(call, call.arg(2), std::nullopt)) return call.reply.Ok();
  LibrarySet next = scripts.Libraries();
  if (!next.Remove(call.arg(2))) return call.reply.Error("ERR Library not found");
  scripts.StoreLibraries(next, DeferStatus(call));
}

void FunctionFlush(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  if (call.argc() == 3 && !call.ArgIs(2, "sync") && !call.ArgIs(2, "async")) {
    return call.reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  call.worker.scripts().FlushLibraries(DeferStatus(call));
}

// ---- DUMP and RESTORE ----

void FunctionDump(ServerCall& call) {
  std::vector<std::string_view> sources;
  for (const auto& [name, library] : call.worker.scripts().Libraries().by_name())
    sources.emplace_back(*library->source);
  call.reply.BulkString(types::WriteLibraryDump(sources));
}

Result<LibrarySet> CompileDump(ScriptRegistry& scripts, std::string_view dump) {
  const auto sources = types::ReadLibraryDump(dump);
  if (!sources.ok()) return sources.status();
  LibrarySet libraries;
  for (const std::string& source : *sources) {
    const auto library = scripts.CompileLibrary(source);
    if (!library.ok()) return library.status();
    if (Status s = libraries.Add(*library, false); !s.ok()) return s;
  }
  return libraries;
}

void FunctionRestore(ServerCall& call) {
  if (call.argc() > 4) return SubcommandSyntaxError(call);
  const bool appends = call.argc() == 3 || call.ArgIs(3, "append");
  const bool flushes = !appends && call.ArgIs(3, "flush");
  if (!appends && !flushes && !call.ArgIs(3, "replace")) {
    return call.reply.Error(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  }
  ScriptRegistry& scripts = call.worker.scripts();
  const auto restored = CompileDump(scripts, call.arg(2));
  if (!restored.ok()) return call.reply.Error(restored.status().message());
  LibrarySet next = flushes ? LibrarySet() : scripts.Libraries();
  // Remove all old versions first, because a function may have moved between libraries.
  for (const auto& [name, library] : restored->by_name()) {
    if (next.Remove(name) && appends && !IsRepetition(call, name, *library->source)) {
      return call.reply.Error("ERR Library " + name + " already exists");
    }
  }
  for (const auto& [name, library] : restored->by_name()) {
    if (Status s = next.Add(library, false); !s.ok()) return call.reply.Error(s.message());
  }
  scripts.StoreLibraries(next, DeferStatus(call));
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
      {"function|delete", FunctionDelete, true},
      {"function|flush", FunctionFlush, true},
      {"function|dump", FunctionDump},
      {"function|restore", FunctionRestore, true},
      {"function|list", FunctionList},
      {"function|stats", FunctionStats, true},
      {"function|kill", KillFunctions, true},
      {"function|help", Help},
  };
  return kCommands;
}

}  // namespace orrery::server
