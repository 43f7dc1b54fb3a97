#include "server/scripts/library_set.h"

#include "orrery/base/text.h"

namespace orrery::server {

Status LibrarySet::Add(const LibraryPtr& library, bool may_replace) {
  const std::string& name = library->info.name;
  if (!may_replace && libraries_.contains(name))
    return Status::Invalid("ERR Library '" + name + "' already exists");
  for (const scripting::FunctionInfo& function : library->info.functions) {
    const Function* taken = FindFunction(function.name);
    if (taken != nullptr && taken->library->info.name != name) {
      return Status::Invalid("ERR Function " + function.name + " already exists");
    }
  }
  Put(library);
  return Status::Ok();
}

void LibrarySet::Put(const LibraryPtr& library) {
  Remove(library->info.name);
  libraries_.emplace(library->info.name, library);
  for (const scripting::FunctionInfo& function : library->info.functions) {
    functions_.emplace(LowerCase(function.name), Function{library.get(), &function});
  }
}

bool LibrarySet::Remove(std::string_view name) {
  const LibraryPtr library = Find(name);
  if (library == nullptr) return false;
  std::erase_if(functions_, [&](const auto& entry) { return entry.second.library == library.get(); });
  libraries_.erase(library->info.name);
  return true;
}

LibraryPtr LibrarySet::Find(std::string_view name) const {
  const auto found = libraries_.find(name);
  return found == libraries_.end() ? nullptr : found->second;
}

const LibrarySet::Function* LibrarySet::FindFunction(std::string_view name) const {
  const auto found = functions_.find(LowerCase(name));
  return found == functions_.end() ? nullptr : &found->second;
}

}  // namespace orrery::server
