#include "orrery/storage/disk_space.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>

namespace orrery::storage {

std::optional<DiskSpace> MeasureDisk(const std::string& path) {
  struct statvfs disk = {};
  if (::statvfs(path.c_str(), &disk) != 0 || disk.f_blocks == 0) return std::nullopt;
  return DiskSpace{uint64_t{disk.f_blocks} * disk.f_frsize, uint64_t{disk.f_bavail} * disk.f_frsize};
}

// The log and a flush take up to three write buffers, and a usual compaction takes four.
uint64_t WorkingRoom(uint64_t disk_bytes, uint64_t write_buffer_bytes) {
  return std::min(disk_bytes / 4, std::max(uint64_t{1} << 30, 8 * write_buffer_bytes));
}

uint64_t SpareFile::BytesFor(uint64_t disk_bytes) {
  return std::min(disk_bytes / 16, uint64_t{16} << 20);
}

void SpareFile::Keep(uint64_t disk_bytes) const {
  const int fd = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (fd < 0) return;
  const auto bytes = static_cast<off_t>(BytesFor(disk_bytes));
  const bool holds_space = ::posix_fallocate(fd, 0, bytes) == 0 && ::ftruncate(fd, bytes) == 0;
  ::close(fd);
  if (!holds_space) Release();
}

void SpareFile::Release() const {
  ::unlink(path_.c_str());
}

}  // namespace orrery::storage
