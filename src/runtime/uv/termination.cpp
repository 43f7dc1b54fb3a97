#include "orrery/runtime/uv/termination.h"

#include <sys/eventfd.h>

#include <atomic>
#include <cerrno>
#include <csignal>

#include "orrery/base/check.h"

namespace orrery::runtime {
namespace {

std::atomic<int> termination_fd = -1;
std::atomic<bool> told_to_terminate = false;

void NoteTermination(int /*signal*/) {
  const int interrupted_errno = errno;
  told_to_terminate = true;
  eventfd_write(termination_fd, 1);
  errno = interrupted_errno;
}

int InstallTerminationHandler() {
  termination_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  ORRERY_CHECK(termination_fd >= 0);
  for (int signal : {SIGTERM, SIGINT}) std::signal(signal, NoteTermination);
  return termination_fd;
}

}  // namespace

int CatchTermination() {
  static const int fd = InstallTerminationHandler();
  return fd;
}

bool WasToldToTerminate() {
  return told_to_terminate;
}

}  // namespace orrery::runtime
