#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace orrery::storage {

/// The space of a file system, in bytes.
struct DiskSpace {
  uint64_t total = 0;
  uint64_t free = 0;  ///< for users without privileges
};

/// The space of the file system that holds the path, or nothing if it does not tell.
std::optional<DiskSpace> MeasureDisk(const std::string& path);

/// How much of the disk must stay free, so that a database can go on with its flushes, compactions and
/// deletions. It is never more than a quarter: on a small disk, the database works in smaller steps.
uint64_t WorkingRoom(uint64_t disk_bytes, uint64_t write_buffer_bytes);

/// A file in the database's folder that only holds space. If the disk is full to the last byte, removing it
/// makes the room that the database needs to open and to take deletions.
class SpareFile {
 public:
  explicit SpareFile(const std::string& database_path) : path_(database_path + "/orrery-spare") {}

  /// The size of the file on a disk of this size.
  static uint64_t BytesFor(uint64_t disk_bytes);
  /// Creates the file, or corrects its size. After a failure, there is no file.
  void Keep(uint64_t disk_bytes) const;
  void Release() const;

 private:
  std::string path_;
};

}  // namespace orrery::storage
