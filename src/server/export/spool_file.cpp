#include "server/export/spool_file.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cstdlib>

#include "orrery/base/system_error.h"

namespace orrery::server {

SpoolFile::~SpoolFile() {
  if (fd_ >= 0) close(fd_);
}

Status SpoolFile::Append(std::string_view bytes) {
  if (fd_ < 0) {
    char name[] = "export-XXXXXX";
    fd_ = mkstemp(name);
    if (fd_ < 0) return SystemError("cannot create a temporary file");
    unlink(name);
  }
  written_bytes_ += bytes.size();
  struct statvfs disk = {};
  if (fstatvfs(fd_, &disk) == 0 && written_bytes_ > uint64_t{disk.f_bavail} * disk.f_frsize)
    return Status::Full("the disk has too little room for a temporary file");
  while (!bytes.empty()) {
    const ssize_t written = write(fd_, bytes.data(), bytes.size());
    if (written < 0) return SystemError("cannot write a temporary file");
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return Status::Ok();
}

Result<std::string> SpoolFile::Read() {
  std::string piece(size_t{256} << 10, '\0');
  const ssize_t got = pread(fd_, piece.data(), piece.size(), static_cast<off_t>(read_bytes_));
  if (got <= 0) return SystemError("cannot read a temporary file");
  piece.resize(static_cast<size_t>(got));
  read_bytes_ += piece.size();
  return piece;
}

}  // namespace orrery::server
