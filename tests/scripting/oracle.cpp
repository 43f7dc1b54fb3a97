#include "scripting/oracle.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>

#include "orrery/base/check.h"
#include "orrery/resp/reply_scanner.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::scripting {

Oracle::Oracle() {
  ORRERY_CHECK(mkdtemp(folder_.data()) != nullptr);
  const std::string path = folder_ + "/socket";
  StartServer(path);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  socket_ = socket(AF_UNIX, SOCK_STREAM, 0);
  ORRERY_CHECK(connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0);
  unlink(path.c_str());
}

Oracle::~Oracle() {
  close(socket_);
  kill(server_, SIGKILL);
  waitpid(server_, nullptr, 0);
  std::fclose(log_);
  rmdir(folder_.c_str());
}

void Oracle::StartServer(const std::string& path) {
  int output[2];
  ORRERY_CHECK(pipe(output) == 0);
  server_ = fork();
  ORRERY_CHECK(server_ >= 0);
  if (server_ == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(output[1], STDOUT_FILENO);
    setenv("LC_ALL", "C", 1);  // Redis compares Lua's strings by its locale
    execlp("redis-server", "redis-server", "--port", "0", "--unixsocket", path.c_str(), "--dir",
           folder_.c_str(), "--save", "", nullptr);
    _exit(1);
  }
  close(output[1]);
  log_ = fdopen(output[0], "r");
  char line[1024] = "";
  while (strcasestr(line, "ready to accept") == nullptr)
    ORRERY_CHECK(std::fgets(line, sizeof(line), log_) != nullptr);
}

std::string Oracle::Call(const std::vector<std::string_view>& command) const {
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

}  // namespace orrery::scripting
