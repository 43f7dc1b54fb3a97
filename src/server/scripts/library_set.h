#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "orrery/scripting/engine.h"
#include "server/scripts/script_cache.h"

namespace orrery::server {

struct Library {
  std::string sha;
  ScriptSource source;
  scripting::LibraryInfo info;
};
using LibraryPtr = std::shared_ptr<const Library>;

/// Libraries by name, with an index of their functions. As in Redis, case matters in the names of libraries
/// but not in those of functions. Copies share the libraries.
class LibrarySet {
 public:
  struct Function {
    const Library* library;
    const scripting::FunctionInfo* info;
  };

  /// Adds the library unless one of its names is taken. The message of a failure is the client's error line.
  Status Add(const LibraryPtr& library, bool may_replace);
  /// Adds or replaces the library. A function name that another library has taken stays with that library.
  void Put(const LibraryPtr& library);
  /// Returns false if there is no such library.
  bool Remove(std::string_view name);

  /// These return nullptr for an unknown name.
  LibraryPtr Find(std::string_view name) const;
  const Function* FindFunction(std::string_view name) const;

  const std::map<std::string, LibraryPtr, std::less<>>& by_name() const { return libraries_; }
  size_t function_count() const { return functions_.size(); }

 private:
  std::map<std::string, LibraryPtr, std::less<>> libraries_;
  std::map<std::string, Function> functions_;  ///< by lowercase name
};

}  // namespace orrery::server
