#include "server/config/cluster_settings.h"

#include <algorithm>

#include "server/config/setting.h"

namespace orrery::server {
namespace {

// These entries have a prefix of their own, so that `config-scope node` can drop them all.
constexpr std::string_view kScopedPrefix = "shared-setting/";

// The catalog is no place for secrets, and TLS files may have other names on each node.
bool MayBeShared(const Setting& setting) {
  constexpr uint32_t kOwn =
      Setting::kImmutable | Setting::kProtected | Setting::kSecret | Setting::kTls | Setting::kPerNode;
  return (setting.flags & kOwn) == 0;
}

bool IsCompared(const Setting& setting) {
  constexpr std::string_view kFixedAtStart[] = {"databases", "failure-detection-timeout", "max-clock-drift",
                                                "replication-factor", "slot-transfer"};
  return (MayBeShared(setting) && !setting.has(Setting::kInert)) ||
         std::ranges::contains(kFixedAtStart, setting.name);
}

std::string CatalogNameOf(const Setting& setting) {
  return std::string(setting.has(Setting::kClusterWide) ? "setting/" : kScopedPrefix).append(setting.name);
}

}  // namespace

// The catalog gets whole values, because CONFIG SET may name only a part of one.
std::vector<replication::CatalogChange> ClusterWideChanges(
    const Config& config, std::span<const std::pair<std::string, std::string>> changes) {
  const bool shares_all = config.config_scope == ConfigScope::kCluster;
  std::vector<replication::CatalogChange> shared;
  for (const auto& change : changes) {
    const Setting& setting = *FindSetting(change.first);
    if (setting.has(Setting::kClusterWide) || (shares_all && MayBeShared(setting)))
      shared.push_back(replication::CatalogChange::Put(CatalogNameOf(setting), setting.format(config)));
    if (setting.name == "config-scope" && !shares_all)
      shared.push_back(replication::CatalogChange::DeletePrefix(std::string(kScopedPrefix)));
  }
  return shared;
}

bool SettingAdopter::Adopt(const replication::Catalog& catalog, ConfigStore* store) {
  bool has_news = false;
  for (const Setting& setting : AllSettings()) {
    const auto entry = MayBeShared(setting) ? catalog.Find(CatalogNameOf(setting)) : nullptr;
    if (entry == nullptr || std::exchange(adopted_[entry->name], entry->version) == entry->version) continue;
    const std::pair<std::string, std::string> change(setting.name, entry->value);
    // If this node cannot take the value, it keeps its own, and RING STATUS shows the difference.
    has_news |= store->Set({&change, 1}).ok();
  }
  return has_news;
}

SettingValues ComparedSettings(const Config& config) {
  constexpr size_t kShownBytesMax = 200;
  const Config defaults;
  SettingValues values;
  for (const Setting& setting : AllSettings()) {
    if (!IsCompared(setting)) continue;
    const std::string value = setting.format(config);
    if (value != setting.format(defaults)) values.emplace(setting.name, value.substr(0, kShownBytesMax));
  }
  return values;
}

std::string DefaultOfSetting(std::string_view name) {
  const Setting* setting = FindSetting(name);
  return setting == nullptr ? "" : setting->format(Config());
}

}  // namespace orrery::server
