#include "storage/rocks/space/rocks_compaction.h"

#include <rocksdb/metadata.h>
#include <rocksdb/version.h>

#include <algorithm>

#include "storage/rocks/rocks_status.h"

namespace orrery::storage {
namespace {

// The deepest level that has no files in it or above it, apart from level 0. Returns 0 if there is none.
int DeepestFreeLevel(const rocksdb::ColumnFamilyMetaData& family) {
  size_t level = 0;
  while (level + 1 < family.levels.size() && family.levels[level + 1].files.empty()) ++level;
  return static_cast<int>(level);
}

}  // namespace

bool ManualCompactor::AreSound(const std::function<bool(const TableFile&)>& is_input) const {
  return std::ranges::all_of(ListTableFiles(&instance_.db()), [&](const TableFile& file) {
    return !stopping_ && (!is_input(file) || check_(file).ok());
  });
}

bool ManualCompactor::Compact(const LostRange& range) {
  const auto overlaps = [&](const TableFile& file) {
    return file.range.table == range.table && file.range.first <= range.last &&
           range.first <= file.range.last;
  };
  if (!AreSound(overlaps)) return false;
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.exclusive_manual_compaction = false;  // or else writes would stall behind a long compaction
  options.canceled = &stopping_;
  const rocksdb::Slice first = ToSlice(range.first);
  const rocksdb::Slice last = ToSlice(range.last);
  const bool is_done =
      instance_.db().CompactRange(options, instance_.family(range.table), &first, &last).ok();
  // An automatic compaction may have ended while CompactRange kept its inputs alive. These would stay until
  // RocksDB's next job, which may never come.
  RouseDatabase(&instance_.db());
  return is_done;
}

bool ManualCompactor::SpreadLevelZero(Table table) {
  rocksdb::ColumnFamilyHandle* const handle = instance_.family(table);
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // as the family's options say
  options.output_file_size_limit = instance_.sizes().file_bytes;
  const auto is_oversized = [&](const auto& file) {
    return file.size > instance_.sizes().write_buffer_bytes;
  };
  while (true) {
    rocksdb::ColumnFamilyMetaData family;
    instance_.db().GetColumnFamilyMetaData(handle, &family);
    const auto& files = family.levels.front().files;  // the newest comes first
    const int level = DeepestFreeLevel(family);
    if (level == 0 || std::ranges::none_of(files, is_oversized)) return true;
    // The oldest files must go first. Small ones go along, so that they use up no level.
    const auto moved = std::find_if(files.rbegin(), files.rend(), is_oversized);
    const auto is_input = [&](const TableFile& file) {
      return std::any_of(files.rbegin(), moved + 1,
                         [&](const auto& f) { return f.file_number == file.number; });
    };
    if (!AreSound(is_input) || !instance_.db().CompactFiles(options, handle, {moved->name}, level).ok())
      return false;
  }
}

// RocksDB has no call for this, but does both when deletions are enabled again. The calls nest, so a
// checkpoint that is being made keeps its files.
void RouseDatabase(rocksdb::DB* db) {
  if (!db->DisableFileDeletions().ok()) return;
#if ROCKSDB_MAJOR < 9
  db->EnableFileDeletions(/*force=*/false).PermitUncheckedError();
#else
  db->EnableFileDeletions().PermitUncheckedError();
#endif
}

uint64_t StoredBytes(RocksInstance* instance, Table table, std::string_view first, std::string_view end) {
  const rocksdb::Range range(ToSlice(first), ToSlice(end));
  uint64_t bytes = 0;
  instance->db().GetApproximateSizes(instance->family(table), &range, 1, &bytes).PermitUncheckedError();
  return bytes;
}

}  // namespace orrery::storage
