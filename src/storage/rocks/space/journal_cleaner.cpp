#include "storage/rocks/space/journal_cleaner.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/metadata.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/rocks/rocks_instance.h"
#include "storage/rows/journal_keys.h"

namespace orrery::storage {
namespace {

// The key of the file's last record of each journal.
constexpr char kLastRecordsProperty[] = "orrery.last-records";

class LastRecordCollector final : public rocksdb::TablePropertiesCollector {
 public:
  const char* Name() const override { return "orrery.LastRecordCollector"; }
  rocksdb::Status AddUserKey(const rocksdb::Slice& key, const rocksdb::Slice& /*value*/,
                             rocksdb::EntryType type, rocksdb::SequenceNumber /*sequence*/,
                             uint64_t /*file_size*/) override {
    if (type != rocksdb::kEntryPut) return rocksdb::Status::OK();
    has_other_keys_ = has_other_keys_ || key.size() != kRecordKeyBytes;
    if (has_other_keys_) return rocksdb::Status::OK();
    const size_t last = keys_.empty() ? 0 : keys_.size() - kRecordKeyBytes;
    if (std::string_view(keys_).substr(last).starts_with(JournalPrefixOf(ToView(key)))) keys_.resize(last);
    keys_.append(ToView(key));
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(rocksdb::UserCollectedProperties* properties) override {
    if (!has_other_keys_) (*properties)[kLastRecordsProperty] = keys_;
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override { return {}; }

 private:
  std::string keys_;
  bool has_other_keys_ = false;
};

class LastRecordCollectorFactory final : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return "orrery.LastRecords"; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(Context /*context*/) override {
    return new LastRecordCollector();
  }
};

// The key at which each journal starts. All records before it are deleted.
using JournalStarts = std::map<std::string, std::string, std::less<>>;

// Skips the deleted records without reading them.
class DeadRecordFilter final : public rocksdb::CompactionFilter {
 public:
  explicit DeadRecordFilter(const JournalStarts* starts) : starts_(*starts) {}

  const char* Name() const override { return "orrery.DeadRecordFilter"; }
  Decision FilterV2(int /*level*/, const rocksdb::Slice& key, ValueType /*type*/,
                    const rocksdb::Slice& /*value*/, std::string* /*new_value*/,
                    std::string* skip_until) const override {
    const auto start = starts_.find(JournalPrefixOf(ToView(key)));
    if (start == starts_.end() || ToView(key) >= start->second) return Decision::kKeep;
    *skip_until = start->second;
    return Decision::kRemoveAndSkipUntil;
  }

 private:
  const JournalStarts& starts_;
};

// The filter also skips deletions, so only a compaction that includes all older files may use it. RocksDB
// runs the cleaner's compaction on the cleaner's thread.
thread_local const JournalStarts* starts_of_own_compaction = nullptr;

class DeadRecordFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  const char* Name() const override { return "orrery.DeadRecords"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& /*context*/) override {
    if (starts_of_own_compaction == nullptr) return nullptr;
    return std::make_unique<DeadRecordFilter>(starts_of_own_compaction);
  }
};

// Adds the starts that it reads to *starts.
bool AreAllRecordsDeleted(RocksInstance* instance, const rocksdb::TableProperties& file,
                          JournalStarts* starts) {
  const auto property = file.user_collected_properties.find(kLastRecordsProperty);
  if (property == file.user_collected_properties.end()) return false;
  for (size_t at = 0; at < property->second.size(); at += kRecordKeyBytes) {
    const std::string_view last = std::string_view(property->second).substr(at, kRecordKeyBytes);
    const std::string journal(JournalPrefixOf(last));
    std::string number;
    const rocksdb::Status read = instance->db().Get(rocksdb::ReadOptions(), instance->family(Table::kSlots),
                                                    JournalStartKey(journal), &number);
    if (!read.ok() || number.size() != kRecordNumberBytes || last >= journal + number) return false;
    (*starts)[journal] = journal + number;
  }
  return true;
}

}  // namespace

void JournalCleaner::Prepare(rocksdb::ColumnFamilyOptions* journal) {
  journal->table_properties_collector_factories.push_back(std::make_shared<LastRecordCollectorFactory>());
  journal->compaction_filter_factory = std::make_shared<DeadRecordFilterFactory>();
}

// Nothing depends on success: RocksDB compacts the files that stay.
void JournalCleaner::DropDeadFiles(RocksInstance* instance) {
  rocksdb::DB& db = instance->db();
  rocksdb::ColumnFamilyHandle* const handle = instance->family(Table::kJournal);
  rocksdb::ColumnFamilyMetaData family;
  db.GetColumnFamilyMetaData(handle, &family);
  rocksdb::TablePropertiesCollection properties;
  if (!db.GetPropertiesOfAllTables(handle, &properties).ok()) return;

  JournalStarts starts;
  std::vector<std::string> dead;
  uint64_t dead_bytes = 0;
  const auto try_add = [&](const rocksdb::SstFileMetaData& file) {
    const auto found = properties.find(file.db_path + file.name);
    if (found == properties.end() || !AreAllRecordsDeleted(instance, *found->second, &starts)) return false;
    dead.push_back(file.name);
    dead_bytes += file.size;
    return true;
  };
  for (size_t level = 1; level < family.levels.size(); ++level) {
    if (!std::ranges::all_of(family.levels[level].files, try_add)) return;
  }
  const auto& newest_first = family.levels.front().files;
  if (std::find_if_not(newest_first.rbegin(), newest_first.rend(), try_add) == newest_first.rbegin()) return;

  // A power failure must not undo the deletions, and the checkpoints before them.
  if (!instance->SyncWal().ok()) return;
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kNoCompression;
  starts_of_own_compaction = &starts;
  const rocksdb::Status dropped =
      db.CompactFiles(options, handle, dead, static_cast<int>(family.levels.size()) - 1);
  starts_of_own_compaction = nullptr;
  if (dropped.ok()) instance->dead_bytes().Remove(Table::kJournal, kJournalFormat.front(), dead_bytes);
}

void JournalCleaner::Start(RocksInstance* instance) {
  const std::lock_guard lock(mutex_);
  thread_ = std::make_unique<WorkThread>([instance] { return DropDeadFiles(instance), Status::Ok(); });
}

// A running pass may wait for RocksDB, whose flushes wait for the mutex. So the thread ends outside of it.
void JournalCleaner::Stop() {
  std::unique_lock lock(mutex_);
  const std::unique_ptr<WorkThread> thread = std::move(thread_);
  lock.unlock();
}

void JournalCleaner::OnFlushCompleted(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& flush) {
  const std::lock_guard lock(mutex_);
  if (thread_ != nullptr && flush.cf_name == FamilyName(Table::kJournal))
    thread_->Request([](const Status&) {});
}

}  // namespace orrery::storage
