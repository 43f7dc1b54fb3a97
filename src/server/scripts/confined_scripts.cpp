#include "server/scripts/confined_scripts.h"

#include <algorithm>

#include "orrery/scripting/call_sites.h"

namespace orrery::server {
namespace {

constexpr size_t kVerdictsMax = 1024;
constexpr size_t kInspectedBytesMax = size_t{16} << 10;

bool IsConfined(const scripting::CallSite& site) {
  using enum commands::RoutingPolicy;
  const commands::CommandSpec* spec = commands::CommandTable::Get().Find(site.command);
  if (spec == nullptr) return false;
  if (spec->routing == kOneKey) return spec->keys.first == 1 && spec->keys.last == 1 && site.leading_keys > 0;
  if (spec->routing == kSum || spec->routing == kEach) return site.has_only_keys;
  return spec->role == commands::Role::kTime;
}

}  // namespace

bool ConfinedScripts::Contains(const commands::Script& script) {
  if (!script.function.empty() || script.source->size() > kInspectedBytesMax) return false;
  if (const auto known = verdicts_.find(script.sha); known != verdicts_.end()) return known->second;
  if (verdicts_.size() == kVerdictsMax) verdicts_.clear();
  const auto sites = scripting::FindCallSites(*script.source);
  return verdicts_[script.sha] = sites && std::ranges::all_of(*sites, IsConfined);
}

}  // namespace orrery::server
