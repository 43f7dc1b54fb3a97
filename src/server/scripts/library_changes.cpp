#include "server/scripts/library_changes.h"

#include <utility>

#include "orrery/types/library_dump.h"

namespace orrery::server {

using commands::EqualsIgnoringCase;

Status LibraryChanges::Apply(commands::Args args) {
  if (EqualsIgnoringCase(args[1], "load")) return Load(args).status();
  if (EqualsIgnoringCase(args[1], "delete")) return Delete(args);
  return EqualsIgnoringCase(args[1], "flush") ? Flush(args) : Restore(args);
}

Result<std::string> LibraryChanges::Load(commands::Args args) {
  for (const std::string_view option : args.subspan(2, args.size() - 3)) {
    if (!EqualsIgnoringCase(option, "replace"))
      return Status::Invalid("ERR Unknown option given: " + std::string(option.substr(0, 128)));
  }
  const auto library = registry_.CompileLibrary(args.back());
  if (!library.ok()) return library.status();
  const std::string& name = (*library)->info.name;
  const bool may_replace = args.size() > 3;
  if (!may_replace && libraries_.Find(name) != nullptr &&
      registry_.RepeatsPeerChange(name, args.back(), now_ms_))
    return name;
  if (Status s = libraries_.Add(*library, may_replace); !s.ok()) return s;
  return name;
}

Status LibraryChanges::Delete(commands::Args args) {
  if (libraries_.Remove(args[2]) || registry_.RepeatsPeerChange(args[2], std::nullopt, now_ms_))
    return Status::Ok();
  return Status::Invalid("ERR Library not found");
}

Status LibraryChanges::Flush(commands::Args args) {
  const bool has_mode =
      args.size() == 3 && (EqualsIgnoringCase(args[2], "sync") || EqualsIgnoringCase(args[2], "async"));
  if (args.size() > 2 && !has_mode)
    return Status::Invalid("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  libraries_ = {};
  has_flushed_ = true;
  return Status::Ok();
}

Result<LibrarySet> LibraryChanges::CompileDump(std::string_view dump) {
  const auto sources = types::ReadLibraryDump(dump);
  if (!sources.ok()) return sources.status();
  LibrarySet libraries;
  for (const std::string& source : *sources) {
    const auto library = registry_.CompileLibrary(source);
    if (!library.ok()) return library.status();
    if (Status s = libraries.Add(*library, false); !s.ok()) return s;
  }
  return libraries;
}

Status LibraryChanges::Restore(commands::Args args) {
  const auto has_policy = [&](std::string_view name) {
    return args.size() == 4 && EqualsIgnoringCase(args[3], name);
  };
  const bool appends = args.size() == 3 || has_policy("append");
  if (!appends && !has_policy("flush") && !has_policy("replace"))
    return Status::Invalid(
        "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
  const auto restored = CompileDump(args[2]);
  if (!restored.ok()) return restored.status();
  LibrarySet next = has_policy("flush") ? LibrarySet() : libraries_;
  // Remove all old versions first, because a function may have moved between libraries.
  for (const auto& [name, library] : restored->by_name()) {
    if (next.Remove(name) && appends && !registry_.RepeatsPeerChange(name, *library->source, now_ms_))
      return Status::Invalid("ERR Library " + name + " already exists");
  }
  for (const auto& [name, library] : restored->by_name()) {
    const LibraryPtr repeated = appends ? libraries_.Find(name) : nullptr;
    if (Status s = next.Add(repeated != nullptr ? repeated : library, false); !s.ok()) return s;
  }
  libraries_ = std::move(next);
  // A newcomer refuses deletions, because they would erase the libraries of the cluster that admits it.
  if (has_policy("flush") && !registry_.is_of_newcomer()) has_flushed_ = true;
  return Status::Ok();
}

void LibraryChanges::Store(ScriptRegistry::Done done) {
  has_flushed_ ? registry_.ReplaceLibraries(libraries_, std::move(done))
               : registry_.StoreLibraries(libraries_, now_ms_, std::move(done));
}

}  // namespace orrery::server
