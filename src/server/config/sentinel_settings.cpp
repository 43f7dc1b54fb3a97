#include "server/config/sentinel_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "server/config/setting_kinds.h"

namespace orrery::server {
namespace {

constexpr size_t kMasterNamesMax = 64;
constexpr size_t kMasterNameBytesMax = 128;

/// Clients split Sentinel's messages at blanks, and the lines of its INFO at commas.
bool IsMasterName(std::string_view name) {
  const auto is_plain = [](unsigned char c) {
    return c > ' ' && c != 0x7f && c != ',' && c != '"' && c != '\'';
  };
  return !name.empty() && name.size() <= kMasterNameBytesMax && std::ranges::all_of(name, is_plain);
}

Setting MasterNames() {
  Setting setting{"sentinel-master-names", {}, Setting::kManyWords, {}, {}};
  setting.parse = [](std::span<const std::string> words, Config* config) -> std::string {
    if (words.size() > kMasterNamesMax) return fmt::format("at most {} names are allowed", kMasterNamesMax);
    for (const std::string& name : words) {
      if (!IsMasterName(name))
        return fmt::format("a name must have 1 to {} bytes, and no spaces, commas or quotes",
                           kMasterNameBytesMax);
      if (std::ranges::count(words, name) > 1) return "Duplicate master name.";
    }
    config->sentinel_master_names.assign(words.begin(), words.end());
    return {};
  };
  setting.format = [](const Config& config) {
    return fmt::to_string(fmt::join(config.sentinel_master_names, " "));
  };
  setting.lines = [format = setting.format](const Config& config) { return std::vector{format(config)}; };
  return setting;
}

}  // namespace

std::vector<Setting> SentinelSettings() {
  const auto port = [](std::string_view name, uint16_t Config::* member) {
    return Number(name, member, 0, UINT16_MAX, Setting::kImmutable);
  };
  return {
      port("sentinel-port", &Config::sentinel_port),
      port("sentinel-tls-port", &Config::sentinel_tls_port),
      port("sentinel-master-port", &Config::sentinel_master_port),
      port("sentinel-master-tls-port", &Config::sentinel_master_tls_port),
      MasterNames(),
      Text("sentinel-password", &Config::sentinel_password, Setting::kSecret),
  };
}

}  // namespace orrery::server
