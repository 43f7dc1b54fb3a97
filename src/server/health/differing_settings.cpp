#include "server/health/differing_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "orrery/base/words.h"
#include "server/health/client_address.h"

namespace orrery::server {
namespace {

using SettingsByAddress = std::map<std::string, const SettingValues*>;

SettingsByAddress SettingsOfMembers(const NodeHealth& health, const SettingValues& own) {
  SettingsByAddress all;
  for (const membership::Member& member : health.view->members) {
    const std::string address = ClientAddress(member);
    if (member.id == health.view->self) all[address] = &own;
    const auto peer = health.peers.find(member.id);
    if (peer == health.peers.end()) continue;
    if (const auto& reported = peer->second.report.settings) all[address] = &*reported;
  }
  return all;
}

}  // namespace

std::vector<std::string> DescribeDifferingSettings(const NodeHealth& health, const SettingValues& own) {
  const SettingsByAddress all = SettingsOfMembers(health, own);
  std::set<std::string> names;
  for (const auto& [address, settings] : all) {
    for (const auto& [name, value] : *settings) names.insert(name);
  }
  std::vector<std::string> lines;
  for (const std::string& name : names) {
    std::map<std::string, std::vector<std::string>> addresses_by_value;
    for (const auto& [address, settings] : all) {
      const auto found = settings->find(name);
      addresses_by_value[found == settings->end() ? DefaultOfSetting(name) : found->second].push_back(
          address);
    }
    if (addresses_by_value.size() == 1) continue;
    std::vector<std::string> groups;
    groups.reserve(addresses_by_value.size());
    for (const auto& [value, addresses] : addresses_by_value)
      groups.push_back(fmt::format("{} on {}", Quoted(value), fmt::join(addresses, ", ")));
    lines.push_back(fmt::format("setting differs: {} is {}", name, fmt::join(groups, "; ")));
  }
  return lines;
}

}  // namespace orrery::server
