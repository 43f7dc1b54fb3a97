#include "server/config/redis_data.h"

#include <unistd.h>

#include "server/config/setting.h"

namespace orrery::server {

std::optional<std::string> FindRedisData(const Config& config) {
  const auto value_of = [&](std::string_view setting) { return FindSetting(setting)->format(config); };
  for (const std::string_view setting : {"appenddirname", "appendfilename", "dbfilename"}) {
    if (setting.starts_with("append") && value_of("appendonly") == "no") continue;
    const std::string name = value_of(setting);
    std::string path = config.dir + "/" + name;
    if (!name.empty() && access(path.c_str(), F_OK) == 0) return path;
  }
  return std::nullopt;
}

}  // namespace orrery::server
