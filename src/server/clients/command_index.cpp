#include "server/clients/command_index.h"

#include <algorithm>

#include "orrery/commands/dispatcher.h"

namespace orrery::server {
namespace {

constexpr std::string_view kNeverQueued[] = {"multi", "exec", "discard", "watch", "quit", "reset"};

}  // namespace

const CommandIndex& CommandIndex::Get() {
  static const CommandIndex index;
  return index;
}

CommandIndex::CommandIndex() {
  const commands::CommandTable& table = commands::CommandTable::Get();
  for (const commands::CommandSpec* spec : table.commands()) {
    Add(*spec, nullptr);
    for (const commands::CommandSpec& sub : spec->subcommands) Add(sub, spec);
  }
  for (auto* family :
       {&ConnectionHandlers, &ClientHandlers, &ConfigHandlers, &InfoHandlers, &ObservationHandlers,
        &MemoryHandlers, &SyncHandlers, &ProcessHandlers, &ClusterHandlers, &RingHandlers, &ReplicaHandlers,
        &TransactionHandlers, &ScriptHandlers, &FunctionHandlers, &PubsubHandlers, &TrackingHandlers}) {
    for (const ServerCommand& command : (*family)()) {
      auto* entry = const_cast<CommandEntry*>(FindByName(command.full_name));
      ORRERY_CHECK(entry != nullptr);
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
  entry.uses_catalog = spec.group == "scripting" || spec.name == "sync" || spec.name == "psync";
  entry.uses_bus = spec.group == "pubsub" || entry.full_name == "client|tracking";
  entry.flushes = entry.full_name == "flushall" || entry.full_name == "flushdb";
  entry.is_queued = std::ranges::count(kNeverQueued, entry.full_name) == 0;
  by_spec_.emplace(&spec, entry.id);
  entries_.push_back(std::move(entry));
}

const CommandEntry* CommandIndex::Find(commands::Args args, std::string* error) const {
  const commands::CommandTable& table = commands::CommandTable::Get();
  const commands::CommandSpec* parent = nullptr;
  const commands::CommandSpec* spec = table.Lookup(args, &parent);
  if (spec == nullptr) {
    *error = table.Resolve(args).error;
    return nullptr;
  }
  const CommandEntry& entry = EntryOf(*spec);
  if (!commands::ArityAllows(*spec, args.size())) *error = commands::WrongArityText(entry.full_name);
  return &entry;
}

const CommandEntry* CommandIndex::FindByName(std::string_view full_name) const {
  for (const CommandEntry& entry : entries_) {
    if (entry.full_name == full_name) return &entry;
  }
  return nullptr;
}

}  // namespace orrery::server
