#include "server/process/daemon.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "orrery/base/system_error.h"

namespace orrery::server {
namespace {

/// A start with a repair can outlast the patience of any init script.
constexpr int kParentWaitsMs = 10'000;

[[noreturn]] void ExitAfterStart(int from_child) {
  pollfd child{from_child, POLLIN, 0};
  char ready = 0;
  const bool has_ended = poll(&child, 1, kParentWaitsMs) == 1 && read(from_child, &ready, 1) == 0;
  if (has_ended) std::fputs("Orrery could not start. Its log says why; a daemon needs a logfile.\n", stderr);
  std::_Exit(has_ended ? 1 : 0);
}

}  // namespace

void OpenClosedStandardStreams() {
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (fcntl(fd, F_GETFD) < 0) open("/dev/null", O_RDWR);  // takes the lowest free number
  }
}

Status Daemon::Start() {
  int ends[2];
  const pid_t child = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 ? fork() : -1;
  if (child < 0) return SystemError("cannot go into the background");
  close(ends[child > 0 ? 1 : 0]);
  if (child > 0) ExitAfterStart(ends[0]);
  to_parent_ = ends[1];
  setsid();
  const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  if (null < 0) return SystemError("cannot open /dev/null");
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) dup2(null, fd);
  close(null);
  return Status::Ok();
}

void Daemon::OnReady() {
  if (to_parent_ < 0) return;
  send(to_parent_, "+", 1, MSG_NOSIGNAL);
  close(std::exchange(to_parent_, -1));
}

}  // namespace orrery::server
