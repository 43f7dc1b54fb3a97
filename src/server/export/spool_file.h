#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/status.h"

namespace orrery::server {

/// A nameless file in the working directory that is written once and then read once.
class SpoolFile {
 public:
  SpoolFile() = default;
  SpoolFile(const SpoolFile&) = delete;
  SpoolFile& operator=(const SpoolFile&) = delete;
  ~SpoolFile();

  /// Fails before the file takes more than half of the free space, because the store needs the same disk.
  Status Append(std::string_view bytes);
  /// Returns the next piece. REQUIRES: unread_bytes() > 0.
  Result<std::string> Read();
  uint64_t unread_bytes() const { return written_bytes_ - read_bytes_; }

 private:
  int fd_ = -1;
  uint64_t written_bytes_ = 0;
  uint64_t read_bytes_ = 0;
};

}  // namespace orrery::server
