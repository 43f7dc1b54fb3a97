#include "storage/rocks/damage/rocks_salvage.h"

#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table_properties.h>

#include "orrery/storage/disk_space.h"
#include "storage/rocks/damage/guarded_iterator.h"
#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

// Walks backward from the upper bound, and returns the last key that it can read. Stops at `first`.
std::string StartOfReadableEnd(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family,
                               rocksdb::ReadOptions options, const std::string& first) {
  options.ignore_range_deletions = true;
  std::string start = options.iterate_upper_bound->ToString();
  const std::unique_ptr<rocksdb::Iterator> entry(db->NewIterator(options, family));
  for (entry->SeekToLast(); entry->Valid() && ToView(entry->key()) >= first; entry->Prev())
    start = ToView(entry->key());
  return start;
}

}  // namespace

// A table file that is created with its first entry, and gets its name when it is complete. After an error,
// it takes no more entries.
class RocksSalvage::Output {
 public:
  Output(const rocksdb::Options& options, std::string path)
      : env_(*options.env), writer_(rocksdb::EnvOptions(), options), path_(std::move(path)) {}

  void Put(const rocksdb::Slice& key, const rocksdb::Slice& value) {
    if (Open()) status_ = writer_.Put(key, value);
  }
  void Delete(const rocksdb::Slice& key) {
    if (Open()) status_ = writer_.Delete(key);
  }
  bool ok() const { return status_.ok(); }

  Status Finish() {
    if (is_open_ && ok()) status_ = writer_.Finish();
    if (is_open_ && ok() && !LeavesRoom()) status_ = rocksdb::Status::NoSpace("too little room is left");
    if (is_open_ && ok()) status_ = env_.RenameFile(Unfinished(), path_);
    if (!ok()) env_.DeleteFile(Unfinished()).PermitUncheckedError();
    return FromRocks(status_, "write " + path_);
  }

 private:
  std::string Unfinished() const { return path_ + ".new"; }
  // Removing the damaged file and opening the database need some space, too.
  bool LeavesRoom() const {
    constexpr uint64_t kFreeBytesMin = uint64_t{2} << 20;
    const std::optional<DiskSpace> disk = MeasureDisk(Unfinished());
    return !disk || disk->free >= kFreeBytesMin;
  }
  bool Open() {
    if (!std::exchange(is_open_, true)) status_ = writer_.Open(Unfinished());
    return ok();
  }

  rocksdb::Env& env_;
  rocksdb::SstFileWriter writer_;
  const std::string path_;
  bool is_open_ = false;
  rocksdb::Status status_;
};

Result<std::unique_ptr<RocksSalvage>> RocksSalvage::Open(const RocksOptions& options,
                                                         const std::vector<std::string>& damaged_paths) {
  auto database = ReadOnlyDatabase::Open(options, ReadOnlyDatabase::Use::kReadData);
  if (!database.ok()) return database.status();
  rocksdb::Options reading = (*database)->db().GetOptions();
  reading.info_log = nullptr;
  std::unique_ptr<RocksSalvage> salvage(new RocksSalvage(options, std::move(*database)));
  for (const std::string& path : damaged_paths) {
    rocksdb::SstFileReader reader(reading);
    if (const rocksdb::Status opened = reader.Open(path); !opened.ok())
      return FromRead(opened, "open " + path);
    const auto properties = reader.GetTableProperties();
    salvage->damaged_.emplace(properties->db_session_id, properties->orig_file_number);
  }
  return salvage;
}

// A bad sector may take seconds to fail. So this does not search for readable blocks between damaged ones.
Result<std::optional<LostRange>> RocksSalvage::Save(const LostRange& range, const std::string& path) const {
  rocksdb::ColumnFamilyHandle* const family = database_->family(range.table);
  const std::string end = range.last + '\0';
  const rocksdb::Slice bound(end);
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bound;
  options.total_order_seek = true;
  Output output(OptionsOfLooseFile(options_, range.table), path);

  std::optional<LostRange> hole;
  std::string from = range.first;
  if (!SaveUntilDamage(family, options, &from, &output).ok()) {
    hole = {range.table, from, range.last};
    const std::string resumed = from = StartOfReadableEnd(&database_->db(), family, options, from);
    if (resumed != end && SaveUntilDamage(family, options, &from, &output).ok()) hole->last = resumed;
  }
  if (Status s = output.Finish(); !s.ok()) return s;
  return hole;
}

// Moves *from past the keys that are done. Fails if a read fails.
Status RocksSalvage::SaveUntilDamage(rocksdb::ColumnFamilyHandle* family, const rocksdb::ReadOptions& options,
                                     std::string* from, Output* output) const {
  const auto leaving = Walk(family, options, /*damaged_files=*/true);
  const auto staying = Walk(family, options, /*damaged_files=*/false);
  leaving->Seek(*from);
  staying->Seek(*from);
  // If a file of level 0 does not open, a walk with range deletions frees those of another file twice
  // (Version::AddIteratorsForLevel in RocksDB 7.8).
  if (!staying->status().ok()) return FromRead(staying->status(), "salvage");
  GuardedIterator current(&database_->db(), family, options, /*guarded=*/true);
  current.Seek(*from);
  const auto pass = [from](const rocksdb::Slice& key) { from->assign(ToView(key)).push_back('\0'); };
  for (; current.status().ok() && output->ok(); current.Next()) {
    const rocksdb::Slice next = current.Valid() ? current.key() : *options.iterate_upper_bound;
    for (; staying->Valid() && staying->key().compare(next) < 0; staying->Next()) {
      output->Delete(staying->key());
      pass(staying->key());
    }
    if (!staying->status().ok()) return FromRead(staying->status(), "salvage");
    if (!current.Valid()) break;
    while (leaving->Valid() && leaving->key().compare(next) < 0) leaving->Next();
    if (!leaving->status().ok()) return FromRead(leaving->status(), "salvage");
    if (leaving->Valid() && leaving->key() == next) output->Put(next, current.value());
    pass(next);
    if (staying->Valid() && staying->key() == next) staying->Next();
  }
  return FromRead(current.status(), "salvage");
}

// Walks the memtables, and either the damaged files or the others. RocksDB would apply the range deletions of
// all files, so the walk ignores them. It may thus show too many keys, but never too few.
std::unique_ptr<rocksdb::Iterator> RocksSalvage::Walk(rocksdb::ColumnFamilyHandle* family,
                                                      rocksdb::ReadOptions options,
                                                      bool damaged_files) const {
  options.ignore_range_deletions = true;
  options.table_filter = [this, damaged_files](const rocksdb::TableProperties& file) {
    return damaged_.contains({file.db_session_id, file.orig_file_number}) == damaged_files;
  };
  return std::unique_ptr<rocksdb::Iterator>(database_->db().NewIterator(options, family));
}

}  // namespace orrery::storage
