#include "orrery/base/folder_sync.h"

#include <fcntl.h>
#include <unistd.h>

#include "orrery/base/system_error.h"

namespace orrery {

Status SyncFolder(const std::string& folder) {
  const int fd = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return SystemError("can't open '" + folder + "'");
  Status synced = ::fsync(fd) == 0 ? Status::Ok() : SystemError("can't sync '" + folder + "'");
  ::close(fd);
  return synced;
}

Status SyncFolderOf(const std::string& file) {
  const size_t slash = file.rfind('/');
  return SyncFolder(slash == std::string::npos ? "." : file.substr(0, slash + 1));
}

}  // namespace orrery
