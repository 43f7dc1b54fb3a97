#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

/// Returns the process id in the file, or 0 if there is none.
pid_t PidIn(const std::string& path) {
  pid_t pid = 0;
  std::ifstream(path) >> pid;
  return pid;
}

/// Starts a process and waits for it to exit. Returns the exit code, or -1 if a signal ended it.
int RunServer(std::vector<std::string> args, const std::vector<int>& closed_streams = {}) {
  const char* server = std::getenv("ORRERY_SERVER");
  args.insert(args.begin(), server != nullptr ? server : ORRERY_SERVER);
  std::vector<char*> pointers;
  for (std::string& arg : args) pointers.push_back(arg.data());
  pointers.push_back(nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
    for (const int fd : closed_streams) ::close(fd);
    ::execv(pointers[0], pointers.data());
    ::_exit(127);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

TEST(ProcessTest, PidFileBelongsToTheServingNode) {
  const std::string pidfile = testing::TempDir() + "orrery_serving_" + std::to_string(::getpid());
  {
    Processes nodes(1, {"--pidfile", pidfile});
    ASSERT_TRUE(nodes.WaitUntilServing());
    EXPECT_EQ(PidIn(pidfile), nodes.pid(0));
    // An accidental second start fails and changes nothing.
    EXPECT_EQ(RunServer({"--port", std::to_string(nodes.port(0)), "--dir", nodes.dir(0), "--logfile",
                         nodes.dir(0) + "/rival.log", "--pidfile", pidfile}),
              1);
    EXPECT_EQ(PidIn(pidfile), nodes.pid(0));
    nodes.Kill(0, SIGTERM);
    EXPECT_EQ(nodes.Reap(0), 0);
  }
  EXPECT_NE(::access(pidfile.c_str(), F_OK), 0);
}

TEST(ProcessTest, DaemonThatCannotOpenItsLogFailsInTheForeground) {
  EXPECT_EQ(RunServer({"--daemonize", "yes", "--dir", testing::TempDir(), "--logfile", "."}), 1);
}

class DaemonTest : public testing::Test {
 protected:
  ~DaemonTest() override {
    if (const pid_t left = pid()) ::kill(left, SIGKILL);
    std::error_code ignored;
    std::filesystem::remove_all(dir_, ignored);
  }

  int Start(const std::vector<int>& closed_streams = {}) const {
    return RunServer({"--daemonize", "yes", "--dir", dir_, "--port", "0", "--pidfile", "pid", "--logfile",
                      "log", "--threads", "2"},
                     closed_streams);
  }
  pid_t pid() const { return PidIn(dir_ + "/pid"); }
  bool HasLogged(const std::string& text) const {
    std::ostringstream log;
    log << std::ifstream(dir_ + "/log").rdbuf();
    return log.str().contains(text);
  }

  const std::string dir_ = testing::TempDir() + "orrery_daemon_" + std::to_string(::getpid());
};

TEST_F(DaemonTest, ExitStatusTellsWhetherTheNodeServes) {
  ASSERT_EQ(Start(), 0);
  EXPECT_NE(pid(), 0);
  EXPECT_EQ(Start(), 1);
  EXPECT_TRUE(HasLogged("Cannot start"));
}

TEST_F(DaemonTest, LogsAndEndsWellWithClosedStandardStreams) {
  ASSERT_EQ(Start({STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}), 0);
  ASSERT_TRUE(Eventually([&] { return pid() != 0; }));
  ::kill(pid(), SIGTERM);
  EXPECT_TRUE(Eventually([&] { return HasLogged("bye bye") && pid() == 0; }));
}

TEST(ProcessTest, CallerOfShutdownSeesTheEndOnlyAfterTheNodeHasLetGoOfItsFiles) {
  Processes nodes(1, {"--pidfile", "pid", "--shutdown-timeout", "1"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  ASSERT_EQ(nodes.Run(0, {"SETRANGE", "large", "30000000", "x"}), "30000001");
  Client never_reads(nodes.port(0));  // delays the shutdown
  ASSERT_TRUE(never_reads.Send({"GET", "large"}));
  ASSERT_TRUE(
      Eventually([&] { return nodes.Run(0, {"CLIENT", "LIST"}).find("cmd=get") != std::string::npos; }));
  ASSERT_EQ(PidIn(nodes.dir(0) + "/pid"), nodes.pid(0));
  Client(nodes.port(0)).Run({"SHUTDOWN"});
  EXPECT_EQ(PidIn(nodes.dir(0) + "/pid"), 0);
  EXPECT_EQ(nodes.Reap(0), 0);
}

TEST(ProcessTest, CrashIsLogged) {
  Processes nodes(1, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  nodes.Kill(0, SIGABRT);
  EXPECT_NE(nodes.Reap(0), 0);
  EXPECT_NE(nodes.Log(0).find(" crashed by SIGABRT. The stack:\n"), std::string::npos);
}

TEST(ProcessTest, HarmlessSignalsDoNotEndANode) {
  Processes nodes(1, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  for (const int number : {SIGHUP, SIGUSR2, SIGXFSZ}) nodes.Kill(0, number);
  // If one were not ignored, the process would end before it could answer another request.
  EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), "OK");
  EXPECT_EQ(nodes.Run(0, {"GET", "k"}), "v");
  nodes.Kill(0, SIGTERM);
  EXPECT_EQ(nodes.Reap(0), 0);
}

}  // namespace
}  // namespace orrery::cluster
