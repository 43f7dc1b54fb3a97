#include "server/config/command_names.h"

#include <algorithm>

#include "orrery/base/text.h"
#include "orrery/commands/command_table.h"

namespace orrery::server {
namespace {

/// Commands of Redis 6 and 7 that do not exist here, and the dangerous ones of Redis 8 and Valkey. A
/// configuration file may still disable them. A misspelled name remains an error, because it would leave the
/// intended command open to everyone.
constexpr std::string_view kAbsentCommands[] = {"failover", "host:",   "pfselftest", "post",
                                                "sflush",   "stralgo", "swapdb",     "trimslots"};

bool IsCommand(std::string_view name) {
  return commands::CommandTable::Get().Find(name) != nullptr || std::ranges::contains(kAbsentCommands, name);
}

}  // namespace

std::string RenameCommand(std::string_view name, std::string_view new_name, CommandNames* names) {
  const std::string from = LowerCase(name);
  const std::string to = LowerCase(new_name);
  const auto is_taken = [&](const std::string& word) {
    const auto found = names->find(word);
    return found == names->end() ? IsCommand(word) : !found->second.empty();
  };
  if (!is_taken(from)) return "No such command in rename-command";
  const auto renamed = names->find(from);
  const std::string own = renamed == names->end() ? from : renamed->second;
  (*names)[from].clear();
  if (to.empty()) return {};
  if (is_taken(to)) return "Target command name already exists";
  (*names)[to] = own;
  return {};
}

std::string_view OwnName(const CommandNames& names, std::string_view sent) {
  const auto found = names.find(LowerCase(sent));
  return found == names.end() ? sent : found->second;
}

}  // namespace orrery::server
