#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/config.h"

namespace orrery::server {

/// One setting: its name in files and CONFIG, and how to parse and format its value. Static data;
/// thread-safe.
struct Setting {
  enum Flag : uint32_t {
    kImmutable = 1 << 0,    ///< can be set only at startup
    kProtected = 1 << 1,    ///< startup only, because it would give clients file system access
    kManyWords = 1 << 2,    ///< takes any number of words
    kInert = 1 << 3,        ///< accepted only for compatibility with redis.conf
    kSecret = 1 << 4,       ///< not shown in SLOWLOG
    kHidden = 1 << 5,       ///< not in Redis 7.2, so CONFIG GET shows it only by exact name
    kRefused = 1 << 6,      ///< inert, and only the default is accepted
    kClusterWide = 1 << 7,  ///< see cluster_settings.h
    kTls = 1 << 8,          ///< setting it, even to its current value, reads the TLS files again
    kPerNode = 1 << 9,      ///< describes one node, so others never get its value
  };
  /// Updates the configuration, or returns Redis's error text.
  using Parse = std::function<std::string(std::span<const std::string> words, Config* config)>;
  using Format = std::function<std::string(const Config& config)>;
  /// The lines that CONFIG REWRITE writes, without the name. Needed only if they differ from the quoted
  /// value.
  using Lines = std::function<std::vector<std::string>(const Config& config)>;

  std::string_view name;
  std::string_view alias;
  uint32_t flags = 0;
  Parse parse;
  Format format;
  Lines lines = {};
  /// For inert settings: why they have no effect, or why they are refused.
  std::string_view reason = {};
  /// For inert settings: the values in Redis's stock files, separated by '|'.
  std::string_view stock = {};

  bool has(Flag flag) const { return (flags & flag) != 0; }
};

/// Every setting, in the order of config/orrery.conf.
const std::vector<Setting>& AllSettings();
/// Looks up a name or alias, ignoring case. Returns nullptr if there is no match.
const Setting* FindSetting(std::string_view name);
/// Checks the number of words and applies them.
std::string ApplySetting(const Setting& setting, std::span<const std::string> words, Config* config);

/// The part of AllSettings() that is accepted without effect.
std::vector<Setting> InertSettings();

/// Parses a size such as "64mb", "1GB" or "100". As in Redis, "" is 0. Returns false if it is invalid.
bool ParseMemory(std::string_view text, uint64_t* bytes);
/// The shortest exact form: 67108864 is "64mb".
std::string FormatMemory(uint64_t bytes);

}  // namespace orrery::server
