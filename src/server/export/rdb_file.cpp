#include "server/export/rdb_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>

#include "orrery/base/folder_sync.h"
#include "orrery/base/system_error.h"
#include "orrery/rdb/reader.h"

namespace orrery::server {

RdbFile::~RdbFile() {
  if (fd_ < 0) return;
  close(fd_);
  unlink(hidden_path().c_str());
}

bool RdbFile::IsBeingWritten(const std::filesystem::path& hidden) {
  const int fd = open(hidden.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool is_locked = flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  close(fd);
  return is_locked;
}

Status RdbFile::Create() {
  BeforeCreation();
  fd_ = open(hidden_path().c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, place_.mode);
  if (fd_ < 0) return SystemError("cannot create a file in " + folder().string());
  flock(fd_, LOCK_EX | LOCK_NB);  // see IsBeingWritten
  struct stat ours = {}, store = {};
  if (fstat(fd_, &ours) == 0 && stat(".", &store) == 0 && ours.st_dev != store.st_dev)
    place_.reserve_bytes = 0;
  return Status::Ok();
}

Status RdbFile::Append(std::string_view bytes) {
  if (Status s = fd_ < 0 ? Create() : Status::Ok(); !s.ok()) return s;
  struct statvfs disk = {};
  if (place_.reserve_bytes > 0 && fstatvfs(fd_, &disk) == 0 &&
      uint64_t{disk.f_bavail} * disk.f_frsize < place_.reserve_bytes + bytes.size())
    return Status::Full(folder().string() + " shares the node's disk, which has too little room");
  bytes_ += bytes.size();
  while (!bytes.empty()) {
    const ssize_t written = write(fd_, bytes.data(), bytes.size());
    if (written < 0) return SystemError("cannot write to " + folder().string());
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return Status::Ok();
}

Status RdbFile::Complete(uint64_t keys, const std::atomic<bool>& stop) {
  if (fsync(fd_) != 0) return SystemError("cannot sync a file in " + folder().string());
  posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED);  // so that we verify the disk, not its cache
  if (const Status s = Verify(keys, stop); !s.ok())
    return Status::Corruption("the file did not pass its check: " + s.message());
  if (Status s = BeforeNaming(); !s.ok()) return s;
  if (rename(hidden_path().c_str(), path().c_str()) != 0)
    return SystemError("cannot name " + path().string());
  if (Status s = SyncFolder(folder()); !s.ok()) return s;
  AfterNaming();
  return Status::Ok();
}

Status RdbFile::Verify(uint64_t keys, const std::atomic<bool>& stop) const {
  rdb::Reader reader;
  std::string piece(size_t{256} << 10, '\0');
  uint64_t found = 0;
  for (off_t offset = 0; !reader.done();) {
    if (stop) return Status::Unavailable("the node stops");
    const ssize_t got = pread(fd_, piece.data(), piece.size(), offset);
    if (got < 0) return SystemError("cannot read it");
    if (got == 0) return Status::Corruption("it ends too early");
    offset += got;
    reader.Feed({piece.data(), static_cast<size_t>(got)});
    while (const std::optional<rdb::Item> item = reader.Next()) found += item->starts_key ? 1 : 0;
    if (!reader.status().ok()) return reader.status();
  }
  if (found == keys) return Status::Ok();
  return Status::Corruption(fmt::format("it has {} keys instead of {}", found, keys));
}

}  // namespace orrery::server
