#include "server/process/process.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>

#include "server/config/config_file.h"
#include "server/process/file_limit.h"
#include "server/process/log.h"

namespace orrery::server {
namespace {

std::string TemporaryPath(const std::string& name) {
  return testing::TempDir() + "orrery_" + std::to_string(getpid()) + "_" + name;
}

TEST(PidFileTest, ExistsAsLongAsTheObject) {
  const std::string path = TemporaryPath("pid");
  {
    const PidFile file(path);
    EXPECT_TRUE(file.status().ok());
    pid_t pid = 0;
    std::ifstream(path) >> pid;
    EXPECT_EQ(pid, getpid());
  }
  EXPECT_NE(access(path.c_str(), F_OK), 0);
}

TEST(PidFileTest, OfAnotherProcessStays) {
  const std::string path = TemporaryPath("pid");
  {
    const PidFile file(path);
    std::ofstream(path) << getpid() + 1 << "\n";
  }
  EXPECT_EQ(access(path.c_str(), F_OK), 0);
  unlink(path.c_str());
}

TEST(PidFileTest, FailureIsToldAndHarmless) {
  const PidFile file("/nonexistent/folder/pid");
  EXPECT_FALSE(file.status().ok());
  EXPECT_TRUE(PidFile("").status().ok());
}

TEST(SupervisedTest, TellsSystemdThroughItsSocket) {
  const std::string path = TemporaryPath("notify");
  const int fd = socket(AF_UNIX, SOCK_DGRAM, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  ASSERT_LT(path.size(), sizeof(address.sun_path));
  std::strcpy(address.sun_path, path.c_str());
  ASSERT_EQ(bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  setenv("NOTIFY_SOCKET", path.c_str(), 1);
  NotifyReady(Supervised::kSystemd);
  char bytes[128] = {};
  EXPECT_GT(recv(fd, bytes, sizeof(bytes) - 1, MSG_DONTWAIT), 0);
  EXPECT_TRUE(std::string(bytes).starts_with("READY=1\n"));
  NotifyStopping(Supervised::kAuto);
  std::memset(bytes, 0, sizeof(bytes));
  EXPECT_GT(recv(fd, bytes, sizeof(bytes) - 1, MSG_DONTWAIT), 0);
  EXPECT_EQ(std::string(bytes), "STOPPING=1\n");
  NotifyReady(Supervised::kNo);
  EXPECT_LT(recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT), 0);
  unsetenv("NOTIFY_SOCKET");
  close(fd);
  unlink(path.c_str());
}

TEST(LoopCountTest, FollowsTheSettingOrTheCores) {
  Config config;
  config.threads = 3;
  EXPECT_EQ(LoopCount(config), 3u);
  config.threads = 0;
  EXPECT_GE(LoopCount(config), 1u);
}

TEST(FileLimitTest, TheNodesOwnFilesComeFirst) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const auto with_limit = [&](rlim_t limit, const std::function<void()>& check) {
    // In a child process: a lowered hard limit cannot be raised again.
    const pid_t child = fork();
    if (child == 0) {
      const rlimit low{limit / 2, limit};
      setrlimit(RLIMIT_NOFILE, &low);
      check();
      _exit(testing::Test::HasFailure() ? 1 : 0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    EXPECT_EQ(status, 0) << limit;
  };
  const auto log = Log::To([](std::string_view) {}, LogLevel::kWarning);
  with_limit(1024, [&] {
    Config config;
    EXPECT_TRUE(FitClientsToFileLimit(2, &config, log.get()).ok());
    EXPECT_EQ(config.maxclients, 512u);
    EXPECT_EQ(TableFilesThatFit(2), 256);
    rlimit now{};
    getrlimit(RLIMIT_NOFILE, &now);
    EXPECT_EQ(now.rlim_cur, 1024u);
    EXPECT_FALSE(IsAmongLastFiles(900));
    EXPECT_TRUE(IsAmongLastFiles(1010));
    EXPECT_FALSE(RaiseFileLimit(513, 2).ok());
  });
  with_limit(1024, [&] {
    Config config;
    config.maxclients = 100;
    EXPECT_TRUE(FitClientsToFileLimit(2, &config, log.get()).ok());
    EXPECT_EQ(config.maxclients, 100u);
  });
  with_limit(100, [&] {
    Config config;
    EXPECT_EQ(FitClientsToFileLimit(2, &config, log.get()).message(),
              "Your current 'ulimit -n' of 100 is not enough for the server to start. Please increase it to "
              "at least 109");
  });
}

TEST(LogTest, WritesRedisLikeLinesFromItsLevelOn) {
  const std::string path = TemporaryPath("log");
  {
    auto log = Log::Open(path, LogLevel::kNotice);
    ASSERT_TRUE(log.ok());
    (*log)->Verbose("not shown {}", 1);
    (*log)->Notice("shown {}", 2);
    (*log)->SetLevel(LogLevel::kDebug);
    (*log)->Debug("{}", "debug");
    (*log)->Warning("careful");
  }
  std::ifstream in(path);
  std::string first;
  std::string second;
  std::string third;
  std::getline(in, first);
  std::getline(in, second);
  std::getline(in, third);
  EXPECT_TRUE(first.starts_with(std::to_string(getpid()) + ":M ")) << first;
  EXPECT_TRUE(first.ends_with(" * shown 2")) << first;
  EXPECT_TRUE(second.ends_with(" . debug")) << second;
  EXPECT_TRUE(third.ends_with(" # careful")) << third;
  unlink(path.c_str());
}

TEST(LogTest, BeginsANewFileAfterTheOldOneWasMoved) {
  const std::string path = TemporaryPath("log"), rotated = path + ".1";
  const std::unique_ptr<Log> log = std::move(*Log::Open(path, LogLevel::kNotice));
  log->Configure(*ParseConfig("log-format json\n"));
  log->Notice("first");
  std::filesystem::rename(path, rotated);
  log->Notice("second");
  EXPECT_EQ(ReadWholeFile(rotated)->find("second"), std::string::npos);
  EXPECT_TRUE(ReadWholeFile(path)->ends_with("\"second\"}\n"));

  std::filesystem::rename(path, rotated);
  std::filesystem::create_directory(path);  // so that no new file can be made
  log->Notice("third");
  EXPECT_TRUE(ReadWholeFile(rotated)->ends_with("\"third\"}\n"));
  std::filesystem::remove(path);
  std::filesystem::remove(rotated);
}

TEST(LogTest, ReportsAFileThatCannotBeOpened) {
  EXPECT_FALSE(Log::Open("/proc/nonexistent/log", LogLevel::kNotice).ok());
}

}  // namespace
}  // namespace orrery::server
