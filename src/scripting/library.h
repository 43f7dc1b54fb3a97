#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "scripting/registration.h"

namespace orrery::scripting {

/// A compiled library. In Redis, no other call runs in the middle of a function, so a function may keep its
/// state in the library's variables. Here calls overlap. So each run gets a *copy* of the library, with
/// variables of its own. The copies share their code.
class Library {
 public:
  using CopyPtr = std::shared_ptr<const LibraryCopy>;

  /// Compiles the library, and runs its code once.
  static Result<Library> Load(Interpreter* interpreter, std::string_view source);

  const LibraryInfo& info() const { return info_; }
  const std::shared_ptr<const CallStatements>& statements() const { return statements_; }
  /// Returns the first copy that no run holds. If there is none, it runs the library's code again. If
  /// that would cost too much, the caller must share a copy.
  Result<CopyPtr> Borrow();

 private:
  /// Pops the compiled code from the interpreter's main thread.
  explicit Library(Interpreter* interpreter);
  Result<LibraryCopy*> AddCopy();

  Interpreter* interpreter_;
  std::shared_ptr<const CallStatements> statements_;
  Reference code_;
  LibraryInfo info_;
  std::vector<CopyPtr> copies_;
  size_t next_shared_ = 0;
};

}  // namespace orrery::scripting
