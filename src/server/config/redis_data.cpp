#include "server/config/redis_data.h"

#include <unistd.h>

#include "server/config/setting.h"

namespace orrery::server {
namespace {

std::optional<std::string> FindFileOf(std::string_view setting, const Config& config) {
  const std::string name = FindSetting(setting)->format(config);
  std::string path = config.dir + "/" + name;
  if (!name.empty() && access(path.c_str(), F_OK) == 0) return path;
  return std::nullopt;
}

}  // namespace

std::optional<std::string> FindRedisData(const Config& config) {
  if (FindSetting("appendonly")->format(config) == "no") return FindRedisSnapshot(config);
  for (const std::string_view setting : {"appenddirname", "appendfilename"}) {
    if (auto path = FindFileOf(setting, config)) return path;
  }
  return FindRedisSnapshot(config);
}

std::optional<std::string> FindRedisSnapshot(const Config& config) {
  return FindFileOf("dbfilename", config);
}

}  // namespace orrery::server
