#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/storage/compaction_requests.h"
#include "orrery/storage/lost_range.h"
#include "orrery/storage/row_store.h"

namespace rocksdb {
class Env;
}

namespace orrery::storage {

class RocksEngine;

struct RocksOptions {
  std::string path;  ///< created if missing, including its parents
  /// The cache for data blocks, indexes and filters, shared by all shards.
  size_t block_cache_bytes = size_t{256} << 20;
  /// The limit for all memtables together. The write-ahead log grows to at most a few times this size.
  /// On a small disk, the database uses less: at most 1/32 of the disk.
  size_t write_buffer_bytes = size_t{128} << 20;
  /// Threads for flushes and compactions.
  int background_jobs = 2;
  int max_open_files = 1024;
  /// How often the database looks for deleted data whose space it can give back.
  uint32_t reclaim_interval_ms = 3000;
  /// The search for more damaged files ends once this many bytes in a row were sound. See Copies.
  uint64_t rescue_sound_bytes = uint64_t{1} << 30;
  /// Receives RocksDB's warnings and errors, one message per call. Called on any thread. Empty:
  /// they are dropped.
  std::function<void(std::string_view)> log;
  /// Called on any thread when a table file turns out to be damaged or missing. The database still works,
  /// but would fail if a compaction read the file. To remove the file, call Suspect() and open the
  /// database again.
  std::function<void(const std::string& file, const std::string& why)> on_damage;
  /// Used for all file access; not owned. Null: the operating system. Tests use this to make disks fail.
  rocksdb::Env* env = nullptr;
};

/// Whether other nodes have the rows of a damaged file. If so, the database also looks for damage in the
/// file's neighbours, and keeps the removed files only if the disk has room.
enum class Copies : uint8_t { kUnknown, kElsewhere };

/// Settings of the scrubber, which reads all table files in the background and verifies their checksums.
struct ScrubOptions {
  uint64_t interval_s = 0;  ///< time between the end of one pass and the next pass; 0: off
  uint64_t bytes_per_s = uint64_t{16} << 20;
  bool operator==(const ScrubOptions&) const = default;
};

struct RowStoreOptions {
  /// Runs a task on the shard's loop. Called on the database's threads. Empty: SyncSoon() syncs before it
  /// returns, and ReadSoon() reads nothing.
  std::function<void(std::function<void()>)> post;
  /// Called after every few thousand rows that the shard's scans pass, so that a long command can send
  /// heartbeats. Must not use the store. May be empty.
  std::function<void()> on_scan_progress = nullptr;
};

/// The data of a node on disk: a RocksDB database with one column family for each Table, shared by the stores
/// of all shards. Its memory is limited by the options and does not grow with the data.
///
/// Durability: when Commit() returns, a kMemory commit is in the operating system's page cache, and a kDisk
/// commit is on the disk. After a power failure, the database has all synced commits, and perhaps some later
/// ones. It never has part of a commit, or a commit without all earlier ones.
///
/// Threads: all functions may be called on any thread, even concurrently. But each shard's store belongs to
/// its shard's thread. The database must outlive the stores.
class RocksDatabase {
 public:
  /// Opens the database. If damaged or missing table files prevent this, or if Suspect() was called, it first
  /// removes the damaged files. lost_ranges() then has the ranges of keys in which data is lost: a missing
  /// key in them does not mean that it never existed. Errors:
  ///   - kCorruption: more than table files is damaged; the message says what to do.
  ///   - kIoError: files cannot be read, written or locked, perhaps because another process has the
  ///     database open.
  ///   - kFull: the disk lacks even the few kilobytes that opening takes.
  ///   - kInvalid: the files are from a newer version.
  static Result<std::unique_ptr<RocksDatabase>> Open(const RocksOptions& options);
  /// Deletes everything in the database's folder, so that Open() creates a new database. The folder may be
  /// missing or incomplete. The deletion is durable when this returns. Fails with kIoError if a file cannot
  /// be deleted, or if the database is open in this process or another one.
  static Status Clear(const std::string& path);
  /// Syncs all commits, stops the background threads and closes the files.
  ~RocksDatabase();
  RocksDatabase(const RocksDatabase&) = delete;
  RocksDatabase& operator=(const RocksDatabase&) = delete;

  std::unique_ptr<RowStore> OpenShard(RowStoreOptions options = {});

  /// Makes a consistent copy of all committed data, which Open() can open. The copy uses hard links, so it
  /// takes little time and space. Fails with kInvalid if the path exists.
  Status Checkpoint(const std::string& path);
  /// Writes all memtables to table files, and waits until this is done.
  Status Flush();
  /// Compacts all tables in the background. Returns false if the last such request is not finished.
  bool CompactSoon();
  /// Cheap.
  CompactionRequests Compactions() const;
  /// Verifies the checksums of all blocks in all files. This takes as long as reading the whole database.
  Status VerifyChecksums();
  /// The ranges in which data was lost with damaged table files, now or in earlier openings of the database.
  /// They remain until ForgetLostRanges() is called.
  const std::vector<LostRange>& lost_ranges() const { return lost_; }
  /// Call this once the ranges are recorded durably elsewhere.
  Status ForgetLostRanges();
  /// Makes the next Open() check the table files, beginning with those that `why` names. Durable
  /// when this returns.
  Status Suspect(const std::string& why, Copies copies = Copies::kUnknown);
  /// Changes the settings of the scrubber. It is off at first.
  void SetScrub(const ScrubOptions& options);
  /// Stops the scrubber for good. Call this before destroying anything that on_damage uses.
  void StopScrub();
  /// Whether the syncs or the flushes do not keep up with the commits. Call this several times a second, on
  /// one thread.
  bool IsDiskBehind();
  /// While the disk is short of room, the database compacts even for a small gain.
  void SetShortOfRoom(bool is_short);
  /// Promises that the live data stays below this size; 0 withdraws the promise. The database then keeps its
  /// log and its dead data in proportion, and lets writes wait if compactions fall behind. Cheap.
  void SetDataLimit(uint64_t bytes);
  /// Lets the block cache use only this much of RocksOptions::block_cache_bytes.
  void LimitBlockCache(uint64_t bytes);
  /// The size of all table files. Cheap.
  uint64_t TableBytes() const;
  /// Numbers for INFO and metrics, by name. Sizes are in bytes.
  std::map<std::string, uint64_t> Properties() const;
  /// Those of the numbers that the shards count. Unlike Properties(), this never waits for RocksDB or the
  /// disk.
  std::map<std::string, uint64_t> ShardProperties() const;

 private:
  explicit RocksDatabase(std::unique_ptr<RocksEngine> engine);
  std::unique_ptr<RocksEngine> engine_;
  std::vector<LostRange> lost_;
};

}  // namespace orrery::storage
