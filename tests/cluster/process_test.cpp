#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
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
int RunServer(std::vector<std::string> args) {
  const char* server = std::getenv("ORRERY_SERVER");
  args.insert(args.begin(), server != nullptr ? server : ORRERY_SERVER);
  std::vector<char*> pointers;
  for (std::string& arg : args) pointers.push_back(arg.data());
  pointers.push_back(nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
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

TEST(ProcessTest, HangUpSignalDoesNotEndANode) {
  Processes nodes(1, {});
  ASSERT_TRUE(nodes.WaitUntilServing());
  nodes.Kill(0, SIGHUP);
  // If SIGHUP were not ignored, the process would end before it could answer another request.
  EXPECT_EQ(nodes.Run(0, {"SET", "k", "v"}), "OK");
  EXPECT_EQ(nodes.Run(0, {"GET", "k"}), "v");
  nodes.Kill(0, SIGTERM);
  EXPECT_EQ(nodes.Reap(0), 0);
}

}  // namespace
}  // namespace orrery::cluster
