#include "server/config/command_names.h"

#include <algorithm>
#include <cctype>

#include "orrery/base/text.h"
#include "orrery/commands/command_table.h"

namespace orrery::server {
namespace {

/// Redis 7.0 commands that may not exist here. A configuration file may still disable them. A misspelled name
/// remains an error, because it would leave the intended command open to everyone.
constexpr std::string_view kOfRedis[] = {
    "acl",        "bgrewriteaof", "failover",     "migrate", "module",       "monitor",    "pfselftest",
    "psubscribe", "psync",        "publish",      "pubsub",  "punsubscribe", "replconf",   "spublish",
    "ssubscribe", "subscribe",    "sunsubscribe", "swapdb",  "sync",         "unsubscribe"};

/// The same for the commands that only Redis 6 has, and the dangerous ones of Redis 8 and Valkey.
constexpr std::string_view kOfOtherVersions[] = {"commandlog", "host:",   "hotkeys",  "post",
                                                 "sflush",     "stralgo", "trimslots"};

bool IsCommand(std::string_view name) {
  return commands::CommandTable::Get().Find(name) != nullptr ||
         std::find(std::begin(kOfRedis), std::end(kOfRedis), name) != std::end(kOfRedis) ||
         std::ranges::count(kOfOtherVersions, name) > 0;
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
