#include "server/config/key_event_setting.h"

namespace orrery::server {
namespace {

/// The letter of each bit of storage::KeyEventClasses, starting with the lowest.
constexpr std::string_view kClassLetters = "g$lshzxetmdn";
/// The classes that "A" selects.
constexpr std::string_view kUsualLetters = "g$lshzxetd";

storage::KeyEventClasses ClassesOf(std::string_view letters) {
  unsigned classes = 0;
  for (const char letter : letters) {
    if (const size_t bit = kClassLetters.find(letter); bit != std::string_view::npos) classes |= 1U << bit;
  }
  return static_cast<storage::KeyEventClasses>(classes);
}

std::string ParseKeyEvents(std::span<const std::string> words, Config* config) {
  const std::string known = "Ag$lshzxeKEtmdn";
  std::string letters = words[0];
  if (letters.find_first_not_of(known) != std::string::npos)
    return "Invalid event class character. Use '" + known + "'.";
  const auto has = [&](char letter) { return letters.contains(letter); };
  if (has('A')) letters += kUsualLetters;
  config->key_events = {ClassesOf(letters), has('K'), has('E')};
  return {};
}

std::string FormatKeyEvents(const Config& config) {
  const auto has = [&](std::string_view letters) {
    return (config.key_events.classes & ClassesOf(letters)) == ClassesOf(letters);
  };
  std::string shown;
  for (const char& letter : kUsualLetters) {
    if (has({&letter, 1})) shown += letter;
  }
  if (shown == kUsualLetters) shown = 'A';
  // Redis 7.0 leaves out "n" after "A". CONFIG REWRITE would then lose it.
  if (has("n")) shown += 'n';
  if (config.key_events.by_key) shown += 'K';
  if (config.key_events.by_event) shown += 'E';
  if (has("m")) shown += 'm';
  return shown;
}

}  // namespace

Setting KeyEventSetting() {
  return {"notify-keyspace-events", {}, Setting::kClusterWide, ParseKeyEvents, FormatKeyEvents};
}

}  // namespace orrery::server
