#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/replication/catalog.h"
#include "orrery/replication/cluster_view.h"

namespace orrery::server {

/// The `node-name` that the member has announced; empty if none.
std::string AnnouncedName(NodeId node, const replication::Catalog& catalog);

/// What a member with a `node-name` should do next, so that it takes the place of a dead member of that name
/// (docs/operate/kubernetes.md).
///
/// The catalog has each member's name, and says whether the member is still new. Only a new member replaces
/// another, and it stops being new when it meets a live one of its name. So two running nodes that were
/// given one name by mistake never remove each other.
struct SuccessionStep {
  std::optional<replication::CatalogChange> announce{};
  NodeId replace{};
  NodeId live_namesake{};  ///< deserves a warning
};

/// Pure. REQUIRES: name is not empty.
SuccessionStep NextSuccessionStep(std::string_view name, const replication::ClusterView& view,
                                  const replication::Catalog& catalog);

}  // namespace orrery::server
