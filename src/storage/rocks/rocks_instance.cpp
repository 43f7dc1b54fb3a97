#include "storage/rocks/rocks_instance.h"

#include <rocksdb/listener.h>
#include <rocksdb/utilities/checkpoint.h>
#include <rocksdb/write_buffer_manager.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "orrery/storage/disk_space.h"
#include "storage/rocks/damage/rocks_rescue.h"
#include "storage/rocks/rocks_status.h"

namespace orrery::storage {

std::vector<rocksdb::ColumnFamilyDescriptor> MakeFamilies(
    const RocksOptions& options, const std::shared_ptr<rocksdb::Cache>& block_cache) {
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  for (size_t i = 0; i < kTableCount; ++i) {
    const auto table = static_cast<Table>(i);
    families.emplace_back(std::string(FamilyName(table)), MakeFamilyOptions(options, table, block_cache));
  }
  families.emplace_back(rocksdb::kDefaultColumnFamilyName, rocksdb::ColumnFamilyOptions());
  return families;
}

namespace {

// If a flush or compaction reads a damaged file, the database has failed for good. The listener reports the
// damage, so that the next opening removes the file.
class DamageListener final : public rocksdb::EventListener {
 public:
  explicit DamageListener(const RocksOptions& options) : options_(options) {}
  void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status* status) override {
    if (status->ok()) return;  // CompactionGuard has dealt with it
    if (options_.log) options_.log("background error: " + status->ToString());
    if (!IsDamagedRead(*status)) return;
    const Status noted = RocksRescue(options_).Suspect(status->ToString());
    if (!noted.ok() && options_.log) options_.log(noted.message());
  }

 private:
  const RocksOptions options_;
};

// What a flush needs beyond its entries: indexes, filters, the manifest, and the log that grows meanwhile.
bool HasRoomToFlush(const std::string& path, uint64_t entry_bytes) {
  const std::optional<DiskSpace> disk = MeasureDisk(path);
  return !disk || disk->free > entry_bytes + entry_bytes / 16 + (uint64_t{2} << 20);
}

uint64_t BytesOfLogs(const std::string& path) {
  uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    const uint64_t size = at->path().extension() == ".log" ? at->file_size(error) : 0;
    if (!error) bytes += size;
  }
  return bytes;
}

// Raises all limits that start a flush. The log fills the disk long before the memtables reach them.
void MakeFlushesWait(rocksdb::DBOptions* db, std::vector<rocksdb::ColumnFamilyDescriptor>* families) {
  constexpr uint64_t kNeverBytes = uint64_t{32} << 30;
  db->avoid_flush_during_recovery = true;
  db->max_total_wal_size = kNeverBytes;
  db->write_buffer_manager->SetBufferSize(kNeverBytes);
  for (rocksdb::ColumnFamilyDescriptor& family : *families) {
    family.options.write_buffer_size = kNeverBytes;
    family.options.arena_block_size = size_t{64} << 10;
    family.options.memtable_prefix_bloom_size_ratio = 0;
  }
}

}  // namespace

RocksInstance::RocksInstance(const RocksOptions& options)
    : sizes_(options),
      compaction_guard_(std::make_shared<CompactionGuard>(sizes_.log_bytes)),
      flushes_wait_(!HasRoomToFlush(options.path, BytesOfLogs(options.path))) {}

Result<std::shared_ptr<RocksInstance>> RocksInstance::Open(
    const RocksOptions& options, const std::shared_ptr<rocksdb::Cache>& block_cache,
    const std::shared_ptr<rocksdb::Statistics>& statistics) {
  std::error_code error;
  std::filesystem::create_directories(options.path, error);
  if (error) return Status::IoError("create " + options.path + ": " + error.message());

  std::shared_ptr<RocksInstance> instance(new RocksInstance(options));
  rocksdb::Env* const env = options.env != nullptr ? options.env : rocksdb::Env::Default();
  instance->logs_ =
      std::make_unique<LogFiles>(instance->compaction_guard_->Wrap(env->GetFileSystem()), options.path);
  rocksdb::DBOptions db_options = MakeDbOptions(options, statistics);
  db_options.env = instance->logs_->env();
  db_options.rate_limiter = instance->flush_pacer_;
  db_options.listeners = {instance->compaction_guard_, instance->journal_cleaner_,
                          std::make_shared<DamageListener>(options)};
  auto families = MakeFamilies(options, block_cache);
  for (rocksdb::ColumnFamilyDescriptor& family : families)
    family.options.memtable_insert_with_hint_prefix_extractor = instance->insert_hint_;
  if (instance->flushes_wait_) {
    if (options.log) options.log("the disk has no room for a flush: the log stays as it is until there is");
    MakeFlushesWait(&db_options, &families);
  }
  rocksdb::DB* db = nullptr;
  const rocksdb::Status opened =
      rocksdb::DB::Open(db_options, options.path, families, &instance->all_families_, &db);
  if (!opened.ok()) return FromRead(opened, "open " + options.path);
  instance->db_.reset(db);
  instance->insert_hint_->Resume();
  // Without the logs, nothing could be synced.
  if (!instance->logs_->has_logs()) return Status::IoError("the write-ahead log is not in " + options.path);
  std::copy_n(instance->all_families_.begin(), kTableCount, instance->families_.begin());
  instance->journal_cleaner_->Start(instance.get());
  instance->flush_pacer_->Start([self = instance.get()] {
    return FlushPacer::Demand{self->logs_->appended_bytes(), self->AreFlushesBehind()};
  });
  return instance;
}

