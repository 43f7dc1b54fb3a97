#include "storage/rocks/rocks_engine.h"

#include <rocksdb/version.h>
#if ROCKSDB_MAJOR >= 8
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>

#include "storage/rocks/rocks_properties.h"

namespace orrery::storage {
namespace {

std::shared_ptr<rocksdb::Statistics> MakeStatistics() {
  auto statistics = rocksdb::CreateDBStatistics();
  statistics->set_stats_level(rocksdb::StatsLevel::kExceptHistogramOrTimers);
  return statistics;
}

}  // namespace

RocksEngine::RocksEngine(const RocksOptions& options)
    : options_(options),
      rescue_(options),
      block_cache_(rocksdb::NewLRUCache(options.block_cache_bytes)),
      statistics_(MakeStatistics()) {}

Result<std::unique_ptr<RocksEngine>> RocksEngine::Open(const RocksOptions& options) {
  std::unique_ptr<RocksEngine> engine(new RocksEngine(options));
  auto instance = engine->OpenWithRescue();
  if (!instance.ok()) return instance.status();
  engine->instance_ = std::move(*instance);
  if (Status s = engine->rescue_.Restore(engine->instance_.get()); !s.ok()) return s;
  engine->scrubber_ = std::make_unique<RocksScrubber>(
      RocksScrubber::Hooks{[raw = engine.get()] { return raw->ListFiles(); },
                           [raw = engine.get()](const TableFile& file) { return raw->CheckFile(file); },
                           [raw = engine.get()](const TableFile& file, const Status& status) {
                             raw->OnDamagedFile(file, status);
                           }});
  engine->instance_->OnCorruption([raw = engine.get()] { raw->scrubber_->Hurry(); });
  engine->syncer_ = std::make_unique<WorkThread>([raw = engine.get()] { return raw->instance_->SyncWal(); });
  engine->readers_ = std::make_unique<DiskReaders>(engine->instance_);
  engine->StartCompactors();
  return engine;
}

void RocksEngine::StartCompactors() {
  const std::chrono::milliseconds interval(options_.reclaim_interval_ms);
  pauser_ = std::make_unique<CompactionPauser>(instance_.get(), options_.log, interval / 4);
  cleaner_ = std::make_unique<RangeDeletionCleaner>(RangeDeletionCleaner::Hooks{
      instance_.get(), [this](const TableFile& file) { return CheckFile(file); }, options_.log});
  reclaimer_ = std::make_unique<SpaceReclaimer>(
      SpaceReclaimer::Hooks{instance_.get(), pauser_.get(),
                            [this](const TableFile& file) { return CheckFile(file); },
                            [this] { return is_short_of_room_.load(); }, options_.log},
      interval);
}

Result<std::shared_ptr<RocksInstance>> RocksEngine::OpenInstance() const {
  return RocksInstance::Open(options_, block_cache_, statistics_);
}

// First removes damaged files, if they prevent the database from opening or if damage was reported before.
Result<std::shared_ptr<RocksInstance>> RocksEngine::OpenWithRescue() {
  if (rescue_.IsSuspected()) {
    if (const auto rescued = rescue_.Run(""); !rescued.ok()) return rescued.status();
  }
  auto opened = OpenInstance();
  if (opened.ok() || opened.status().code() != StatusCode::kCorruption) return opened;
  const auto rescued = rescue_.Run(opened.status().message());
  if (!rescued.ok()) return rescued.status();
  return *rescued == 0 ? std::move(opened) : OpenInstance();
}

std::vector<TableFile> RocksEngine::ListFiles() const {
  return ListTableFiles(&instance_->db());
}

Status RocksEngine::CheckFile(const TableFile& file) const {
  const Status status = CheckTableFile(options_, file);
  return status.ok() || IsLive(file) ? status : Status::Ok();
}

bool RocksEngine::IsLive(const TableFile& file) const {
  const std::vector<TableFile> files = ListFiles();
  return std::any_of(files.begin(), files.end(),
                     [&](const TableFile& live) { return live.number == file.number; });
}

void RocksEngine::OnDamagedFile(const TableFile& file, const Status& status) {
  if (options_.log) options_.log("a table file is damaged: " + status.message());
  if (options_.on_damage) options_.on_damage(file.path, status.message());
}

void RocksEngine::LimitBlockCache(size_t bytes) {
  block_cache_->SetCapacity(bytes);
}

std::shared_ptr<ShardCounters> RocksEngine::AddShard() {
  const std::lock_guard lock(shards_mutex_);
  return shards_.emplace_back(std::make_shared<ShardCounters>());
}

std::map<std::string, uint64_t> RocksEngine::Properties() const {
  std::map<std::string, uint64_t> out;
  AddInstanceNumbers(instance_.get(), &out);
  out["failed"] = instance_->has_failed();
  out["guarded_walks"] = instance_->may_have_range_deletions();
  out["block_cache_bytes"] = block_cache_->GetUsage();
  out["block_cache_bytes_max"] = options_.block_cache_bytes;
  out["block_cache_limit"] = block_cache_->GetCapacity();
  out["block_cache_hits"] = statistics_->getTickerCount(rocksdb::BLOCK_CACHE_HIT);
  out["block_cache_misses"] = statistics_->getTickerCount(rocksdb::BLOCK_CACHE_MISS);
  out["write_stall_us"] = statistics_->getTickerCount(rocksdb::STALL_MICROS);
  out["damaged_files_kept"] = rescue_.damaged_files();
  scrubber_->AddNumbers(&out);
  AddShardNumbers(&out);
  return out;
}

void RocksEngine::AddShardNumbers(std::map<std::string, uint64_t>* out) const {
  const std::lock_guard lock(shards_mutex_);
  for (const auto& shard : shards_) {
    (*out)["commits"] += shard->commits;
    (*out)["failed_commits"] += shard->failed_commits;
  }
}

}  // namespace orrery::storage
