#include "orrery/storage/rocks_wipe.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "orrery/base/folder_sync.h"
#include "orrery/base/system_error.h"
#include "orrery/storage/rocks_database.h"

namespace orrery::storage {

// The mark is an empty file, which can be created even on a full disk.
Status MarkForWipe(const std::string& mark) {
  const int fd = ::open(mark.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return SystemError("create " + mark);
  ::close(fd);
  const Status synced = SyncFolderOf(mark);
  if (synced.ok()) return synced;
  ::unlink(mark.c_str());
  static_cast<void>(SyncFolderOf(mark));
  return synced;
}

Result<bool> FinishWipe(const std::string& mark, const std::string& database) {
  if (::access(mark.c_str(), F_OK) != 0) {
    if (errno == ENOENT || errno == ENOTDIR) return false;
    return SystemError("look for " + mark);
  }
  if (Status s = RocksDatabase::Clear(database); !s.ok()) return s;
  if (::unlink(mark.c_str()) != 0) return SystemError("remove " + mark);
  // If the mark came back after a power failure, the new database would be deleted.
  if (Status s = SyncFolderOf(mark); !s.ok()) return s;
  return true;
}

}  // namespace orrery::storage
