#include "server/process/file_limit.h"
#include "orrery/base/system_error.h"

#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>

namespace orrery::server {
namespace {

/// For table files, write-ahead logs, links to peers, listeners and the log file: the usual number, and the
/// least that a node can work with.
constexpr uint64_t kOwnFiles = 2048;
constexpr uint64_t kOwnFilesMin = 96;
/// Extra files per loop, for the loop itself and its links.
constexpr uint64_t kFilesOfLoop = 6;
/// A reserve that clients never take, in case the node needs more than its share.
constexpr uint64_t kLastFiles = 24;

rlimit FileLimit() {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);  // cannot fail with these arguments
  return limit;
}

uint64_t LeastOwnFiles(uint32_t loops) {
  return kOwnFilesMin + kFilesOfLoop * loops;
}

/// The node's share of the limit: at most half of it, unless the node needs more.
uint64_t OwnFiles(uint64_t limit, uint32_t loops) {
  return std::max(std::min(kOwnFiles, limit / 2), LeastOwnFiles(loops));
}

}  // namespace

uint64_t ClientsThatFit(uint32_t loops) {
  const uint64_t limit = FileLimit().rlim_max;
  return limit - std::min(limit, OwnFiles(limit, loops));
}

int TableFilesThatFit(uint32_t loops) {
  return static_cast<int>(OwnFiles(FileLimit().rlim_max, loops) / 2);
}

bool IsAmongLastFiles(int fd) {
  return static_cast<uint64_t>(fd) + kLastFiles >= FileLimit().rlim_cur;
}

Status RaiseFileLimit(uint32_t maxclients, uint32_t loops) {
  rlimit limit = FileLimit();
  const uint64_t wanted = maxclients + OwnFiles(limit.rlim_max, loops);
  if (wanted > limit.rlim_max) return Status::Full("the system allows too few open files");
  if (limit.rlim_cur >= wanted) return Status::Ok();
  limit.rlim_cur = wanted;
  return setrlimit(RLIMIT_NOFILE, &limit) == 0 ? Status::Ok()
                                               : SystemError("cannot raise the limit of open files");
}

Status FitClientsToFileLimit(uint32_t loops, Config* config, Log* log) {
  const uint64_t fitting = ClientsThatFit(loops);
  const uint64_t limit = FileLimit().rlim_max;
  if (fitting == 0) {
    return Status::Full("Your current 'ulimit -n' of " + std::to_string(limit) +
                        " is not enough for the server to start. Please increase it to at least " +
                        std::to_string(LeastOwnFiles(loops) + 1));
  }
  if (config->maxclients > fitting) {
    log->Warning(
        "maxclients {} needs {} open files, and the system allows {}: maxclients has been reduced to {} to "
        "compensate "
        "for low ulimit. If you need higher maxclients increase 'ulimit -n'.",
        config->maxclients, config->maxclients + OwnFiles(limit, loops), limit, fitting);
    config->maxclients = static_cast<uint32_t>(fitting);
  }
  return RaiseFileLimit(config->maxclients, loops);
}

}  // namespace orrery::server
