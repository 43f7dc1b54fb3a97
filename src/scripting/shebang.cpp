#include "scripting/shebang.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "orrery/resp/inline_splitter.h"

namespace orrery::scripting {
namespace {

constexpr std::pair<std::string_view, bool Flags::*> kFlags[] = {
    {"no-writes", &Flags::no_writes},
    {"allow-oom", &Flags::allow_oom},
    {"allow-stale", &Flags::allow_stale},
    {"no-cluster", &Flags::no_cluster},
    {"allow-cross-slot-keys", &Flags::allow_cross_slot_keys},
};

bool HasFirstLine(std::string_view source) {
  return source.find('\n') < source.find('\0');
}

/// Empty if the quotes are not balanced.
std::vector<std::string> WordsOfFirstLine(std::string_view source) {
  std::string line(source.substr(0, source.find('\n')));
  std::vector<std::string_view> words;
  if (!resp::SplitInline(line, &words)) return {};
  return {words.begin(), words.end()};
}

Status SetFlags(std::string_view list, Flags* flags) {
  for (size_t start = 0; !list.empty() && start <= list.size();) {
    const std::string name(list.substr(start, list.find(',', start) - start));
    if (!SetFlag(name, flags)) return Status::Invalid("ERR Unexpected flag in script shebang: " + name);
    start += name.size() + 1;
  }
  return Status::Ok();
}

}  // namespace

Result<Flags> ParseScriptFlags(std::string_view source) {
  constexpr std::string_view kOption = "flags=";
  Flags flags;
  if (!source.starts_with("#!")) return flags;
  if (!HasFirstLine(source)) return Status::Invalid("ERR Invalid script shebang");
  const std::vector<std::string> words = WordsOfFirstLine(source);
  if (words.empty()) return Status::Invalid("ERR Invalid engine in script shebang");
  if (words[0] != "#!lua") return Status::Invalid("ERR Unexpected engine in script shebang: " + words[0]);
  flags.declared = true;
  for (const std::string& word : std::span(words).subspan(1)) {
    if (!word.starts_with(kOption)) return Status::Invalid("ERR Unknown lua shebang option: " + word);
    if (Status status = SetFlags(word.substr(kOption.size()), &flags); !status.ok()) return status;
  }
  return flags;
}

Result<std::string> ParseLibraryName(std::string_view source) {
  constexpr std::string_view kOption = "name=";
  if (!source.starts_with("#!")) return Status::Invalid("ERR Missing library metadata");
  const std::vector<std::string> words = WordsOfFirstLine(source);
  if (!HasFirstLine(source) || words.empty()) return Status::Invalid("ERR Invalid library metadata");
  std::optional<std::string> name;
  for (const std::string& word : std::span(words).subspan(1)) {
    if (!LowerCase(word).starts_with(kOption))
      return Status::Invalid("ERR Invalid metadata value given: " + word);
    if (name) return Status::Invalid("ERR Invalid metadata value, name argument was given multiple times");
    name = word.substr(kOption.size());
  }
  if (!name) return Status::Invalid("ERR Library name was not given");
  if (Status status = CheckName(*name); !status.ok()) return status;
  const std::string engine = words[0].substr(2);
  if (LowerCase(engine) != "lua") return Status::Invalid("ERR Engine '" + engine + "' not found");
  return *name;
}

std::string_view WithoutShebang(std::string_view source) {
  return source.starts_with("#!") ? source.substr(source.find('\n')) : source;
}

bool SetFlag(std::string_view name, Flags* flags) {
  for (const auto& [known, member] : kFlags) {
    if (name != known) continue;
    flags->*member = true;
    return true;
  }
  return false;
}

std::vector<std::string_view> FlagNames(const Flags& flags) {
  std::vector<std::string_view> names;
  for (const auto& [name, member] : kFlags) {
    if (flags.*member) names.push_back(name);
  }
  return names;
}

Status CheckName(std::string_view name) {
  const auto allowed = [](unsigned char c) { return c == '_' || std::isalnum(c) != 0; };
  if (!name.empty() && std::all_of(name.begin(), name.end(), allowed)) return Status::Ok();
  return Status::Invalid(
      "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one "
      "character long");
}

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return lower;
}

}  // namespace orrery::scripting
