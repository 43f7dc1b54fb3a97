#pragma once

#include <functional>
#include <memory>
#include <string>

#include "orrery/runtime/task_thread.h"
#include "server/config/config.h"
#include "server/node/disk.h"
#include "server/process/log.h"

namespace orrery::server {

/// A node's directory, with RocksDB in it.
class RocksDisk final : public Disk {
 public:
  using OnDamage = std::function<void(const std::string& file, const std::string& why)>;

  /// Opens the database, and marks the slots that have lost rows with damaged table files. Any thread may
  /// call on_damage, until StopBackgroundWork().
  Status Open(const Config& config, Log* log, OnDamage on_damage);
  /// Makes the next start check the table files. False if the database is not open, or the disk refuses.
  bool Suspect(const std::string& why, storage::Copies copies);
  /// Waits for a checkpoint, and stops the scrubber.
  void StopBackgroundWork();

  std::optional<storage::DiskSpace> Measure() override;
  uint64_t OwnBytes() override { return database_->TableBytes(); }
  void KeepSpare(const storage::DiskSpace& space) override;
  void ReleaseSpare() override;
  bool TakesWrites() override;

  std::unique_ptr<storage::RowStore> OpenStore(storage::RowStoreOptions options) override {
    return database_->OpenShard(std::move(options));
  }
  bool IsBehind() override { return database_->IsDiskBehind(); }
  void SetShortOfRoom(bool is_short) override { database_->SetShortOfRoom(is_short); }
  void SetDataLimit(uint64_t bytes) override { database_->SetDataLimit(bytes); }
  void SetScrub(const storage::ScrubOptions& options) override { database_->SetScrub(options); }
  std::map<std::string, uint64_t> Properties() override { return database_->Properties(); }
  std::map<std::string, uint64_t> Counters() override { return database_->ShardProperties(); }
  Status Flush() override { return database_->Flush(); }
  bool CompactSoon() override { return database_->CompactSoon(); }
  storage::CompactionRequests Compactions() override { return database_->Compactions(); }
  void LimitBlockCache(uint64_t bytes) override { database_->LimitBlockCache(bytes); }
  void Checkpoint(const std::string& name, std::function<void(const Status&)> done) override;
  Status MarkForReset() override;

 private:
  Status NoteLosses();

  std::string dir_;
  Log* log_ = nullptr;
  std::unique_ptr<storage::RocksDatabase> database_;
  runtime::TaskThread checkpoints_;
};

}  // namespace orrery::server
