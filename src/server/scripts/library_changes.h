#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/commands/command.h"
#include "server/scripts/script_registry.h"

namespace orrery::server {

/// Applies FUNCTION LOAD, DELETE, FLUSH and RESTORE to a copy of the libraries, which it can then store. The
/// message of a failure is the client's error line. The copy is then unchanged.
class LibraryChanges {
 public:
  /// Begins with the registry's libraries.
  LibraryChanges(ScriptRegistry* registry, uint64_t now_ms)
      : registry_(*registry), now_ms_(now_ms), libraries_(registry->Libraries()) {}

  /// Takes any of these commands.
  Status Apply(commands::Args args);
  /// The same for FUNCTION LOAD. Returns the library's name.
  Result<std::string> Load(commands::Args args);

  const LibrarySet& libraries() const { return libraries_; }
  void Store(ScriptRegistry::Done done);

 private:
  Status Delete(commands::Args args);
  Status Flush(commands::Args args);
  Status Restore(commands::Args args);
  Result<LibrarySet> CompileDump(std::string_view dump);

  ScriptRegistry& registry_;
  const uint64_t now_ms_;
  LibrarySet libraries_;
  bool has_flushed_ = false;
};

}  // namespace orrery::server
