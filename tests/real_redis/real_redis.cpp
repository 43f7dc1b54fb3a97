#include "real_redis/real_redis.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "orrery/base/check.h"
#include "orrery/resp/reply_scanner.h"
#include "orrery/resp/reply_writer.h"

namespace orrery {

bool RealRedis::IsInstalled() {
  return std::system("command -v redis-server >/dev/null") == 0;
}

RealRedis::RealRedis(const std::vector<std::string>& args, const std::string& input) {
  ORRERY_CHECK(mkdtemp(folder_.data()) != nullptr);
  std::ofstream(folder_ + "/input") << input;
  std::ofstream(folder_ + "/redis.conf") << "port 0\nunixsocket " << folder_ << "/socket\n";
  server_ = fork();
  ORRERY_CHECK(server_ >= 0);
  if (server_ == 0) BecomeServer(args);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!Connect() && !HasExited()) {
    ORRERY_CHECK(std::chrono::steady_clock::now() < deadline);
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
}

RealRedis::~RealRedis() {
  if (serves()) close(socket_);
  if (!HasExited()) {
    kill(server_, SIGKILL);
    waitpid(server_, nullptr, 0);
  }
  std::filesystem::remove_all(folder_);
}

void RealRedis::BecomeServer(std::vector<std::string> args) const {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setenv("LC_ALL", "C", 1);  // Redis compares Lua's strings by its locale
  if (chdir(folder_.c_str()) != 0) _exit(126);
  const int output = open("output", O_WRONLY | O_CREAT, 0600);
  if (dup2(open("input", O_RDONLY), 0) < 0 || dup2(output, 1) < 0 || dup2(output, 2) < 0) _exit(126);
  args.insert(args.begin(), {"redis-server", "redis.conf"});
  std::vector<char*> pointers;
  for (std::string& arg : args) pointers.push_back(arg.data());
  pointers.push_back(nullptr);
  execvp(pointers[0], pointers.data());
  _exit(127);
}

bool RealRedis::Connect() {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  (folder_ + "/socket").copy(address.sun_path, sizeof(address.sun_path) - 1);
  socket_ = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0) return true;
  close(socket_);
  socket_ = -1;
  return false;
}

bool RealRedis::HasExited() {
  if (server_ != 0 && waitpid(server_, nullptr, WNOHANG) == server_) server_ = 0;
  return server_ == 0;
}

std::string RealRedis::Output() const {
  std::ostringstream text;
  text << std::ifstream(folder_ + "/output").rdbuf();
  return text.str();
}

std::string RealRedis::Call(const std::vector<std::string_view>& command) const {
  ORRERY_CHECK(serves());
  std::string bytes;
  resp::ReplyWriter writer(&bytes);
  writer.Array(command.size());
  for (const std::string_view argument : command) writer.BulkString(argument);
  ORRERY_CHECK(write(socket_, bytes.data(), bytes.size()) == std::ssize(bytes));
  bytes.clear();
  resp::ReplyScanner scanner;
  do {
    char chunk[16384];
    const ssize_t size = read(socket_, chunk, sizeof(chunk));
    ORRERY_CHECK(size > 0);
    bytes.append(chunk, size);
  } while (scanner.Scan(bytes) == resp::ReplyScanner::Outcome::kIncomplete);
  return bytes;
}

}  // namespace orrery
