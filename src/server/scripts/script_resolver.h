#pragma once

#include <map>
#include <optional>
#include <string>

#include "orrery/commands/batch.h"
#include "server/scripts/library_changes.h"
#include "server/scripts/script_registry.h"
#include "server/session/command_index.h"

namespace orrery::server {

/// Turns the EVAL, EVALSHA and FCALL commands of one batch into statements.
class ScriptResolver {
 public:
  /// refuses_writes: the node is a read-only replica. is_out_of_room: see ClusterView.
  explicit ScriptResolver(ScriptRegistry* registry, bool refuses_writes = false, bool is_out_of_room = false)
      : registry_(*registry), refuses_writes_(refuses_writes), is_out_of_room_(is_out_of_room) {}

  /// Checks the arguments, and finds and compiles the code. The message of a failure is the client's error
  /// line. shared: if given, it has the args.
  Result<commands::Statement> Resolve(const CommandEntry& entry, commands::Args args,
                                      const commands::SessionOptions& options,
                                      const SharedStringsPtr& shared = nullptr);
  /// Inside MULTI, SCRIPT LOAD and changes of libraries run only after the batch. This lets the statements
  /// that follow them find the right code. Ignores other commands.
  void Anticipate(const CommandEntry& entry, commands::Args args, uint64_t now_ms);
  /// Call this if the batch is resolved over several turns. Its functions, and the scripts that it has
  /// found once, then stay the same, whatever other clients change or flush meanwhile.
  void KeepCode(uint64_t now_ms);

 private:
  Result<scripting::Flags> FindScript(ScriptKind kind, commands::Args args, commands::Script* script);
  Result<scripting::Flags> FindFunction(commands::Args args, commands::Script* script);

  ScriptRegistry& registry_;
  bool refuses_writes_;
  bool is_out_of_room_;
  bool keeps_code_ = false;
  std::map<std::string, ScriptSource> expected_scripts_;  ///< by SHA1
  std::optional<LibraryChanges> expected_changes_;
};

}  // namespace orrery::server
