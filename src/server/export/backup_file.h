#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "orrery/base/status.h"

namespace orrery::server {

/// One backup on its way into the folder. It gets its name only when it is complete, on the disk, and
/// verified. Until then it is a hidden file, which the destructor deletes. All calls wait for the disk, so no
/// loop may make them. After an error, only destroy the object.
class BackupFile {
 public:
  /// reserve_bytes: what must stay free if the folder is on the same disk as the working directory.
  BackupFile(const std::string& folder, uint64_t series, uint64_t unix_ms, uint64_t reserve_bytes);
  ~BackupFile();
  BackupFile(const BackupFile&) = delete;
  BackupFile& operator=(const BackupFile&) = delete;

  Status Append(std::string_view bytes);
  /// Reads the file back as an import would, and expects this many keys. Gives up if `stop` becomes true.
  Status Complete(uint64_t keys, const std::atomic<bool>& stop);
  /// Deletes the oldest backups of the series, until `keep` are left. Never deletes this one.
  Status DeleteOlder(uint32_t keep) const;

  std::string path() const { return path_; }
  uint64_t bytes() const { return bytes_; }

 private:
  Status Create();
  Status Verify(uint64_t keys, const std::atomic<bool>& stop) const;

  const std::filesystem::path folder_;
  const std::string suffix_;  ///< of all backups of the series
  const std::filesystem::path path_, hidden_path_;
  uint64_t reserve_bytes_;
  int fd_ = -1;
  uint64_t bytes_ = 0;
};

}  // namespace orrery::server
