#include "importer/manifest.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "orrery/base/words.h"

namespace orrery::importer {
namespace {

/// A line such as "file appendonly.aof.1.base.rdb seq 1 type b".
struct ManifestEntry {
  std::string name;
  std::string type;  ///< the base (b), an increment (i), or a file that Redis is about to delete (h)
};

std::optional<ManifestEntry> ParseManifestEntry(std::string_view line) {
  std::vector<std::string> words;
  if (!SplitWords(line, &words)) return std::nullopt;
  std::map<std::string, std::string> fields;
  for (size_t i = 0; i + 1 < words.size(); i += 2) fields[words[i]] = words[i + 1];
  // If line ends are lost, the fields repeat.
  if (2 * fields.size() != words.size()) return std::nullopt;
  const std::string name = fields["file"], type = fields["type"];
  if (name.empty() || std::ranges::any_of(name, [](char c) { return c == '/' || c == '\0'; }))
    return std::nullopt;
  if (type != "b" && type != "i" && type != "h") return std::nullopt;
  return ManifestEntry{name, type};
}

}  // namespace

Result<std::vector<std::string>> ParseManifest(std::istream& in) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  std::vector<std::string> names;
  bool has_base = false;
  int number = 0;
  const auto fail = [&](const char* why) { return Status::Invalid("line " + std::to_string(number) + why); };
  for (std::string line; std::getline(in, line);) {
    if (++number == 1 && line.starts_with(kByteOrderMark)) line.erase(0, kByteOrderMark.size());
    if (line.starts_with('#') || line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const auto entry = ParseManifestEntry(line);
    if (!entry) return fail(" is invalid");
    if (entry->type == "h") continue;
    if (std::ranges::contains(names, entry->name)) return fail(" repeats a file");
    const bool is_base = entry->type == "b";
    if (is_base && std::exchange(has_base, true)) return fail(" names a second base file");
    names.insert(is_base ? names.begin() : names.end(), entry->name);
  }
  if (names.empty()) return Status::Invalid("it lists no files");
  return names;
}

}  // namespace orrery::importer
