#include "storage/store_harness.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <condition_variable>
#include <filesystem>
#include <fstream>
#include <mutex>

#include "orrery/storage/rocks_database.h"
#include "storage/faulty_file_system.h"
#include "storage/memory_database.h"

namespace orrery::storage {

void StoreHarness::OpenShards() {
  for (size_t i = 0; i < kShards; ++i) shards_.push_back(OpenShard());
}

void StoreHarness::Restart() {
  CloseShards();
  ReopenDatabase(/*lose_unsynced=*/false);
  OpenShards();
  RunLeftovers();
  unfinished_syncs_ = 0;
}

void StoreHarness::CutPower() {
  CloseShards();
  ReopenDatabase(/*lose_unsynced=*/true);
  OpenShards();
  RunLeftovers();
  unfinished_syncs_ = 0;
}

void StoreHarness::SyncSoon(size_t shard, std::function<void(Status)> done) {
  ++unfinished_syncs_;
  shards_[shard]->SyncSoon([this, done = std::move(done)](Status outcome) {
    --unfinished_syncs_;
    done(std::move(outcome));
  });
}

std::vector<DiskRead> StoreHarness::ReadAhead(std::vector<DiskRead> reads) {
  std::vector<DiskRead> results;
  shard().ReadSoon(std::move(reads), [&](const std::vector<DiskRead>& done) { results = done; });
  while (results.empty()) RunSomeSyncs();
  return results;
}

void StoreHarness::FinishSyncs() {
  while (unfinished_syncs_ > 0) RunSomeSyncs();
}

namespace {

class MemoryHarness final : public StoreHarness {
 public:
  MemoryHarness() { OpenShards(); }
  ~MemoryHarness() override { CloseShards(); }

  void BreakDisk(StatusCode code) override { database_.FailWrites({code, "simulated"}); }
  void MendDisk() override { database_.FailWrites(Status::Ok()); }

 protected:
  std::unique_ptr<RowStore> OpenShard() override { return database_.OpenShard(); }
  void ReopenDatabase(bool lose_unsynced) override {
    if (lose_unsynced) database_.Crash(0);
  }
  void RunSomeSyncs() override { database_.CompleteSyncs(); }
  void RunLeftovers() override { database_.CompleteSyncs(); }

 private:
  MemoryDatabase database_{MemoryDatabase::SyncMode::kManual};
};

/// Takes the place of a loop: runs the tasks that are posted to it.
class TaskQueue {
 public:
  void Post(std::function<void()> task) {
    {
      const std::lock_guard lock(mutex_);
      tasks_.push_back(std::move(task));
    }
    arrived_.notify_one();
  }
  void Run(bool wait) {
    std::vector<std::function<void()>> tasks;
    {
      std::unique_lock lock(mutex_);
      if (wait) arrived_.wait(lock, [this] { return !tasks_.empty(); });
      tasks.swap(tasks_);
    }
    for (const auto& task : tasks) task();
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::vector<std::function<void()>> tasks_;
};

class RocksHarness final : public StoreHarness {
 public:
  RocksHarness() : path_(NewTestDirectory()), env_(MakeFaultyEnv(&disk_)) {
    OpenDatabase();
    OpenShards();
  }
  ~RocksHarness() override {
    CloseShards();
    database_.reset();
    std::filesystem::remove_all(path_);
  }

  void BreakDisk(StatusCode code) override {
    disk_.FailWith(code == StatusCode::kFull ? rocksdb::IOStatus::NoSpace("simulated")
                                             : rocksdb::IOStatus::IOError("simulated"));
  }
  void MendDisk() override { disk_.FailWith(rocksdb::IOStatus::OK()); }

 protected:
  std::unique_ptr<RowStore> OpenShard() override {
    RowStoreOptions options;
    options.post = [this](std::function<void()> task) { loop_.Post(std::move(task)); };
    return database_->OpenShard(options);
  }
  void ReopenDatabase(bool lose_unsynced) override {
    // Closing the database must not save what a power failure would lose.
    if (lose_unsynced) disk_.FailWith(rocksdb::IOStatus::IOError("the power is off"));
    database_.reset();
    if (lose_unsynced) disk_.ForgetUnsynced();
    MendDisk();
    OpenDatabase();
  }
  void RunSomeSyncs() override { loop_.Run(/*wait=*/true); }
  void RunLeftovers() override { loop_.Run(/*wait=*/false); }

 private:
  void OpenDatabase() {
    RocksOptions options;
    options.path = path_;
    options.block_cache_bytes = size_t{1} << 20;
    options.write_buffer_bytes = size_t{8} << 20;
    options.env = env_.get();
    auto opened = RocksDatabase::Open(options);
    ORRERY_CHECK(opened.ok());
    database_ = std::move(*opened);
  }

  const std::string path_;
  TaskQueue loop_;
  FaultyDisk disk_;
  std::unique_ptr<rocksdb::Env> env_;
  std::unique_ptr<RocksDatabase> database_;
};

}  // namespace

std::unique_ptr<StoreHarness> MakeMemoryHarness() {
  return std::make_unique<MemoryHarness>();
}
std::unique_ptr<StoreHarness> MakeRocksHarness() {
  return std::make_unique<RocksHarness>();
}

Rows ReadAll(std::unique_ptr<Cursor> cursor) {
  Rows rows;
  for (; cursor->Valid(); cursor->Next()) rows.emplace_back(cursor->key(), cursor->value());
  if (!cursor->status().ok()) rows.emplace_back("error", cursor->status().message());
  return rows;
}

Rows ReadAll(const RowStore& store, Table table, std::string_view prefix, std::string_view from) {
  return ReadAll(store.Scan(table, prefix, from));
}

Rows ReadInParts(const RowStore& store, Table table, std::string_view prefix, size_t skips_max,
                 size_t* stops) {
  Rows rows;
  for (std::string from(prefix);;) {
    const auto cursor = store.ScanPart(table, prefix, from, skips_max);
    for (; cursor->Valid(); cursor->Next()) rows.emplace_back(cursor->key(), cursor->value());
    if (!cursor->status().ok()) rows.emplace_back("error", cursor->status().message());
    const std::optional<std::string>& stop = cursor->stop();
    if (stop && *stop <= from) rows.emplace_back("error", "no progress");
    if (!stop || *stop <= from) return rows;
    from = *stop;
    if (stops != nullptr) ++*stops;
  }
}

std::string ReadOne(const RowStore& store, Table table, std::string_view key) {
  const auto value = store.Get(table, key);
  if (!value.ok()) return "error: " + value.status().message();
  return value->value_or("(none)");
}

void FlipByte(const std::filesystem::path& file, std::streamoff offset) {
  std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
  stream.seekg(offset);
  const char byte = static_cast<char>(stream.get() ^ 0x55);
  stream.seekp(offset);
  stream.put(byte);
  ASSERT_TRUE(stream.good());
}

std::string NewTestDirectory() {
  static int made = 0;
  const std::filesystem::path parent(testing::TempDir());
  std::filesystem::path path;
  do {
    path = parent / ("orrery-storage-" + std::to_string(getpid()) + "-" + std::to_string(++made));
  } while (std::filesystem::exists(path));
  return path.string();
}

}  // namespace orrery::storage
