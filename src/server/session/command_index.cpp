#include "server/session/command_index.h"

#include <algorithm>

#include "orrery/commands/dispatcher.h"

namespace orrery::server {

CommandIndex::CommandIndex(std::initializer_list<std::span<const ServerCommand>> families) {
  const commands::CommandTable& table = commands::CommandTable::Get();
  for (const commands::CommandSpec* spec : table.commands()) {
    top_level_ids_.push_back(entries_.size());
    Add(*spec, nullptr);
    for (const commands::CommandSpec& sub : spec->subcommands) Add(sub, spec);
  }
  for (const auto family : families) {
    for (const ServerCommand& command : family) {
      const auto entry = std::ranges::find(entries_, command.full_name, &CommandEntry::full_name);
      ORRERY_CHECK(entry != entries_.end());
      entry->handler = command.handler;
      entry->alone = entry->alone || command.alone;
      entry->hide_secrets = command.hide_secrets;
      entry->script = command.script;
    }
  }
}

void CommandIndex::Add(const commands::CommandSpec& spec, const commands::CommandSpec* parent) {
  CommandEntry entry;
  entry.spec = &spec;
  entry.full_name = commands::FullName(spec, parent);
  entry.id = entries_.size();
  // These take several steps over several slots, which later commands of the same client must not overtake.
  entry.alone = commands::Dispatcher::RunsAlone(spec);
  // Redis caches the result of PFCOUNT in the key, so CLIENT PAUSE WRITE blocks it too.
  entry.may_write = (spec.flags & (commands::kWrite | commands::kMayReplicate)) != 0;
  entry.handling = parent == nullptr ? spec.handling : spec.handling | parent->handling;
  by_spec_.emplace(&spec, entry.id);
  entries_.push_back(std::move(entry));
}

const CommandEntry* CommandIndex::Find(commands::Args args, std::string* error) const {
  const commands::CommandTable& table = commands::CommandTable::Get();
  const auto index = table.IndexOf(args[0]);
  const CommandEntry* entry = index ? &entries_[top_level_ids_[*index]] : nullptr;
  if (entry != nullptr && !entry->spec->subcommands.empty()) {
    const commands::CommandSpec* parent = nullptr;
    const commands::CommandSpec* spec = table.Lookup(args, &parent);
    entry = spec == nullptr ? nullptr : &EntryOf(*spec);
  }
  if (entry == nullptr || !commands::ArityAllows(*entry->spec, args.size()))
    *error = table.Resolve(args).error;
  return entry;
}

}  // namespace orrery::server
