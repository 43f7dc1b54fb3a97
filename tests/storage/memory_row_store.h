#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "storage/batch/buffered_row_store.h"
#include "storage/memory_database.h"

namespace orrery::storage {

/// The row store of one shard in a MemoryDatabase.
class MemoryRowStore final : public BufferedRowStore {
 public:
  MemoryRowStore(MemoryDatabase* database, MemoryDatabase::Delay delay);
  ~MemoryRowStore() override;

  void ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) override;
  void SyncSoon(std::function<void(Status)> done) override;
  bool IsBehind() const override { return database_->is_behind_; }

 protected:
  Result<std::optional<std::string_view>> ReadCommitted(Table table, std::string_view key,
                                                        uint64_t hash) const override;
  std::unique_ptr<Cursor> ScanCommitted(Table table, std::string_view prefix, std::string_view start,
                                        size_t skips_max) const override;
  std::unique_ptr<Snapshot> SnapshotCommitted() const override;
  Status Write(const PendingBatch& batch, Durability durability) override;

 private:
  friend class MemoryDatabase;
  MemoryDatabase* const database_;
  const MemoryDatabase::Delay delay_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace orrery::storage
