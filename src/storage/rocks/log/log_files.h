#pragma once

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

namespace orrery::storage {

/// The files of the write-ahead log. It syncs them without going through RocksDB, while RocksDB
/// appends to them.
///
/// DB::SyncWAL would be simpler, but must not be called after a write to the log has failed: RocksDB 7.8 then
/// aborts in builds with assertions, such as Debian's. Callers cannot avoid this, because a write by another
/// thread may fail at any moment. So RocksDB gets a file system that keeps track of the open logs, and Sync()
/// works on the files themselves. A log that RocksDB closes is obsolete or was synced by RocksDB. Syncing a
/// log twice does no harm.
///
/// Usable on any thread. Must outlive the database that uses env().
class LogFiles {
 public:
  /// directory: the folder of the logs, spelled as RocksDB does. Log files in other folders are ignored.
  LogFiles(std::shared_ptr<rocksdb::FileSystem> files, std::string directory);
  ~LogFiles();

  rocksdb::Env* env() const { return env_.get(); }

  /// Makes everything durable that was appended to any log before the call, including the names of new logs.
  rocksdb::IOStatus Sync();
  /// Whether the logs grow faster than Sync makes them durable, or a backlog of flushes lasts (SyncPace).
  bool IsDiskBehind(bool has_flush_backlog);
  /// Whether RocksDB has created a log through env().
  bool has_logs() const;
  /// How often a log was synced, by Sync or by RocksDB.
  uint64_t sync_count() const;
  /// How much was appended to all logs.
  uint64_t appended_bytes() const;

 private:
  class File;
  class FileSystem;
  struct OpenLog;
  struct State;

  const std::shared_ptr<State> state_;
  const std::unique_ptr<rocksdb::Env> env_;
};

}  // namespace orrery::storage
