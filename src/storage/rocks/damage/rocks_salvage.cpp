#include "storage/rocks/damage/rocks_salvage.h"

#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table_properties.h>

#include <algorithm>

#include "orrery/storage/disk_space.h"
#include "storage/rocks/damage/guarded_iterator.h"
#include "storage/rocks/rocks_options.h"
#include "storage/rocks/rocks_status.h"
#include "storage/rocks/skip_count.h"

namespace orrery::storage {
namespace {

// Moves forward to the key or the next one. Returns whether the key is there.
template <typename Iterator>
bool SkipTo(Iterator* entry, const rocksdb::Slice& key) {
  const auto is_behind = [&] { return entry->Valid() && entry->key().compare(key) < 0; };
  if (is_behind()) entry->Next();
  if (is_behind()) entry->Seek(key);
  return entry->Valid() && entry->key() == key;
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
    salvage->deletes_ranges_ |= properties->num_range_deletions > 0;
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
    // The file may have only deletions between its last value and the damage.
    const std::string reached = Reach(family, options, from, Direction::kForward);
    const rocksdb::Slice before_damage(reached);
    rocksdb::ReadOptions up_to_damage = options;
    up_to_damage.iterate_upper_bound = &before_damage;
    if (from < reached && SaveUntilDamage(family, up_to_damage, &from, &output).ok()) from = reached;

    hole = {range.table, from, range.last};
    const std::string resumed = from = std::max(from, Reach(family, options, end, Direction::kBackward));
    if (resumed != end && SaveUntilDamage(family, options, &from, &output).ok()) hole->last = resumed;
  }
  if (Status s = output.Finish(); !s.ok()) return s;
  return hole;
}

// Walks the damaged files from `key` until a read fails, and returns about the last key that it has passed.
// That may be the key of a deletion: RocksDB tells it when a move has skipped too many entries.
std::string RocksSalvage::Reach(rocksdb::ColumnFamilyHandle* family, rocksdb::ReadOptions options,
                                std::string key, Direction direction) const {
  options.max_skippable_internal_keys = 64;
  const auto entry = Walk(family, options, Files::kDamaged);
  const bool is_forward = direction == Direction::kForward;
  while (true) {
    const std::string start = key;
    is_forward ? entry->Seek(start) : entry->SeekForPrev(start);
    for (; entry->Valid(); is_forward ? entry->Next() : entry->Prev()) key = ToView(entry->key());
    std::string stop;
    if (!entry->status().IsIncomplete() || !entry->GetProperty("rocksdb.iterator.internal-key", &stop).ok())
      return key;
    if (is_forward ? stop <= start : stop >= start) return key;
    key = stop;
  }
}

// Moves *from past the keys that are done. Fails if a read fails.
//
// A recent file has few keys, which are spread over the whole table. So this reads the rows between them only
// where the file may delete some. RocksDB does not show the keys of deletions, but it counts those it passes.
Status RocksSalvage::SaveUntilDamage(rocksdb::ColumnFamilyHandle* family, const rocksdb::ReadOptions& options,
                                     std::string* from, Output* output) const {
  const auto leaving = Walk(family, options, Files::kDamaged);
  const auto staying = Walk(family, options, Files::kIntact);
  staying->Seek(*from);
  // If a file of level 0 does not open, a walk with range deletions frees those of another file twice
  // (Version::AddIteratorsForLevel in RocksDB 7.8).
  if (!staying->status().ok()) return FromRead(staying->status(), "salvage");
  GuardedIterator current(&database_->db(), family, options, /*guarded=*/true);
  current.Seek(*from);
  const auto save = [&](const rocksdb::Slice& key, bool is_leaving) {
    const bool exists = SkipTo(&current, key);
    if (!current.status().ok()) return;
    if (!exists) output->Delete(key);
    if (exists && is_leaving) output->Put(key, current.value());
    from->assign(ToView(key)).push_back('\0');
  };
  const auto goes_on = [&] { return current.status().ok() && staying->status().ok() && output->ok(); };

  const SkipCount deletions;
  uint64_t deletions_before = 0;
  for (leaving->Seek(*from); leaving->status().ok(); leaving->Next()) {
    const rocksdb::Slice next = leaving->Valid() ? leaving->key() : *options.iterate_upper_bound;
    if (deletes_ranges_ || deletions.Get() > deletions_before) {
      SkipTo(staying.get(), *from);
      for (; goes_on() && staying->Valid() && staying->key().compare(next) < 0; staying->Next())
        save(staying->key(), /*is_leaving=*/false);
    }
    if (!goes_on() || !leaving->Valid()) break;
    save(next, /*is_leaving=*/true);
    deletions_before = deletions.Get();
  }
  for (const rocksdb::Status& read : {leaving->status(), staying->status(), current.status()}) {
    if (!read.ok()) return FromRead(read, "salvage");
  }
  return Status::Ok();
}

// Walks the memtables, and either the damaged files or the others. RocksDB would apply the range deletions of
// all files, so the walk ignores them. It may thus show too many keys, but never too few.
std::unique_ptr<rocksdb::Iterator> RocksSalvage::Walk(rocksdb::ColumnFamilyHandle* family,
                                                      rocksdb::ReadOptions options, Files files) const {
  options.ignore_range_deletions = true;
  options.table_filter = [this, files](const rocksdb::TableProperties& file) {
    const bool is_damaged = damaged_.contains({file.db_session_id, file.orig_file_number});
    return is_damaged == (files == Files::kDamaged);
  };
  return std::unique_ptr<rocksdb::Iterator>(database_->db().NewIterator(options, family));
}

}  // namespace orrery::storage
