#include "server/node/eviction_gate.h"

#include <utility>

#include "orrery/base/marks.h"

namespace orrery::server {
namespace {

constexpr char kUpgradedEntry[] = "upgraded";

}  // namespace

bool EvictionGate::Look(const replication::ClusterView& view, const replication::Catalog& catalog) {
  do_all_members_evict_ = view.Supports(kEvictionLevel);
  const bool is_upgraded = !do_all_members_evict_ || catalog.Find(kUpgradedEntry) != nullptr;
  return is_upgraded && !is_closed_.exchange(true);
}

void EvictionGate::Share(replication::ClusterControl* control) {
  if (!is_closed_ || is_sharing_ || control->catalog()->Find(kUpgradedEntry) != nullptr) return;
  if (control->view()->WhyNothingIsServed() != nullptr || ORRERY_MUTATION("upgrade-not-shared")) return;
  is_sharing_ = true;
  control->ChangeCatalog({replication::CatalogChange::Put(kUpgradedEntry, "")},
                         [this](const Status& /*status*/) { is_sharing_ = false; });
}

void EvictionGate::Explain(const Config& config, Log* log) {
  const bool withholds = is_closed_ && !config.eviction && config.maxmemory_policy.evicts();
  if (std::exchange(is_explained_, withholds) || !withholds) return;
  log->Warning(
      "'maxmemory-policy' evicts nothing, because an earlier release has made this cluster. To let it delete "
      "keys, upgrade all nodes, check 'maxmemory', and run CONFIG SET eviction yes");
}

replication::EvictionSettings EvictionGate::SettingsOf(const Config& config) const {
  const bool is_allowed = config.eviction.value_or(!is_closed_ || ORRERY_MUTATION("upgrade-starts-eviction"));
  if (!is_allowed || !config.maxmemory_policy.evicts()) return {};
  return {config.maxmemory_policy, config.maxmemory_bytes, config.maxmemory_samples, config.lfu_log_factor,
          config.lfu_decay_minutes};
}

EvictionFacts EvictionGate::Facts(const Config& config, const replication::NodeFill& fill) const {
  const replication::EvictionSettings settings = SettingsOf(config);
  if (!settings.policy.evicts() || !do_all_members_evict_) return {};
  return {settings.policy, settings.bytes_max, fill.disk_limit, fill.bytes, fill.uncounted_slots};
}

}  // namespace orrery::server
