#include "server/session/command_index.h"

#include <algorithm>
#include <string_view>

#include "orrery/commands/dispatcher.h"

namespace orrery::server {
namespace {

PipelineRole PipelineRoleOf(const commands::CommandSpec& spec) {
  constexpr std::string_view kAddingGroups[] = {"list", "set", "sorted-set", "geo", "stream"};
  constexpr std::string_view kStoringGroups[] = {"string", "bitmap", "hyperloglog", "hash", "dynamo"};
  if ((spec.flags & commands::kDenyOom) == 0) return PipelineRole::kNone;
  if (std::ranges::contains(kAddingGroups, spec.group)) return PipelineRole::kAddition;
  return std::ranges::contains(kStoringGroups, spec.group) ? PipelineRole::kStore : PipelineRole::kNone;
}

}  // namespace

CommandIndex::CommandIndex(std::initializer_list<std::span<const ServerCommand>> families)
    : table_(commands::CommandTable::Get()) {
  AddTable();
  for (const auto family : families) {
    for (const ServerCommand& command : family) {
      const bool is_known = Bind(command);
      ORRERY_CHECK(is_known);
    }
  }
}

CommandIndex::CommandIndex(const commands::CommandTable& table, const CommandIndex& earlier,
                           std::initializer_list<std::span<const ServerCommand>> families)
    : table_(table), first_id_(earlier.id_end()) {
  AddTable();
  for (const auto family : families) {
    for (const ServerCommand& command : family) Bind(command);
  }
}

void CommandIndex::AddTable() {
  for (const commands::CommandSpec* spec : table_.commands()) {
    top_level_.push_back(entries_.size());
    Add(*spec, nullptr);
    for (const commands::CommandSpec& sub : spec->subcommands) Add(sub, spec);
  }
}

bool CommandIndex::Bind(const ServerCommand& command) {
  const auto entry = std::ranges::find(entries_, command.full_name, &CommandEntry::full_name);
  if (entry == entries_.end()) return false;
  entry->handler = command.handler;
  entry->alone = entry->alone || command.alone;
  entry->hide_secrets = command.hide_secrets;
  entry->script = command.script;
  return true;
}

void CommandIndex::Add(const commands::CommandSpec& spec, const commands::CommandSpec* parent) {
  CommandEntry entry;
  entry.spec = &spec;
  entry.full_name = commands::FullName(spec, parent);
  entry.id = id_end();
  // These take several steps over several slots, which later commands of the same client must not overtake.
  entry.alone = commands::Dispatcher::RunsAlone(spec);
  entry.pipeline_role = PipelineRoleOf(spec);
  entry.handling = parent == nullptr ? spec.handling : spec.handling | parent->handling;
  by_spec_.emplace(&spec, entries_.size());
  entries_.push_back(std::move(entry));
}

const CommandEntry* CommandIndex::Find(commands::Args args, std::string* error) const {
  const size_t index = table_.IndexOf(args[0]);
  const CommandEntry* entry =
      index != commands::CommandTable::kUnknown ? &entries_[top_level_[index]] : nullptr;
  if (entry != nullptr && !entry->spec->subcommands.empty()) {
    const commands::CommandSpec* parent = nullptr;
    const commands::CommandSpec* spec = table_.Lookup(args, &parent);
    entry = spec == nullptr ? nullptr : &EntryOf(*spec);
  }
  if (entry == nullptr || !commands::ArityAllows(*entry->spec, args.size()))
    *error = table_.Resolve(args).error;
  return entry;
}

}  // namespace orrery::server
