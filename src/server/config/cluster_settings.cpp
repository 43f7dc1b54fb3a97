#include "server/config/cluster_settings.h"

#include "server/config/setting.h"

namespace orrery::server {
namespace {

std::string CatalogNameOf(const Setting& setting) {
  return "setting/" + std::string(setting.name);
}

}  // namespace

std::vector<replication::CatalogChange> ClusterWideChanges(
    std::span<const std::pair<std::string, std::string>> changes) {
  std::vector<replication::CatalogChange> shared;
  for (const auto& [name, value] : changes) {
    const Setting* setting = FindSetting(name);
    if (setting != nullptr && setting->has(Setting::kClusterWide))
      shared.push_back(replication::CatalogChange::Put(CatalogNameOf(*setting), value));
  }
  return shared;
}

void AdoptClusterSettings(const replication::Catalog& catalog, ConfigStore* store) {
  for (const Setting& setting : AllSettings()) {
    const auto entry = setting.has(Setting::kClusterWide) ? catalog.Find(CatalogNameOf(setting)) : nullptr;
    if (entry == nullptr) continue;
    const std::pair<std::string, std::string> change(setting.name, entry->value);
    // Only a newer version can have stored a value that is invalid here. We then keep ours.
    static_cast<void>(store->Set({&change, 1}));
  }
}

}  // namespace orrery::server
