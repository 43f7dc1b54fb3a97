#include "scripting/library.h"

#include <algorithm>

#include "scripting/shebang.h"

namespace orrery::scripting {

Library::Library(Interpreter* interpreter)
    : interpreter_(interpreter),
      statements_(std::make_shared<const CallStatements>(interpreter->main())),
      code_(interpreter->main()) {}

Result<Library> Library::Load(Interpreter* interpreter, std::string_view source) {
  const Result<std::string> name = ParseLibraryName(source);
  if (!name.ok()) return name.status();
  lua_State* main = interpreter->main();
  if (!Compile(main, WithoutShebang(source), "@user_function")) {
    return Status::Invalid("ERR Error compiling function: " + PopText(main));
  }
  Library library(interpreter);
  const Result<LibraryCopy*> first = library.AddCopy();
  if (!first.ok()) return first.status();
  library.info_ = {*name, (*first)->functions};
  return library;
}

Result<LibraryCopy*> Library::AddCopy() {
  const auto copy = std::make_shared<LibraryCopy>();
  if (Status s = CollectFunctions(interpreter_, code_, copy.get()); !s.ok()) return s;
  copies_.push_back(copy);
  return copy.get();
}

Result<Library::CopyPtr> Library::Borrow() {
  constexpr size_t kCostOfCopiesMax = size_t{64} << 20;
  const auto idle = std::ranges::find_if(copies_, [](const CopyPtr& copy) { return copy.use_count() == 1; });
  if (idle != copies_.end()) return *idle;
  const size_t cost = copies_.front()->cost;
  if (cost * (copies_.size() + 1) > kCostOfCopiesMax || !interpreter_->HasMuchRoomFor(cost))
    return copies_[next_shared_++ % copies_.size()];
  if (const auto added = AddCopy(); !added.ok()) return added.status();
  return copies_.back();
}

}  // namespace orrery::scripting
