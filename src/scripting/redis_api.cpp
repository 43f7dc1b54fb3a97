#include "orrery/base/numbers.h"
#include "scripting/interpreter.h"
#include "scripting/libraries.h"
#include "scripting/replies.h"

namespace orrery::scripting {
namespace {

/// What a command counts as, so that a loop of commands pauses as often as any other loop.
constexpr int64_t kCallInstructions = 250;

/// Reads all arguments as a command. The views point into strings on the stack. Returns an error line, or
/// nullptr.
const char* ReadCommand(lua_State* lua, std::vector<std::string_view>* command) {
  const int count = lua_gettop(lua);
  if (count == 0) return "ERR Please specify at least one argument for this redis lib call";
  command->clear();
  for (int i = 1; i <= count; ++i) {
    const int type = lua_type(lua, i);
    if (type == LUA_TNUMBER) {
      // Lua's own conversion keeps only 14 digits. A negated zero must still pass as an integer.
      const double number = lua_tonumber(lua, i);
      PushText(lua, DoubleToText(number == 0 ? 0 : number));
      lua_replace(lua, i);
    } else if (type != LUA_TSTRING) {
      return "ERR Lua redis lib command arguments must be strings or integers";
    }
    command->push_back(ToText(lua, i));
  }
  return nullptr;
}

int ReturnError(lua_State* lua, std::string_view line) {
  PushErrorTable(lua, line);
  return 1;
}

/// The command may outlive the run. A large one is therefore copied here, where the run can pause.
void ShareIfLarge(lua_State* lua, RunState* run) {
  const size_t bytes = TotalBytes(run->call);
  if (bytes <= Interpreter::kPieceBytes) return;
  run->interpreter->CheckBuffer(lua, bytes);  // the arguments may repeat one string
  const auto copy = std::make_shared<std::string>();
  copy->reserve(bytes);
  for (std::string_view& word : run->call) {
    if (!run->interpreter->AppendInPieces(word, copy.get())) run->interpreter->RaiseIfEnded(lua);
    word = std::string_view(*copy).substr(copy->size() - word.size());
  }
  run->shared_call = ShareStrings(run->call, copy);
}

/// Pushes the reply of the command in the arguments. Returns false if it is an error.
bool Invoke(lua_State* lua, bool is_protected) {
  Interpreter& interpreter = Interpreter::Of(lua);
  RunState& run = interpreter.running();
  interpreter.Charge(lua, kCallInstructions);
  if (const char* error = ReadCommand(lua, &run.call)) {
    PushErrorTable(lua, error);
    return false;
  }
  ShareIfLarge(lua, &run);
  run.is_call_protected = is_protected;
  interpreter.Suspend(lua, Run::Step::kCall);
  run.shared_call = nullptr;
  lua_settop(lua, 0);
  const bool succeeded = PushReply(lua, std::exchange(run.call_reply, {}));
  interpreter.RaiseIfEnded(lua);
  return succeeded;
}

int RedisCall(lua_State* lua) {
  return Invoke(lua, /*is_protected=*/false) ? 1 : lua_error(lua);
}

int RedisProtectedCall(lua_State* lua) {
  Invoke(lua, /*is_protected=*/true);
  return 1;
}

int RedisAclCheckCmd(lua_State* lua) {
  std::vector<std::string_view> command;
  if (const char* error = ReadCommand(lua, &command)) RaiseErrorReply(lua, error);
  const auto& check = Interpreter::Of(lua).running().check_permission;
  const Permission permission = check ? check(command) : Permission::kAllowed;
  if (permission == Permission::kUnknownCommand)
    RaiseErrorReply(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
  lua_pushboolean(lua, permission == Permission::kAllowed);
  return 1;
}

int RedisSha1Hex(lua_State* lua) {
  if (lua_gettop(lua) != 1) RaiseErrorReply(lua, "ERR wrong number of arguments");
  PushText(lua, Sha1Hex(ToText(lua, 1)));
  return 1;
}

bool HasOneString(lua_State* lua) {
  return lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING;
}

int RedisErrorReply(lua_State* lua) {
  if (!HasOneString(lua)) return ReturnError(lua, "ERR wrong number or type of arguments");
  const std::string_view line = ToText(lua, 1);
  return ReturnError(lua, line.substr(line.starts_with('-') ? 1 : 0));
}

int RedisStatusReply(lua_State* lua) {
  if (!HasOneString(lua)) return ReturnError(lua, "ERR wrong number or type of arguments");
  WrapInTable(lua, "ok");
  return 1;
}

int RedisSetResp(lua_State* lua) {
  if (lua_gettop(lua) != 1) RaiseErrorReply(lua, "ERR redis.setresp() requires one argument.");
  const lua_Integer version = lua_tointeger(lua, 1);
  if (version != 2 && version != 3) RaiseErrorReply(lua, "ERR RESP version must be 2 or 3.");
  Interpreter::Of(lua).running().protocol = static_cast<resp::Protocol>(version);
  return 0;
}

/// Only checks its argument: every write goes to all replicas.
int RedisSetRepl(lua_State* lua) {
  if (lua_gettop(lua) != 1) RaiseErrorReply(lua, "ERR redis.set_repl() requires two arguments.");
  const lua_Integer targets = lua_tointeger(lua, 1);
  if (targets < 0 || targets > 3) {
    RaiseErrorReply(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
  }
  return 0;
}

int RedisLog(lua_State* lua) {
  if (lua_gettop(lua) < 2) RaiseErrorReply(lua, "ERR redis.log() requires two arguments or more.");
  if (lua_isnumber(lua, 1) == 0) RaiseErrorReply(lua, "ERR First argument must be a number (log level).");
  const lua_Integer level = lua_tointeger(lua, 1);
  if (level < 0 || level > static_cast<int>(LogLevel::kWarning))
    RaiseErrorReply(lua, "ERR Invalid debug level.");
  Interpreter& interpreter = Interpreter::Of(lua);
  std::string message(ToText(lua, 2));
  for (int i = 3; i <= lua_gettop(lua); ++i) {
    if (lua_isstring(lua, i) != 0) message.append(" ").append(ToText(lua, i));
    interpreter.CheckBuffer(lua, message.size());
  }
  interpreter.Charge(lua, kCallInstructions);
  if (interpreter.options().log) interpreter.options().log(static_cast<LogLevel>(level), message);
  return 0;
}

}  // namespace

void PushRedisApi(lua_State* lua) {
  lua_newtable(lua);
  SetFunction(lua, "call", RedisCall);
  SetFunction(lua, "pcall", RedisProtectedCall);
  SetFunction(lua, "acl_check_cmd", RedisAclCheckCmd);
  SetFunction(lua, "sha1hex", RedisSha1Hex);
  SetFunction(lua, "error_reply", RedisErrorReply);
  SetFunction(lua, "status_reply", RedisStatusReply);
  SetFunction(lua, "setresp", RedisSetResp);
  SetFunction(lua, "set_repl", RedisSetRepl);
  SetFunction(lua, "log", RedisLog);
}

}  // namespace orrery::scripting
