#pragma once

#include <sys/types.h>

#include <string>
#include <string_view>
#include <vector>

namespace orrery {

/// A private redis-server from the PATH, and one connection to it. The server listens only on a Unix socket
/// in a folder of its own, so tests can run side by side. It ends with this object, or with the thread that
/// has created it. For one thread.
class RealRedis {
 public:
  static bool IsInstalled();

  /// Returns when the server listens or has exited. Its command line is a configuration file of two lines,
  /// followed by `args`. It reads `input` from its standard input.
  explicit RealRedis(const std::vector<std::string>& args = {"--save", ""}, const std::string& input = "");
  ~RealRedis();
  RealRedis(const RealRedis&) = delete;
  RealRedis& operator=(const RealRedis&) = delete;

  /// False if the server has exited at its start.
  bool serves() const { return socket_ >= 0; }
  /// What the server has printed so far.
  std::string Output() const;
  /// Returns the bytes of the reply. Aborts the test if there is none.
  std::string Call(const std::vector<std::string_view>& command) const;

 private:
  [[noreturn]] void BecomeServer(std::vector<std::string> args) const;
  bool Connect();
  bool HasExited();

  std::string folder_ = "/tmp/orrery-redis-XXXXXX";
  pid_t server_ = 0;  ///< 0 once it has exited
  int socket_ = -1;
};

}  // namespace orrery
