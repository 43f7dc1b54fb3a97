#include "server/config/command_line.h"

#include <vector>

#include "orrery/base/words.h"
#include "orrery/commands/command_table.h"
#include "server/config/setting.h"

namespace orrery::server {
namespace {

bool IsOption(const std::string& arg) {
  return arg.starts_with("--");
}

/// Whether one argument holds both name and value, as often happens in JSON or YAML lists.
bool HasValue(const std::string& option) {
  std::vector<std::string> words;
  return !SplitWords(option, &words) || words.size() > 1;
}

}  // namespace

std::string OptionLines(std::span<const std::string> args) {
  std::string lines;
  bool lacks_value = false;
  for (size_t i = 0; i < args.size(); ++i) {
    if (lacks_value || !IsOption(args[i])) {
      lines += " " + Quoted(args[i]);
      lacks_value = false;
      continue;
    }
    lines += "\n" + args[i].substr(2);
    const bool is_last = i + 1 == args.size() || IsOption(args[i + 1]);
    const bool is_bare_save = is_last && commands::EqualsIgnoringCase(args[i], "--save");
    lacks_value = !HasValue(args[i]) && !is_bare_save;
  }
  return lines;
}

}  // namespace orrery::server
