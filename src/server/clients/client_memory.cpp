#include "server/clients/client_memory.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "server/process/container_limits.h"

namespace orrery::server {
namespace {

/// As in Redis: with a lower limit, no client could connect to correct the setting.
constexpr uint64_t kClientMemoryMin = uint64_t{128} << 10;

uint64_t NumberIn(const std::string& text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

ClientMemory::ClientMemory(uint64_t unread_max)
    : unread_max_(unread_max != 0 ? unread_max : UsableMemoryBytes() / 2) {}

uint64_t ClientMemoryLimit(const Config& config) {
  const std::string& text = config.maxmemory_clients;
  uint64_t bytes = NumberIn(text);
  if (text.ends_with('%')) bytes *= config.maxmemory_bytes / 100;
  return bytes == 0 ? 0 : std::max(bytes, kClientMemoryMin);
}

}  // namespace orrery::server
