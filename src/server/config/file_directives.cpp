#include "server/config/file_directives.h"

#include <string_view>

#include "orrery/commands/command_table.h"
#include "server/config/command_names.h"

namespace orrery::server {
namespace {

constexpr std::string_view kBadDirective = "Bad directive or wrong number of arguments";

std::string Rename(std::span<const std::string> words, Config* config) {
  if (words.size() != 3) return std::string(kBadDirective);
  return RenameCommand(words[1], words[2], &config->command_names);
}

std::string LoadModule(std::span<const std::string> words) {
  if (words.size() < 2) return std::string(kBadDirective);
  return "there are no modules here, and clients would miss the commands of this one. If none needs them, "
         "take this line out";
}

}  // namespace

std::optional<std::string> ReadFileDirective(std::span<const std::string> words, Config* config) {
  const auto is = [&](std::string_view name) { return commands::EqualsIgnoringCase(words[0], name); };
  if (is("rename-command")) return Rename(words, config);
  if (is("loadmodule")) return LoadModule(words);
  if (is("sentinel"))
    return "there is no Sentinel here: the nodes of a cluster take over for each other by themselves";
  if (words[0].contains('.')) {
    return words.size() < 2 ? "Module config specified without value" : "there are no modules here";
  }
  return std::nullopt;
}

}  // namespace orrery::server
