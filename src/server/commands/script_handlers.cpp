#include <utility>

#include "orrery/base/text.h"
#include "server/commands/handler_tools.h"
#include "server/follow/following.h"
#include "server/scripts/script_resolver.h"
#include "server/worker/pipeline_entry.h"
#include "server/worker/script_kill.h"

namespace orrery::server {
namespace {

/// EVAL, EVALSHA, FCALL and their read-only forms.
void CallScript(ServerCall& call) {
  Session& session = call.session();
  auto statement = ScriptResolver(&call.worker.scripts(), call.worker.following().RefusesWrites(),
                                  call.worker.node().IsOutOfRoom())
                       .Resolve(call.entry, call.args, session.options(), call.shared_args());
  if (!statement.ok()) return call.reply.Error(statement.status().message());
  session.PassRightsTo(&*statement);
  AddScript(&call.worker, &call.client(), std::move(*statement), call.DeferToPipeline().deliver);
}

void ScriptLoad(ServerCall& call) {
  ScriptRegistry& scripts = call.worker.scripts();
  const std::string sha = scripting::Sha1Hex(call.arg(2));
  const auto flags = scripts.engine().CheckScript(sha, call.arg(2));
  if (!flags.ok()) return call.reply.Error(flags.status().message());
  scripts.StoreScript(sha, call.arg(2), DeferStatus(call, sha));
}

void ScriptExists(ServerCall& call) {
  call.reply.Array(call.argc() - 2);
  for (const std::string_view sha : call.args.subspan(2)) {
    call.reply.Integer(call.worker.scripts().FindScript(LowerCase(sha)) != nullptr ? 1 : 0);
  }
}

void ScriptShow(ServerCall& call) {
  const ScriptSource source = call.worker.scripts().FindScript(LowerCase(call.arg(2)));
  source != nullptr ? call.reply.BulkString(*source) : call.reply.Error("NOSCRIPT No matching script.");
}

void ScriptFlush(ServerCall& call) {
  const bool has_mode = call.argc() == 3 && (call.ArgIs(2, "sync") || call.ArgIs(2, "async"));
  if (call.argc() > 2 && !has_mode)
    return call.reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  call.worker.scripts().FlushScripts(DeferStatus(call));
}

void ScriptDebug(ServerCall& call) {
  if (call.ArgIs(2, "no")) return call.reply.Ok();
  if (!call.ArgIs(2, "yes") && !call.ArgIs(2, "sync"))
    return call.reply.Error("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  call.reply.Error("ERR SCRIPT DEBUG is not supported: there is no Lua debugger");
}

}  // namespace

std::span<const ServerCommand> ScriptHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"eval", CallScript, true, nullptr, ScriptKind::kSource},
      {"eval_ro", CallScript, true, nullptr, ScriptKind::kSource},
      {"evalsha", CallScript, true, nullptr, ScriptKind::kDigest},
      {"evalsha_ro", CallScript, true, nullptr, ScriptKind::kDigest},
      {"fcall", CallScript, true, nullptr, ScriptKind::kFunction},
      {"fcall_ro", CallScript, true, nullptr, ScriptKind::kFunction},
      {"script|load", ScriptLoad, true},
      {"script|exists", ScriptExists},
      {"script|show", ScriptShow},
      {"script|flush", ScriptFlush, true},
      {"script|kill", KillScripts, true},
      {"script|debug", ScriptDebug},
      {"script|help", Help},
  };
  return kCommands;
}

}  // namespace orrery::server
