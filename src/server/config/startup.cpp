#include <filesystem>
#include <istream>
#include <iterator>
#include <set>

#include "orrery/resp/numbers.h"
#include "server/config/command_line.h"
#include "server/config/config.h"
#include "server/config/config_file.h"
#include "server/config/setting.h"
#include "server/config/version.h"

namespace orrery::server {
namespace {

/// Whether the value matches Redis's stock files and therefore needs no note.
bool IsStock(const Setting& setting, const Config& config) {
  const std::string value = setting.format(config);
  for (std::string_view rest = setting.stock;;) {
    const size_t end = rest.find('|');
    if (rest.substr(0, end) == value) return true;
    if (end == std::string_view::npos) return false;
    rest.remove_prefix(end + 1);
  }
}

std::vector<std::string> Notes(const ConfigReader& reader) {
  std::vector<std::string> notes;
  std::set<std::string> told;
  for (const std::string& name : reader.seen()) {
    const Setting* setting = FindSetting(name);
    if (!setting->has(Setting::kInert) || !told.insert(name).second) continue;
    if (IsStock(*setting, reader.config())) continue;
    notes.push_back("'" + name + "' has no effect: " + std::string(setting->reason));
  }
  return notes;
}

/// Whether the first argument requests an action other than running a node.
bool ReadAction(std::span<const std::string> args, Startup* startup) {
  using Action = Startup::Action;
  const std::string& word = args[0];
  if (word == "-v" || word == "--version") {
    startup->action = Action::kVersion;
  } else if (word == "-h" || word == "--help") {
    startup->action = Action::kHelp;
  } else if (word == "--check-system") {
    startup->action = Action::kCheckSystem;
  } else if (word == "--test-memory") {
    startup->action = Action::kTestMemory;
    startup->test_megabytes = args.size() == 2 ? resp::ParseInteger(args[1]).value_or(0) : 0;
  } else {
    return false;
  }
  return true;
}

}  // namespace

Result<Startup> LoadStartup(std::span<const std::string> args, std::istream& standard_input,
                            std::string_view defaults) {
  Startup startup;
  if (!args.empty() && ReadAction(args, &startup)) return startup;
  std::error_code ignored;
  const std::filesystem::path start_folder = std::filesystem::current_path(ignored);
  std::string text;
  if (!args.empty() && !args[0].starts_with('-')) {
    // An unset variable in a container's command leaves an empty argument.
    if (!args[0].empty()) {
      startup.file = start_folder / args[0];
      Result<std::string> file = ReadWholeFile(args[0]);
      if (!file.ok()) return Status::Invalid(file.status().message());
      text = *file;
    }
    args = args.subspan(1);
  }
  const bool first_is_input = !args.empty() && args.front() == "-";
  if (first_is_input) args = args.subspan(1);
  const bool last_is_input = !args.empty() && args.back() == "-";
  if (last_is_input) args = args.first(args.size() - 1);
  if (first_is_input || last_is_input)
    text += "\n" + std::string(std::istreambuf_iterator<char>(standard_input), {});
  const std::string lines = OptionLines(args);
  text += (lines.starts_with('\n') ? "" : "\n") + lines;
  ConfigReader reader(start_folder);
  if (Status s = reader.ReadText(defaults); !s.ok()) return Status::Invalid(s.message());
  if (Status s = reader.ReadText(text); !s.ok()) return Status::Invalid(s.message());
  startup.config = reader.config();
  startup.notes = Notes(reader);
  return startup;
}

Result<Config> ParseConfig(std::string_view text) {
  ConfigReader reader;
  if (Status s = reader.ReadText(text); !s.ok()) return s;
  return reader.config();
}

std::string VersionText() {
  return "Orrery server v=" + std::string(kReleaseVersion) + " redis=" + std::string(kRedisVersion) +
         " malloc=jemalloc bits=64\n";
}

std::string UsageText() {
  return "Usage: orrery-server [/path/to/orrery.conf] [--setting value ...] [-]\n"
         "       orrery-server -                   (read settings from standard input)\n"
         "       orrery-server -v or --version\n"
         "       orrery-server -h or --help\n"
         "       orrery-server --import <file or appendonlydir> [--host <host>] [--port <port>]\n"
         "                     [--user <user>] [--password <password>] [--force]\n"
         "                     [--tls --cacert <file> [--cert <file> --key <file>]]\n"
         "                                         (send Redis data to a running cluster)\n"
         "       orrery-server --test-memory <megabytes>\n"
         "       orrery-server --check-system\n"
         "\n"
         "Examples:\n"
         "       orrery-server                     (one node with the default settings)\n"
         "       orrery-server /etc/orrery/orrery.conf\n"
         "       orrery-server --port 7002 --dir /var/lib/orrery --seeds 127.0.0.1:7001\n"
         "       orrery-server /etc/orrery/orrery.conf --loglevel verbose\n"
         "       echo 'appendfsync always' | orrery-server - --port 7001\n"
         "\n"
         "Settings are those of config/orrery.conf; a later one takes the place of an earlier one.\n";
}

}  // namespace orrery::server
