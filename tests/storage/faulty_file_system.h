#pragma once

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace orrery::storage {

/// A disk that fails on demand. It records how many bytes of each file were synced. Usable on any thread.
class FaultyDisk {
 public:
  /// Makes every change of a file fail with this error, until it is called with Ok.
  void FailWith(rocksdb::IOStatus error);
  /// Makes all reads of this file fail, even if it is open already: its sectors are bad.
  void FailReadsOf(const std::string& path);
  /// Truncates every file that was written through this disk to its synced size. REQUIRES: no file is open.
  void ForgetUnsynced();
  /// Gets the size of each write-back, and may block like a disk whose queue is full. Set it before any use.
  std::function<void(uint64_t bytes)> on_write_back = [](uint64_t /*bytes*/) {};
  /// It reports no free space, but takes all writes. Set it before any use.
  bool claims_to_be_full = false;

  rocksdb::IOStatus error() const;
  bool IsReadable(const std::string& path) const;
  void Created(const std::string& path);
  void Renamed(const std::string& from, const std::string& to);
  void Appended(const std::string& path, uint64_t bytes);
  void Synced(const std::string& path);

 private:
  struct File {
    uint64_t size = 0;
    uint64_t synced = 0;
  };
  mutable std::mutex mutex_;
  rocksdb::IOStatus error_;
  std::set<std::string> unreadable_;
  std::map<std::string, File> files_;
};

/// An environment in which RocksDB uses the real file system through the faulty disk. The disk
/// must outlive it.
std::unique_ptr<rocksdb::Env> MakeFaultyEnv(FaultyDisk* disk);

}  // namespace orrery::storage
