#include "scripting/registration.h"

#include <optional>

#include "scripting/replies.h"
#include "scripting/shebang.h"

namespace orrery::scripting {
namespace {

struct Registration {
  FunctionInfo info;
  bool has_name = false;
  std::optional<Reference> callback;
};

void Require(lua_State* lua, bool condition, std::string_view message) {
  if (!condition) RaiseErrorReply(lua, std::string("ERR ").append(message));
}

void ReadFlags(lua_State* lua, Flags* flags) {
  Require(lua, lua_istable(lua, -1),
          "flags argument to redis.register_function must be a table representing function flags");
  for (int i = 1; i <= static_cast<int>(lua_objlen(lua, -1)); ++i) {
    lua_rawgeti(lua, -1, i);
    Require(lua, SetFlag(LowerCase(ToText(lua, -1)), flags), "unknown flag given");
    lua_pop(lua, 1);
  }
}

/// The argument's value is on top.
void ReadNamedArgument(lua_State* lua, std::string_view name, Registration* out) {
  if (name == "function_name") {
    Require(lua, lua_isstring(lua, -1),
            "function_name argument given to redis.register_function must be a string");
    out->info.name = ToText(lua, -1);
    out->has_name = true;
  } else if (name == "description") {
    Require(lua, lua_isstring(lua, -1),
            "description argument given to redis.register_function must be a string");
    out->info.description = ToText(lua, -1);
    out->info.has_description = true;
  } else if (name == "callback") {
    Require(lua, lua_isfunction(lua, -1),
            "callback argument given to redis.register_function must be a function");
    lua_pushvalue(lua, -1);
    out->callback.emplace(Interpreter::Of(lua).main(), lua);
  } else {
    Require(lua, name == "flags", "unknown argument given to redis.register_function");
    ReadFlags(lua, &out->info.flags);
  }
}

Registration ReadNamedArguments(lua_State* lua) {
  Require(lua, lua_istable(lua, 1),
          "calling redis.register_function with a single argument is only applicable to Lua table "
          "(representing named arguments).");
  Registration registration;
  for (lua_pushnil(lua); lua_next(lua, 1) != 0; lua_pop(lua, 1)) {
    Require(lua, lua_isstring(lua, -2),
            "named argument key given to redis.register_function is not a string");
    ReadNamedArgument(lua, LowerCase(ToText(lua, -2)), &registration);
  }
  Require(lua, registration.has_name, "redis.register_function must get a function name argument");
  Require(lua, registration.callback.has_value(), "redis.register_function must get a callback argument");
  return registration;
}

Registration ReadPositionalArguments(lua_State* lua) {
  Require(lua, lua_gettop(lua) == 2, "wrong number of arguments to redis.register_function");
  Require(lua, lua_isstring(lua, 1), "first argument to redis.register_function must be a string");
  Require(lua, lua_isfunction(lua, 2), "second argument to redis.register_function must be a function");
  Registration registration;
  registration.info.name = ToText(lua, 1);
  registration.callback.emplace(Interpreter::Of(lua).main(), lua);
  return registration;
}

Status RunToEnd(RunState* run) {
  constexpr size_t kCostOfASlice = size_t{1} << 20;
  for (int slice = 0; slice < run->interpreter->options().unpaused_slices_max; ++slice) {
    if (slice > 0) run->loading->cost += kCostOfASlice;
    if (run->interpreter->Execute(run) != Run::Step::kDone) continue;
    if (!run->fatal_error.empty()) return Status::Invalid(std::string(run->fatal_error));
    return run->failed ? Status::Invalid(ErrorLine(run->lua)) : Status::Ok();
  }
  return Status::Invalid("ERR FUNCTION LOAD timeout");
}

}  // namespace

int RegisterFunction(lua_State* lua) {
  Interpreter& interpreter = Interpreter::Of(lua);
  const Interpreter::Unmetered unmetered(interpreter);  // releasing a Reference may allocate
  LibraryCopy* library = interpreter.running().loading;
  Require(lua, library != nullptr, "redis.register_function can only be called on FUNCTION LOAD command");
  Registration registration = lua_gettop(lua) == 1 ? ReadNamedArguments(lua) : ReadPositionalArguments(lua);
  FunctionInfo& info = registration.info;
  if (const Status status = CheckName(info.name); !status.ok()) RaiseErrorReply(lua, status.message());
  library->info_bytes += sizeof(info) + 2 * info.name.size() + info.description.size();
  interpreter.CheckBuffer(lua, library->info_bytes);
  const bool added = library->callbacks.emplace(info.name, std::move(*registration.callback)).second;
  Require(lua, added, "Function already exists in the library");
  info.flags.declared = true;
  library->functions.push_back(std::move(info));
  return 0;
}

Status CollectFunctions(Interpreter* interpreter, const Reference& code, LibraryCopy* copy) {
  std::unique_ptr<RunState> run = interpreter->NewRun();
  run->loading = copy;
  code.Push(run->lua);
  interpreter->sandbox().SetLoading(true);
  const size_t allocated_before = interpreter->allocated_bytes();
  const Status status = RunToEnd(run.get());
  copy->cost += interpreter->allocated_bytes() - allocated_before + copy->info_bytes;
  interpreter->sandbox().SetLoading(false);
  if (!status.ok()) copy->callbacks.clear();  // so that Recycle can free what they hold
  interpreter->Recycle(std::move(run));
  if (!status.ok()) return Status::Invalid("ERR Error registering functions: " + status.message());
  return copy->callbacks.empty() ? Status::Invalid("ERR No functions registered") : Status::Ok();
}

}  // namespace orrery::scripting
