#include "server/process/signals.h"

#include <execinfo.h>
#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <climits>
#include <csignal>
#include <cstring>
#include <string_view>
#include <tuple>

#include "server/config/version.h"

namespace orrery::server {
namespace {

constexpr int kFramesMax = 64;
constexpr unsigned kReportSecondsMax = 5;

char crash_file[PATH_MAX];

// Memory may be damaged, and the log's lock may be held. So this takes neither.
void ReportCrash(int number) {
  alarm(kReportSecondsMax);  // the loader's lock may be held, too
  const int file = open(crash_file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
  const int fd = file >= 0 ? file : STDOUT_FILENO;
  const auto write_text = [fd](std::string_view text) { std::ignore = write(fd, text.data(), text.size()); };
  write_text("Orrery ");
  write_text(kReleaseVersion);
  write_text(" crashed by SIG");
  write_text(sigabbrev_np(number));
  write_text(". The stack:\n");
  std::array<void*, kFramesMax> frames{};
  backtrace_symbols_fd(frames.data(), backtrace(frames.data(), kFramesMax), fd);
  std::raise(number);
}

}  // namespace

void IgnoreHarmlessSignals() {
  for (const int number : {SIGHUP, SIGUSR2, SIGXFSZ}) std::signal(number, SIG_IGN);
}

void ReportCrashesTo(const std::string& logfile) {
  logfile.copy(crash_file, sizeof(crash_file) - 1);
  void* frame = nullptr;
  backtrace(&frame, 1);  // the first call loads a library
  struct sigaction report{};
  report.sa_handler = ReportCrash;
  report.sa_flags = SA_RESETHAND;
  for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) {
    struct sigaction old{};
    if (sigaction(number, nullptr, &old) == 0 && old.sa_handler == SIG_DFL)
      sigaction(number, &report, nullptr);
  }
}

}  // namespace orrery::server
