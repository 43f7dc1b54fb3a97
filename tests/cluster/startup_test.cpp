// Starts nodes as Redis is usually started: with its configuration files, under a supervisor, and as the
// first process of a container.

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

std::string TemporaryPath(const std::string& name) {
  return testing::TempDir() + "orrery_" + std::to_string(::getpid()) + "_" + name;
}

/// The lines of a configuration file, without those that the test harness sets itself: the places of the
/// node's files and ports, and whether it runs in the background.
std::string WithoutPlaces(std::istream& in) {
  const std::set<std::string> places = {"port",    "bind",      "dir",       "logfile",
                                        "pidfile", "daemonize", "unixsocket"};
  std::string text;
  for (std::string line; std::getline(in, line);) {
    if (!places.contains(line.substr(0, line.find(' ')))) text += line + "\n";
  }
  return text;
}

/// Starts a node with these settings, writes and reads.
void ExpectServes(const std::string& lines, const std::string& unwanted_in_log) {
  const std::string path = TemporaryPath("redis.conf");
  std::ofstream(path) << lines;
  {
    Processes nodes(1, {"--include", path});
    ASSERT_TRUE(nodes.WaitUntilServing()) << nodes.Log(0);
    EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), "OK");
    EXPECT_EQ(nodes.Run(0, {"GET", "k"}), "v");
    const bool is_there = !unwanted_in_log.empty() && nodes.Log(0).find(unwanted_in_log) != std::string::npos;
    EXPECT_FALSE(is_there) << nodes.Log(0);
  }
  ::unlink(path.c_str());
}

TEST(StartupTest, AcceptsTheConfigurationOfDebiansPackage) {
  std::ifstream file("/etc/redis/redis.conf");
  if (!file)
    GTEST_SKIP() << "the package redis-server is not installed, or its configuration file is not readable";
  ExpectServes(WithoutPlaces(file), "has no effect");  // the package's file has only default values
}

TEST(StartupTest, AcceptsEveryDirectiveOfRedis) {
  std::ifstream file(ORRERY_REDIS_DIRECTIVES);
  std::istringstream lines([&] {
    std::string text;
    for (std::string line; std::getline(file, line);) {
      const size_t name = line.find_first_not_of(' ', line.find(' '));
      const bool asks_for_password = line.contains(" requirepass ");
      const bool announces = line.contains(" cluster-announce-");
      if (!line.starts_with("#") && !asks_for_password && !announces) text += line.substr(name) + "\n";
    }
    return text;
  }());
  ExpectServes(WithoutPlaces(lines), "");
}

/// A datagram socket that stands in for systemd's.
class Supervisor {
 public:
  Supervisor() : path(TemporaryPath("notify")), socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::strncpy(address.sun_path, path.c_str(), sizeof(address.sun_path) - 1);
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  }
  ~Supervisor() {
    ::close(socket_);
    ::unlink(path.c_str());
  }
  /// Returns everything received so far, without waiting.
  const std::string& Heard() {
    char bytes[256];
    for (ssize_t n; (n = ::recv(socket_, bytes, sizeof(bytes), MSG_DONTWAIT)) > 0;)
      heard_.append(bytes, static_cast<size_t>(n));
    return heard_;
  }
  bool Hears(const std::string& line) {
    return Eventually([&] { return Heard().contains(line); });
  }

  const std::string path;

 private:
  int socket_;
  std::string heard_;
};

TEST(StartupTest, StaysInTheForegroundUnderSystemdAndReportsItsState) {
  Supervisor systemd;
  Processes::How how;
  how.prepare = [&](Processes* nodes) { nodes->SetEnvironment(0, "NOTIFY_SOCKET", systemd.path); };
  Processes nodes(1, {"--daemonize", "yes", "--supervised", "auto"}, how);
  ASSERT_TRUE(systemd.Hears("READY=1\n"));
  EXPECT_TRUE(systemd.Heard().starts_with("STATUS=Starting\nEXTEND_TIMEOUT_USEC=")) << systemd.Heard();
  EXPECT_EQ(FieldOf(nodes.Run(0, {"INFO", "server"}), "process_id"), std::to_string(nodes.pid(0)));
  EXPECT_NE(nodes.Log(0).find("'daemonize' has no effect: systemd waits"), std::string::npos);
  EXPECT_EQ(systemd.Heard().find("STOPPING=1"), std::string::npos);
  nodes.Kill(0, SIGTERM);
  EXPECT_TRUE(systemd.Hears("STOPPING=1\n"));
  EXPECT_EQ(nodes.Reap(0), 0);
}

// Uses a new process id namespace, as containers do.
TEST(StartupTest, StaysInTheForegroundAsTheFirstProcessOfAContainer) {
  const std::string dir = TemporaryPath("first");
  const pid_t outside = ::fork();
  if (outside == 0) {
    if (::unshare(CLONE_NEWPID) != 0) ::_exit(77);
    const pid_t first = ::fork();
    if (first == 0) {
      ::execl(ORRERY_SERVER, ORRERY_SERVER, "--daemonize", "yes", "--port", "0", "--unixsocket", "socket",
              "--dir", dir.c_str(), "--logfile", "log", "--threads", "2", nullptr);
      ::_exit(127);
    }
    int status = 0;
    const bool served = Eventually([&] {
      std::ostringstream log;
      log << std::ifstream(dir + "/log").rdbuf();
      return ::access((dir + "/socket").c_str(), F_OK) == 0 &&
             log.str().contains("'daemonize' has no effect: a container ends with its first process");
    });
    const bool stays = ::waitpid(first, &status, WNOHANG) == 0;
    ::kill(first, SIGKILL);
    ::_exit(served && stays ? 0 : 1);
  }
  int status = 0;
  ::waitpid(outside, &status, 0);
  std::filesystem::remove_all(dir);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 77)
    GTEST_SKIP() << "process id namespaces are not available";
  EXPECT_TRUE(WIFEXITED(status));
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

}  // namespace
}  // namespace orrery::cluster
