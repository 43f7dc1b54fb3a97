#include "scripting/library.h"

#include "scripting/shebang.h"

namespace orrery::scripting {

Library::Library(Interpreter* interpreter)
    : interpreter_(*interpreter),
      statements_(std::make_shared<const CallStatements>(interpreter->main())),
      code_(interpreter->main()) {}

Result<std::shared_ptr<Library>> Library::Load(Interpreter* interpreter, std::string_view source) {
  const Result<std::string> name = ParseLibraryName(source);
  if (!name.ok()) return name.status();
  lua_State* main = interpreter->main();
  if (!Compile(main, WithoutShebang(source), "@user_function")) {
    return Status::Invalid("ERR Error compiling function: " + PopText(main));
  }
  auto library = std::make_shared<Library>(interpreter);
  const Result<BorrowedCopy> first = library->Borrow();
  if (!first.ok()) return first.status();
  library->info_ = {*name, std::move((*first)->functions)};
  return library;
}

Result<BorrowedCopy> Library::Borrow() {
  if (idle_.empty()) {
    auto copy = std::make_unique<LibraryCopy>();
    if (Status s = CollectFunctions(&interpreter_, code_, copy.get()); !s.ok()) return s;
    idle_.push_back(std::move(copy));
  }
  BorrowedCopy copy(idle_.back().release(), {weak_from_this()});
  idle_.pop_back();
  return copy;
}

void GiveCopyBack::operator()(LibraryCopy* borrowed) const {
  std::unique_ptr<LibraryCopy> copy(borrowed);
  const std::shared_ptr<Library> owner = library.lock();
  if (owner != nullptr && (owner->idle_.empty() || owner->interpreter_.HasRoomForSpares()))
    owner->idle_.push_back(std::move(copy));
}

}  // namespace orrery::scripting
