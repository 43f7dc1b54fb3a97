#pragma once

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <string_view>

#include "orrery/base/status.h"

namespace orrery::server {

/// An export on its way into a folder. It gets its name only when it is complete, on the disk, and verified.
/// Until then it is a hidden file, which the destructor deletes. All calls but the constructor wait for the
/// disk, so no loop may make them. After an error, only destroy the object.
class RdbFile {
 public:
  struct Place {
    std::filesystem::path folder;
    std::string name, hidden_name;
    mode_t mode = 0;
    /// What must stay free if the folder is on the same disk as the working directory.
    uint64_t reserve_bytes = 0;
  };

  explicit RdbFile(Place place) : place_(std::move(place)) {}
  virtual ~RdbFile();
  RdbFile(const RdbFile&) = delete;
  RdbFile& operator=(const RdbFile&) = delete;

  Status Append(std::string_view bytes);
  /// Reads the file back as an import would, and expects this many keys. Gives up if `stop` becomes true.
  Status Complete(uint64_t keys, const std::atomic<bool>& stop);

  std::filesystem::path path() const { return place_.folder / place_.name; }
  uint64_t bytes() const { return bytes_; }

 protected:
  const std::filesystem::path& folder() const { return place_.folder; }
  std::filesystem::path hidden_path() const { return place_.folder / place_.hidden_name; }
  /// Whether a living process, such as another node, has this hidden file. False on a file system without
  /// locks.
  static bool IsBeingWritten(const std::filesystem::path& hidden);

  /// Must remove the hidden files that a crash has left.
  virtual void BeforeCreation() = 0;
  virtual Status BeforeNaming() { return Status::Ok(); }
  virtual void AfterNaming() {}

 private:
  Status Create();
  Status Verify(uint64_t keys, const std::atomic<bool>& stop) const;

  Place place_;
  int fd_ = -1;
  uint64_t bytes_ = 0;
};

}  // namespace orrery::server
