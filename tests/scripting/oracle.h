#pragma once

#include <sys/types.h>

#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

namespace orrery::scripting {

/// Starts a private redis-server on a Unix socket, and connects to it.
class Oracle {
 public:
  Oracle();
  ~Oracle();
  Oracle(const Oracle&) = delete;
  Oracle& operator=(const Oracle&) = delete;

  /// Returns the bytes of the reply.
  std::string Call(const std::vector<std::string_view>& command) const;

 private:
  void StartServer(const std::string& path);

  std::string folder_ = "/tmp/orrery-oracle-XXXXXX";
  pid_t server_ = -1;
  FILE* log_ = nullptr;
  int socket_ = -1;
};

}  // namespace orrery::scripting
