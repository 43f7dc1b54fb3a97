#include "server/process/process.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string_view>

#include "orrery/base/system_error.h"
#include "server/process/container_limits.h"

namespace orrery::server {
namespace {

/// The largest value of `threads`.
constexpr uint32_t kLoopsMax = 128;

/// The protocol of sd_notify(3): a datagram to the socket that systemd names.
void TellSystemd(std::string_view message) {
  const char* path = std::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  if (path == nullptr || std::strlen(path) >= sizeof(address.sun_path)) return;
  address.sun_family = AF_UNIX;
  const size_t length = std::strlen(path);
  std::memcpy(address.sun_path, path, length);
  if (address.sun_path[0] == '@') address.sun_path[0] = '\0';  // an abstract socket
  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + length);
  sendto(fd, message.data(), message.size(), MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&address), size);
  close(fd);
}

bool IsUnderSystemd(Supervised supervised) {
  return supervised == Supervised::kSystemd ||
         (supervised == Supervised::kAuto && std::getenv("NOTIFY_SOCKET") != nullptr);
}

bool IsUnderUpstart(Supervised supervised) {
  return supervised == Supervised::kUpstart ||
         (supervised == Supervised::kAuto && std::getenv("UPSTART_JOB") != nullptr);
}

}  // namespace

Status EnterDirectory(std::string* dir, std::initializer_list<std::string*> files) {
  std::error_code error;
  const std::filesystem::path start = std::filesystem::current_path(error);
  const std::filesystem::path path = dir->empty() ? "." : *dir;
  std::filesystem::create_directories(path, error);
  if (!error) std::filesystem::current_path(path, error);
  if (error) return Status::IoError("Can't chdir to '" + path.string() + "': " + error.message());
  *dir = std::filesystem::current_path(error);
  for (std::string* file : files) {
    const std::filesystem::path folder = std::filesystem::path(*file).parent_path();
    if (folder.empty() || folder.is_absolute() || std::filesystem::exists(folder, error)) continue;
    if (std::filesystem::exists(start / folder, error)) *file = start / *file;
  }
  return Status::Ok();
}

std::string_view ReasonToStay(Supervised supervised) {
  if (getpid() == 1) return "a container ends with its first process";
  if (std::getenv("NOTIFY_SOCKET") != nullptr)
    return "systemd waits for this process to say that it is ready";
  if (IsUnderUpstart(supervised)) return "upstart waits for this process";
  return {};
}

PidFile::PidFile(std::string path) : path_(std::move(path)) {
  if (path_.empty()) return;
  const int fd = open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (fd < 0) {
    status_ = SystemError("cannot write the pid file '" + path_ + "'");
    path_.clear();
    return;
  }
  const std::string text = std::to_string(getpid()) + "\n";
  if (write(fd, text.data(), text.size()) != static_cast<ssize_t>(text.size())) {
    status_ = SystemError("cannot write the pid file '" + path_ + "'");
  }
  close(fd);
}

PidFile::~PidFile() {
  // Another process may have overwritten the file.
  pid_t written = 0;
  if (!path_.empty() && std::ifstream(path_) >> written && written == getpid()) unlink(path_.c_str());
}

StartInProgress::StartInProgress(Supervised supervised) {
  if (!IsUnderSystemd(supervised)) return;
  thread_ = std::jthread([](const std::stop_token& stop) {
    std::mutex mutex;
    std::condition_variable_any changed;
    std::unique_lock lock(mutex);
    while (!stop.stop_requested()) {
      TellSystemd("STATUS=Starting\nEXTEND_TIMEOUT_USEC=60000000\n");
      changed.wait_for(lock, stop, std::chrono::seconds(10), [] { return false; });
    }
  });
}

void NotifyReady(Supervised supervised) {
  if (IsUnderSystemd(supervised)) TellSystemd("READY=1\nSTATUS=Ready to accept connections\n");
  if (IsUnderUpstart(supervised)) std::raise(SIGSTOP);
}

void NotifyStopping(Supervised supervised) {
  if (IsUnderSystemd(supervised)) TellSystemd("STOPPING=1\n");
}

uint32_t LoopCount(const Config& config) {
  if (config.threads != 0) return config.threads;
  return std::min(UsableCores(), kLoopsMax);
}

}  // namespace orrery::server
