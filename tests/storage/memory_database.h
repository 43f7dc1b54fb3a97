#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "orrery/base/status.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

class MemoryRowStore;
class MemoryTables;

/// The disk of a simulated node, which replaces RocksDB. It has no threads, files or clocks, and can fail on
/// demand. It survives crashes of the node: destroy the stores, call Crash(), and open new stores.
///
/// Deterministic and single-threaded. The time for a commit depends only on what it changes, and a snapshot
/// takes no time. Old versions of keys are kept as long as a crash or a snapshot may need them.
class MemoryDatabase {
 public:
  /// When SyncSoon reports its outcome.
  enum class SyncMode : uint8_t {
    kImmediate,  ///< before it returns
    kManual,     ///< during CompleteSyncs, so that there can be unsynced commits
  };
  using Delay = std::function<void(std::function<void()>)>;
  /// A copy of the disk.
  using Image = std::array<std::map<std::string, std::string>, kTableCount>;

  explicit MemoryDatabase(SyncMode sync_mode = SyncMode::kImmediate);
  ~MemoryDatabase();
  MemoryDatabase(const MemoryDatabase&) = delete;
  MemoryDatabase& operator=(const MemoryDatabase&) = delete;

  /// Opens the store of a shard. The database must outlive it. Its ReadSoon reads at once, and gives `delay`
  /// the task that reports the results. Without that, it reports before it returns.
  std::unique_ptr<RowStore> OpenShard(Delay delay = nullptr);

  /// Completes all requested syncs, in order. Syncs that their callbacks request wait for the next call.
  void CompleteSyncs();

  /// The number of commits, of all shards, that a power failure could lose.
  size_t unsynced_commits() const;
  /// Simulates a power failure. The oldest unsynced_to_keep of the unsynced commits survive, and the others
  /// are lost, as if the write-ahead log ended after some record. REQUIRES: no store is open.
  void Crash(size_t unsynced_to_keep);

  /// Copies the synced data. An operator would get the same copy of the disk after a power failure.
  std::shared_ptr<const Image> CopyImage() const;
  /// Replaces the contents of the disk with a copy, which may be old. REQUIRES: no store is open.
  void RestoreImage(const Image& image);

  /// Makes every commit and sync fail with this error, until it is called with Status::Ok().
  void FailWrites(Status error);
  /// The function is called before each commit.
  void WatchCommits(std::function<void()> watcher) { commit_watcher_ = std::move(watcher); }
  /// See RowStore::IsBehind.
  void SetBehind(bool is_behind) { is_behind_ = is_behind; }
  bool takes_writes() const { return write_error_.ok(); }
  /// Makes the committed value unreadable until it is overwritten or deleted. REQUIRES: the key exists.
  void CorruptValue(Table table, std::string_view key);
  /// Makes cursors pass the committed value without an error, until it is overwritten or StopSkipping is
  /// called. Other reads still find it. REQUIRES: the key exists.
  void SkipInWalks(Table table, std::string_view key);
  void StopSkipping();
  bool is_skipping() const { return is_skipping_; }
  /// For tests that stage a loss of rows by other means.
  void NoteDamage() { was_damaged_ = true; }
  /// Whether a value has ever been corrupted, skipped or lost.
  bool was_damaged() const { return was_damaged_; }

 private:
  friend class MemoryRowStore;
  struct SyncRequest {
    uint64_t id;
    MemoryRowStore* store;
    uint64_t commit;
    std::function<void(Status)> done;
  };

  void FinishSync(const SyncRequest& request);

  std::unique_ptr<MemoryTables> tables_;
  const SyncMode sync_mode_;
  Status write_error_;
  std::function<void()> commit_watcher_;
  std::deque<SyncRequest> sync_requests_;
  uint64_t last_sync_request_ = 0;
  size_t open_stores_ = 0;
  bool is_behind_ = false;
  bool is_skipping_ = false;
  bool was_damaged_ = false;
};

}  // namespace orrery::storage
