#include "orrery/storage/rocks_database.h"

#include <rocksdb/env.h>

#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "orrery/base/folder_sync.h"
#include "storage/rocks/rocks_engine.h"
#include "storage/rocks/rocks_row_store.h"
#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

Status ClearLocked(const std::string& path) {
  std::error_code error;
  std::vector<std::filesystem::path> entries;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename() != "LOCK") entries.push_back(at->path());
  }
  for (size_t i = 0; i < entries.size() && !error; ++i) std::filesystem::remove_all(entries[i], error);
  if (error) return Status::IoError("clear " + path + ": " + error.message());
  return SyncFolder(path);
}

}  // namespace

Result<std::unique_ptr<RocksDatabase>> RocksDatabase::Open(const RocksOptions& options) {
  auto engine = RocksEngine::Open(options);
  if (!engine.ok()) return engine.status();
  auto lost = RocksRescue(options).Lost();
  if (!lost.ok()) return lost.status();
  std::unique_ptr<RocksDatabase> database(new RocksDatabase(std::move(*engine)));
  database->lost_ = std::move(*lost);
  return database;
}

// Keeps the folder itself, because it may be a mount point or a symbolic link.
Status RocksDatabase::Clear(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return Status::Ok();
  rocksdb::Env* const env = rocksdb::Env::Default();
  rocksdb::FileLock* lock = nullptr;
  if (const rocksdb::Status locked = env->LockFile(path + "/LOCK", &lock); !locked.ok()) {
    return FromRocks(locked, "lock " + path);
  }
  Status cleared = ClearLocked(path);
  env->UnlockFile(lock).PermitUncheckedError();
  return cleared;
}

RocksDatabase::RocksDatabase(std::unique_ptr<RocksEngine> engine) : engine_(std::move(engine)) {}

RocksDatabase::~RocksDatabase() = default;

std::unique_ptr<RowStore> RocksDatabase::OpenShard(RowStoreOptions options) {
  return std::make_unique<RocksRowStore>(engine_.get(), std::move(options));
}

Status RocksDatabase::Checkpoint(const std::string& path) {
  return engine_->instance()->Checkpoint(path);
}

Status RocksDatabase::Flush() {
  return engine_->instance()->Flush();
}

bool RocksDatabase::CompactSoon() {
  return engine_->reclaimer().RequestFullCompaction();
}

CompactionRequests RocksDatabase::Compactions() const {
  return engine_->reclaimer().requests();
}

Status RocksDatabase::VerifyChecksums() {
  return FromRocks(engine_->instance()->db().VerifyChecksum(), "verify checksums");
}

Status RocksDatabase::ForgetLostRanges() {
  lost_.clear();
  return engine_->rescue().ForgetLost();
}

Status RocksDatabase::Suspect(const std::string& why, Copies copies) {
  return engine_->rescue().Suspect(why, copies);
}

void RocksDatabase::SetScrub(const ScrubOptions& options) {
  engine_->scrubber().Set(options);
}

void RocksDatabase::StopScrub() {
  engine_->scrubber().Stop();
}

bool RocksDatabase::IsDiskBehind() {
  return engine_->instance()->IsDiskBehind();
}

void RocksDatabase::SetShortOfRoom(bool is_short) {
  engine_->SetShortOfRoom(is_short);
}

void RocksDatabase::LimitBlockCache(uint64_t bytes) {
  engine_->LimitBlockCache(bytes);
}

void RocksDatabase::SetDataLimit(uint64_t bytes) {
  engine_->reclaimer().SetDataLimit(bytes);
}

uint64_t RocksDatabase::TableBytes() const {
  uint64_t bytes = 0;
  engine_->instance()->db().GetAggregatedIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes);
  return bytes;
}

std::map<std::string, uint64_t> RocksDatabase::Properties() const {
  return engine_->Properties();
}

std::map<std::string, uint64_t> RocksDatabase::ShardProperties() const {
  std::map<std::string, uint64_t> numbers;
  engine_->AddShardNumbers(&numbers);
  return numbers;
}

}  // namespace orrery::storage
