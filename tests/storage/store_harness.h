#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <ios>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// A database with two shards that a test can restart and break. There is one implementation for each
/// kind of RowStore.
class StoreHarness {
 public:
  static constexpr size_t kShards = 2;
  virtual ~StoreHarness() = default;

  RowStore& shard(size_t i = 0) { return *shards_[i]; }
  /// Simulates an orderly restart of the process.
  void Restart();
  /// Simulates a power failure, which loses everything that was never synced, and a restart.
  void CutPower();

  void SyncSoon(size_t shard, std::function<void(Status)> done);
  /// Calls ReadSoon of the first shard, and waits for the results.
  std::vector<DiskRead> ReadAhead(std::vector<DiskRead> reads);
  /// Waits until all syncs have reported.
  void FinishSyncs();

  /// Makes writes fail with this code, which must be kFull or kIoError.
  virtual void BreakDisk(StatusCode code) = 0;
  virtual void MendDisk() = 0;

 protected:
  void OpenShards();
  void CloseShards() { shards_.clear(); }
  virtual std::unique_ptr<RowStore> OpenShard() = 0;
  /// REQUIRES: the shards are closed.
  virtual void ReopenDatabase(bool lose_unsynced) = 0;
  /// Waits until at least one running sync has reported.
  virtual void RunSomeSyncs() = 0;
  /// Runs the remaining callbacks for stores that no longer exist.
  virtual void RunLeftovers() = 0;

 private:
  std::vector<std::unique_ptr<RowStore>> shards_;
  size_t unfinished_syncs_ = 0;
};

std::unique_ptr<StoreHarness> MakeMemoryHarness();
std::unique_ptr<StoreHarness> MakeRocksHarness();

using Rows = std::vector<std::pair<std::string, std::string>>;
/// All entries of a walk. An error is returned as an additional row, "error" -> its text, which
/// no test expects.
Rows ReadAll(std::unique_ptr<Cursor> cursor);
Rows ReadAll(const RowStore& store, Table table, std::string_view prefix = {}, std::string_view from = {});
/// Like ReadAll, with RowStore::ScanPart. Counts the cursors that stop early.
Rows ReadInParts(const RowStore& store, Table table, std::string_view prefix, size_t skips_max,
                 size_t* stops = nullptr);

/// The value, "(none)" if there is none, or "error: " with the error's text.
std::string ReadOne(const RowStore& store, Table table, std::string_view key);

/// Damages a file; a second call with the same offset repairs it.
void FlipByte(const std::filesystem::path& file, std::streamoff offset);

/// The path of a new directory for this test. The directory does not exist yet.
std::string NewTestDirectory();

/// Keys that sort like their numbers.
inline std::string NumberedKey(uint64_t i) {
  return "row " + std::to_string(10'000 + i);
}

}  // namespace orrery::storage
