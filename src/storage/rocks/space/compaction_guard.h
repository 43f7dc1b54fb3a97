#pragma once

#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace orrery::storage {

/// Keeps compactions from filling the disk. A compaction needs room for its output before it frees its input,
/// and the size of the output is not known beforehand. So the guard lets every compaction begin, and stops it
/// when it reaches the space that the log and flushes need. RocksDB then removes the output. Unlike other
/// errors of the disk, this does not make the database fail.
///
/// The database must have the guard as a listener, and must use the file system from Wrap(). Usable on any
/// thread.
class CompactionGuard final : public rocksdb::EventListener,
                              public std::enable_shared_from_this<CompactionGuard> {
 public:
  /// The text of the error that stops a compaction.
  static constexpr std::string_view kNoRoom = "no room for this compaction";

  /// Compactions leave floor_bytes free. On a disk that has little more or even less, they leave half of what
  /// they find, so that they can still remove deleted data.
  explicit CompactionGuard(uint64_t floor_bytes) : floor_bytes_(floor_bytes) {}

  std::shared_ptr<rocksdb::FileSystem> Wrap(const std::shared_ptr<rocksdb::FileSystem>& files);
  /// The names of the column families whose compactions were stopped since the last call.
  std::set<std::string> TakeStopped();

  void OnTableFileCreationStarted(const rocksdb::TableFileCreationBriefInfo& info) override;
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override;

 private:
  class File;
  class FileSystem;

  const uint64_t floor_bytes_;
  std::mutex mutex_;  // guards stopped_
  std::set<std::string> stopped_;
};

}  // namespace orrery::storage
