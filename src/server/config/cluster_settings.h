#pragma once

#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "orrery/replication/catalog.h"
#include "server/config/config.h"

namespace orrery::server {

// CONFIG SET changes a setting on all nodes, through the catalog, if it has the flag kClusterWide, or with
// `config-scope cluster`. From then on, the catalog's value overrides the configuration file.

/// Returns the catalog's part of a CONFIG SET. config: with the changes applied.
std::vector<replication::CatalogChange> ClusterWideChanges(
    const Config& config, std::span<const std::pair<std::string, std::string>> changes);

/// Applies each of the catalog's settings to this node, once. Not thread-safe.
class SettingAdopter {
 public:
  /// Returns whether the catalog had anything new.
  bool Adopt(const replication::Catalog& catalog, ConfigStore* store);

 private:
  std::map<std::string, replication::CatalogVersion> adopted_;  ///< by the name of the entry
};

/// The settings that should be equal on all nodes, by name, unless they have their defaults. No secrets.
using SettingValues = std::map<std::string, std::string>;
SettingValues ComparedSettings(const Config& config);
/// Empty for a setting that this version does not know.
std::string DefaultOfSetting(std::string_view name);

}  // namespace orrery::server
