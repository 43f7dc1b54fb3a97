#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "scripting/registration.h"

namespace orrery::scripting {

/// A compiled library. In Redis, no other call runs in the middle of a function, so a function may keep its
/// state in the library's variables. Here calls overlap. So each run borrows a *copy* of the library, with
/// variables of its own. The copies share their code.
class Library : public std::enable_shared_from_this<Library> {
 public:
  /// Compiles the library, and runs its code once.
  static Result<std::shared_ptr<Library>> Load(Interpreter* interpreter, std::string_view source);
  /// Pops the compiled code from the interpreter's main thread.
  explicit Library(Interpreter* interpreter);

  const LibraryInfo& info() const { return info_; }
  const std::shared_ptr<const CallStatements>& statements() const { return statements_; }
  /// Returns the copy that came back last. If all are in use, it runs the library's code again.
  Result<BorrowedCopy> Borrow();

 private:
  friend GiveCopyBack;

  Interpreter& interpreter_;
  const std::shared_ptr<const CallStatements> statements_;
  const Reference code_;
  LibraryInfo info_;
  std::vector<std::unique_ptr<LibraryCopy>> idle_;
};

}  // namespace orrery::scripting
