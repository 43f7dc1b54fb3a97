#include "server/config/follow_settings.h"

#include "orrery/base/text.h"
#include "server/config/setting_kinds.h"

namespace orrery::server {
namespace {

std::string ParseReplicaOf(std::span<const std::string> words, Config* config) {
  config->replicaof_host.clear();
  if (words.size() == 1 && words[0].empty()) return {};
  if (words.size() != 2) return "wrong number of arguments";
  if (LowerCase(words[0]) == "no" && LowerCase(words[1]) == "one") return {};
  const int64_t port = resp::ParseInteger(words[1]).value_or(-1);
  if (port < 0 || port > UINT16_MAX) return "Invalid master port";
  config->replicaof_host = words[0];
  config->replicaof_port = static_cast<uint16_t>(port);
  return {};
}

std::string FormatReplicaOf(const Config& config) {
  return config.replicaof_host.empty() ? ""
                                       : config.replicaof_host + " " + std::to_string(config.replicaof_port);
}

std::vector<std::string> ReplicaOfLines(const Config& config) {
  return {config.replicaof_host.empty() ? "no one" : FormatReplicaOf(config)};
}

}  // namespace

std::vector<Setting> FollowSettings() {
  Setting read_only = YesNo("replica-read-only", &Config::replica_read_only);
  read_only.alias = "slave-read-only";
  return {
      {"replicaof", "slaveof", Setting::kManyWords | Setting::kImmutable, ParseReplicaOf, FormatReplicaOf,
       ReplicaOfLines},
      Text("masteruser", &Config::masteruser, Setting::kSecret),
      Text("masterauth", &Config::masterauth, Setting::kSecret),
      read_only,
      Number("repl-timeout", &Config::repl_timeout_s, 1, INT32_MAX),
  };
}

}  // namespace orrery::server
