#include "orrery/scripting/engine.h"

#include <random>

#include "scripting/library.h"
#include "scripting/program_cache.h"
#include "scripting/shebang.h"

namespace orrery::scripting {

struct Script {
  Flags flags;
  std::shared_ptr<const CallStatements> statements;
  Reference function;
};

namespace {

Result<Script> LoadScript(Interpreter* interpreter, std::string_view source) {
  const Result<Flags> flags = ParseScriptFlags(source);
  if (!flags.ok()) return flags.status();
  lua_State* main = interpreter->main();
  if (!Compile(main, WithoutShebang(source), "@user_script")) {
    return Status::Invalid("ERR Error compiling script (new function): " + PopText(main));
  }
  return Script{*flags, std::make_shared<const CallStatements>(main), Reference(main)};
}

ArgumentTable TableFor(lua_State* main, Arguments values) {
  lua_createtable(main, static_cast<int>(values.size()), 0);
  return {Reference(main), values};
}

std::unique_ptr<RunState> FailedRun(Interpreter* interpreter, std::string_view error) {
  std::unique_ptr<RunState> run = interpreter->NewRun();
  resp::ReplyWriter(&run->reply).Error(error);
  run->has_reply = true;
  return run;
}

std::unique_ptr<RunState> StartScript(ProgramCache<Script>* cache, const Program& program, Arguments keys,
                                      Arguments args) {
  const Result<Script*> script = cache->Get(program.sha, program.source);
  Interpreter& interpreter = cache->interpreter();
  if (!script.ok()) return FailedRun(&interpreter, script.status().message());
  std::unique_ptr<RunState> run = interpreter.NewRun();
  run->name = program.sha;
  run->statements = (*script)->statements;
  (*script)->function.Push(run->lua);
  run->keys = TableFor(interpreter.main(), keys);
  run->args = TableFor(interpreter.main(), args);
  return run;
}

std::unique_ptr<RunState> StartFunction(ProgramCache<Library>* cache, const Program& program, Arguments keys,
                                        Arguments args) {
  const Result<Library*> library = cache->Get(program.sha, program.source);
  Interpreter& interpreter = cache->interpreter();
  if (!library.ok()) return FailedRun(&interpreter, library.status().message());
  Result<Library::CopyPtr> copy = (*library)->Borrow();
  if (!copy.ok()) return FailedRun(&interpreter, copy.status().message());
  const auto callback = (*copy)->callbacks.find(program.function);
  if (callback == (*copy)->callbacks.end()) return FailedRun(&interpreter, "ERR Function not found");
  std::unique_ptr<RunState> run = interpreter.NewRun();
  run->name = program.function;
  run->statements = (*library)->statements();
  run->library = std::move(*copy);
  run->keys = TableFor(interpreter.main(), keys);
  run->args = TableFor(interpreter.main(), args);
  callback->second.Push(run->lua);
  run->keys.table.Push(run->lua);
  run->args.table.Push(run->lua);
  return run;
}

}  // namespace

struct Engine::Parts {
  explicit Parts(EngineOptions given) : options(std::move(given)) {}

  EngineOptions options;
  std::mt19937_64 seeds{options.random_seed};
  ProgramCache<Script> scripts{options, Purpose::kScripts, options.scripts_max, LoadScript};
  ProgramCache<Library> libraries{options, Purpose::kFunctions, options.libraries_max, Library::Load};
};

Engine::Engine(EngineOptions options) : parts_(std::make_unique<Parts>(std::move(options))) {}
Engine::~Engine() = default;

Result<Flags> Engine::CheckScript(std::string_view sha, std::string_view source) {
  const Result<Script*> script = parts_->scripts.Get(sha, source);
  if (!script.ok()) return script.status();
  return (*script)->flags;
}

Result<LibraryInfo> Engine::InspectLibrary(std::string_view source) {
  const Result<Library*> library = parts_->libraries.Get(Sha1Hex(source), source);
  if (!library.ok()) return library.status();
  return (*library)->info();
}

bool Engine::IsCached(const Program& program) const {
  return program.function.empty() ? parts_->scripts.Contains(program.sha)
                                  : parts_->libraries.Contains(program.sha);
}

Run Engine::Start(const Program& program, Arguments keys, Arguments args, resp::Protocol client_protocol) {
  std::unique_ptr<RunState> state = program.function.empty()
                                        ? StartScript(&parts_->scripts, program, keys, args)
                                        : StartFunction(&parts_->libraries, program, keys, args);
  state->client_protocol = client_protocol;
  state->random = parts_->seeds();
  Run run;
  run.state_.reset(state.release());
  return run;
}

void Engine::FlushScripts() {
  parts_->scripts.Flush();
}
void Engine::FlushLibraries() {
  parts_->libraries.Flush();
}
void Engine::ForgetLibrary(std::string_view sha) {
  parts_->libraries.Erase(sha);
}
void Engine::set_memory_bytes_max(size_t bytes) {
  parts_->options.memory_bytes_max = bytes;
}

EngineStats Engine::stats() const {
  return {.script_memory_bytes = parts_->scripts.memory_bytes(),
          .function_memory_bytes = parts_->libraries.memory_bytes(),
          .scripts = parts_->scripts.size(),
          .libraries = parts_->libraries.size()};
}

}  // namespace orrery::scripting
