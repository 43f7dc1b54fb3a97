#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "orrery/replication/catalog.h"
#include "server/config/config.h"

namespace orrery::server {

// CONFIG SET changes a setting with the flag kClusterWide on all nodes, through the catalog. From then on,
// the catalog's value overrides the configuration file.

/// Returns the catalog's part of a CONFIG SET. changes: names and valid values.
std::vector<replication::CatalogChange> ClusterWideChanges(
    std::span<const std::pair<std::string, std::string>> changes);

void AdoptClusterSettings(const replication::Catalog& catalog, ConfigStore* store);

}  // namespace orrery::server
