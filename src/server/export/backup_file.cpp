#include "server/export/backup_file.h"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "orrery/base/folder_sync.h"
#include "orrery/base/system_error.h"
#include "orrery/rdb/reader.h"

namespace orrery::server {
namespace {

constexpr std::string_view kBackupPrefix = "orrery-";
constexpr std::string_view kHiddenBackupPrefix = ".partial-orrery-";

/// These sort by time.
std::string BackupStamp(uint64_t unix_ms) {
  return fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(unix_ms / 1000)));
}

/// Sorted by name.
std::vector<std::filesystem::path> FilesNamed(const std::filesystem::path& folder, std::string_view prefix,
                                              std::string_view suffix) {
  std::vector<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(prefix) && name.ends_with(suffix)) paths.push_back(it->path());
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

BackupFile::BackupFile(const std::string& folder, uint64_t series, uint64_t unix_ms, uint64_t reserve_bytes)
    : folder_(folder),
      suffix_(fmt::format("-{:08x}.rdb", series >> 32)),
      path_(folder_ / fmt::format("{}{}{}", kBackupPrefix, BackupStamp(unix_ms), suffix_)),
      hidden_path_(folder_ / fmt::format("{}{}{}", kHiddenBackupPrefix, unix_ms, suffix_)),
      reserve_bytes_(reserve_bytes) {}

BackupFile::~BackupFile() {
  if (fd_ < 0) return;
  close(fd_);
  unlink(hidden_path_.c_str());
}

Status BackupFile::Create() {
  mkdir(folder_.c_str(), S_IRWXU | S_IRGRP | S_IXGRP);  // if it is still missing, open says so
  for (const auto& leftover : FilesNamed(folder_, kHiddenBackupPrefix, suffix_)) unlink(leftover.c_str());
  fd_ = open(hidden_path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR | S_IRGRP);
  if (fd_ < 0) return SystemError("cannot create a file in " + folder_.string());
  struct stat ours = {}, store = {};
  if (fstat(fd_, &ours) == 0 && stat(".", &store) == 0 && ours.st_dev != store.st_dev) reserve_bytes_ = 0;
  return Status::Ok();
}

Status BackupFile::Append(std::string_view bytes) {
  if (Status s = fd_ < 0 ? Create() : Status::Ok(); !s.ok()) return s;
  struct statvfs disk = {};
  if (reserve_bytes_ > 0 && fstatvfs(fd_, &disk) == 0 &&
      uint64_t{disk.f_bavail} * disk.f_frsize < reserve_bytes_ + bytes.size())
    return Status::Full(folder_.string() + " shares the node's disk, which has too little room");
  bytes_ += bytes.size();
  while (!bytes.empty()) {
    const ssize_t written = write(fd_, bytes.data(), bytes.size());
    if (written < 0) return SystemError("cannot write to " + folder_.string());
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return Status::Ok();
}

Status BackupFile::Complete(uint64_t keys, const std::atomic<bool>& stop) {
  if (fsync(fd_) != 0) return SystemError("cannot sync a file in " + folder_.string());
  posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED);  // so that we verify the disk, not its cache
  if (const Status s = Verify(keys, stop); !s.ok())
    return Status::Corruption("the file did not pass its check: " + s.message());
  if (rename(hidden_path_.c_str(), path_.c_str()) != 0) return SystemError("cannot name " + path());
  return SyncFolder(folder_);
}

Status BackupFile::Verify(uint64_t keys, const std::atomic<bool>& stop) const {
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

Status BackupFile::DeleteOlder(uint32_t keep) const {
  std::vector<std::filesystem::path> others = FilesNamed(folder_, kBackupPrefix, suffix_);
  std::erase(others, path_);
  for (size_t i = 0; i + keep <= others.size(); ++i) {
    if (unlink(others[i].c_str()) != 0) return SystemError("cannot delete " + others[i].string());
  }
  return Status::Ok();
}

}  // namespace orrery::server