RocksInstance::~RocksInstance() {
  if (db_ == nullptr) return;
  flush_pacer_->Stop();
  journal_cleaner_->Stop();
  // Errors are ignored: nobody can react to them, and commits that are not synced were not
  // promised to survive.
  if (SyncWal().ok()) DropEmptyJournal();
  for (rocksdb::ColumnFamilyHandle* family : all_families_) {
    db_->DestroyColumnFamilyHandle(family).PermitUncheckedError();
  }
  db_->Close().PermitUncheckedError();
}

// RocksDB refuses to open a database with a family that the program does not name. So version 0.2, which
// would miss the changes in the journal, can open the database exactly if there are none.
void RocksInstance::DropEmptyJournal() {
  rocksdb::ColumnFamilyHandle* const journal = family(Table::kJournal);
  if (journal == nullptr) return;
  rocksdb::ReadOptions options;
  options.ignore_range_deletions = true;  // with them, a walk can skip records (GuardedIterator)
  std::unique_ptr<rocksdb::Iterator> record(db_->NewIterator(options, journal));
  record->SeekToFirst();
  const bool is_empty = !record->Valid() && record->status().ok();
  record.reset();
  if (is_empty) db_->DropColumnFamily(journal).PermitUncheckedError();
}

Status RocksInstance::Write(bool sync, rocksdb::WriteBatch* batch) {
  if (has_failed()) return failure();
  rocksdb::WriteOptions options;
  options.sync = sync;
  const bool deletes_range = batch->HasDeleteRange();
  if (deletes_range) BeginRangeDeletion();
  const rocksdb::Status written = db_->Write(options, batch);
  if (deletes_range) EndRangeDeletion();
  return written.ok() ? Status::Ok() : FailWith(FromRocks(written, "commit"));
}

// RocksDB delays all writes once three memtables of a family wait (max_write_buffer_number).
bool RocksInstance::AreFlushesBehind() const {
  return std::ranges::any_of(families_, [this](rocksdb::ColumnFamilyHandle* family) {
    uint64_t waiting = 0;
    return db_->GetIntProperty(family, rocksdb::DB::Properties::kNumImmutableMemTable, &waiting) &&
           waiting >= 2;
  });
}

// Flushes that wait for room need deletions, which must not be held back.
bool RocksInstance::IsDiskBehind() {
  return logs_->IsDiskBehind(/*has_flush_backlog=*/!flushes_wait_ && !has_failed() && AreFlushesBehind());
}

Status RocksInstance::SyncWal() {
  if (has_failed()) return failure();
  const rocksdb::IOStatus synced = logs_->Sync();
  return synced.ok() ? Status::Ok() : FailWith(FromRocks(synced, "sync the log"));
}

Status RocksInstance::Flush() {
  if (flushes_wait_) return Status::Full("the disk has no room for a flush");
  const FlushPacer::Waiter waiter(flush_pacer_.get());
  return FromRocks(db_->Flush(rocksdb::FlushOptions(), all_families_), "flush");
}

Status RocksInstance::Checkpoint(const std::string& path) {
  rocksdb::Checkpoint* raw = nullptr;
  const rocksdb::Status made = rocksdb::Checkpoint::Create(db_.get(), &raw);
  const std::unique_ptr<rocksdb::Checkpoint> checkpoint(raw);
  if (!made.ok()) return FromRocks(made, "checkpoint");
  const FlushPacer::Waiter waiter(flush_pacer_.get());
  return FromRocks(checkpoint->CreateCheckpoint(path), "checkpoint to " + path);
}

// The size of the memtables would be far too high after many deletions, so this walks them.
uint64_t RocksInstance::BytesToFlush() {
  constexpr uint64_t kBytesPerEntry = 12;
  constexpr uint64_t kBytesPerDeletion = 32;
  rocksdb::ReadOptions options;
  options.read_tier = rocksdb::kMemtableTier;
  options.total_order_seek = true;
  uint64_t bytes = 0;
  db_->GetAggregatedIntProperty(rocksdb::DB::Properties::kNumDeletesActiveMemTable, &bytes);
  bytes *= kBytesPerDeletion;
  for (rocksdb::ColumnFamilyHandle* family : families_) {
    const std::unique_ptr<rocksdb::Iterator> entry(db_->NewIterator(options, family));
    for (entry->SeekToFirst(); entry->Valid(); entry->Next())
      bytes += entry->key().size() + entry->value().size() + kBytesPerEntry;
  }
  return bytes;
}

// Options take effect even if their file cannot be written. Lower limits of the tables may stall the writes,
// so they come last: in RocksDB 9, SetDBOptions would wait for that stall, and keep the CompactionPauser out.
void RocksInstance::Resize(const StepSizes& sizes) {
  db_->SetDBOptions({{"max_total_wal_size", std::to_string(sizes.log_bytes)},
                     {"delayed_write_rate", std::to_string(sizes.slowed_rate)}})
      .PermitUncheckedError();
  for (size_t i = 0; i < kTableCount; ++i)
    db_->SetOptions(families_[i], SizeOptions(sizes, static_cast<Table>(i))).PermitUncheckedError();
}

bool RocksInstance::TryResumeFlushes() {
  if (!HasRoomToFlush(db_->GetName(), BytesToFlush())) return false;
  Resize(sizes_);
  db_->GetDBOptions().write_buffer_manager->SetBufferSize(sizes_.write_buffer_bytes);
  flushes_wait_ = false;
  return Flush().ok();
}

Status RocksInstance::failure() const {
  const std::lock_guard lock(failure_mutex_);
  return failure_;
}

Status RocksInstance::FailWith(Status cause) {
  const std::lock_guard lock(failure_mutex_);
  if (failure_.ok()) failure_ = std::move(cause);
  has_failed_.store(true, std::memory_order_release);
  return failure_;
}

}  // namespace orrery::storage
