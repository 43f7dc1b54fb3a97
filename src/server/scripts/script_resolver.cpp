#include "server/scripts/script_resolver.h"

#include <tuple>
#include <utility>

#include "orrery/base/text.h"
#include "orrery/resp/numbers.h"

namespace orrery::server {
namespace {

constexpr size_t kShaDigits = 40;

Status NoScript() {
  return Status::Invalid("NOSCRIPT No matching script. Please use EVAL.");
}

Status CheckKeyCount(commands::Args args, const char* not_a_number) {
  const auto count = resp::ParseInteger(args[2]);
  if (!count) return Status::Invalid(not_a_number);
  if (*count > std::ssize(args) - 3)
    return Status::Invalid("ERR Number of keys can't be greater than number of args");
  return *count < 0 ? Status::Invalid("ERR Number of keys can't be negative") : Status::Ok();
}

/// Leaves out the source of an EVAL, which the statement carries anyway. But that copies the table of the
/// arguments, so a short source stays beside a long table.
replication::Arguments StatementArguments(ScriptKind kind, commands::Args args,
                                          const SharedStringsPtr& shared) {
  if (kind != ScriptKind::kSource || (shared != nullptr && args[1].size() < args.size()))
    return replication::Arguments(args, shared);
  std::vector<std::string_view> words(args.begin(), args.end());
  words[1] = "";
  return replication::Arguments(words, shared);
}

}  // namespace

Result<commands::Statement> ScriptResolver::Resolve(const CommandEntry& entry, commands::Args args,
                                                    const commands::SessionOptions& options,
                                                    const SharedStringsPtr& shared) {
  commands::Script script;
  const auto flags = entry.script == ScriptKind::kFunction ? FindFunction(args, &script)
                                                           : FindScript(entry.script, args, &script);
  if (!flags.ok()) return flags.status();
  if (keeps_code_ && script.function.empty()) expected_scripts_.try_emplace(script.sha, script.source);
  const bool is_ro_command = (entry.spec->flags & commands::kReadonly) != 0;
  if (is_ro_command && flags->declared && !flags->no_writes) {
    return Status::Invalid("ERR Can not execute a script with write flag using *_ro command.");
  }
  if (refuses_writes_ && flags->declared && !flags->no_writes)
    return Status::Invalid("READONLY Can not run script with write flag on readonly replica");
  script.read_only = is_ro_command || flags->no_writes || refuses_writes_;
  script.is_out_of_room = is_out_of_room_ && !script.read_only && !flags->allow_oom;
  if (script.is_out_of_room && flags->declared) return Status::Invalid(std::string(commands::kOutOfRoom));
  return commands::Statement{entry.spec, options.db, options.resp,
                             StatementArguments(entry.script, args, shared),
                             std::make_shared<commands::Script>(std::move(script))};
}

Result<scripting::Flags> ScriptResolver::FindScript(ScriptKind kind, commands::Args args,
                                                    commands::Script* script) {
  if (kind == ScriptKind::kDigest && args[1].size() != kShaDigits) return NoScript();
  if (Status s = CheckKeyCount(args, "ERR value is not an integer or out of range"); !s.ok()) return s;
  if (kind == ScriptKind::kSource) {
    script->sha = registry_.DigestOf(args[1]);
    auto flags = registry_.engine().CheckScript(script->sha, args[1]);
    if (flags.ok()) script->source = registry_.CacheScript(script->sha, args[1]);
    return flags;
  }
  script->sha = LowerCase(args[1]);
  const auto expected = expected_scripts_.find(script->sha);
  script->source = expected != expected_scripts_.end() ? expected->second : registry_.FindScript(script->sha);
  if (script->source == nullptr) return NoScript();
  return registry_.engine().CheckScript(script->sha, *script->source);
}

Result<scripting::Flags> ScriptResolver::FindFunction(commands::Args args, commands::Script* script) {
  const LibrarySet& libraries = expected_changes_ ? expected_changes_->libraries() : registry_.Libraries();
  const LibrarySet::Function* function = libraries.FindFunction(args[1]);
  if (function == nullptr) return Status::Invalid("ERR Function not found");
  if (Status s = CheckKeyCount(args, "ERR Bad number of keys provided"); !s.ok()) return s;
  *script = {function->library->sha, function->library->source, function->info->name};
  return function->info->flags;
}

void ScriptResolver::KeepCode(uint64_t now_ms) {
  keeps_code_ = true;
  if (!expected_changes_) expected_changes_.emplace(&registry_, now_ms);
}

// The commands report their own errors when they run.
void ScriptResolver::Anticipate(const CommandEntry& entry, commands::Args args, uint64_t now_ms) {
  if (entry.Is(commands::Role::kScriptLoad)) {
    const std::string sha = scripting::Sha1Hex(args[2]);
    if (!registry_.engine().CheckScript(sha, args[2]).ok()) return;
    expected_scripts_[sha] = std::make_shared<const std::string>(args[2]);
  } else if (entry.Is(commands::Role::kLibraryChange)) {
    if (!expected_changes_) expected_changes_.emplace(&registry_, now_ms);
    std::ignore = expected_changes_->Apply(args);
  }
}

}  // namespace orrery::server
