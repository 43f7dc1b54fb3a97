#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/storage/lost_range.h"
#include "storage/rocks/damage/read_only_database.h"

namespace orrery::storage {

/// Saves the readable part of damaged table files, before they are removed from their database.
///
/// A copy of a file's entries would not do: it would cover newer values, and lack the deletions. So the
/// salvage reads through the database. It saves the current value of each key that a damaged file has, and a
/// deletion for each key that would come back without these files.
class RocksSalvage {
 public:
  /// The database must still have the files, and must not change. Fails if one of its files does not open.
  static Result<std::unique_ptr<RocksSalvage>> Open(const RocksOptions& options,
                                                    const std::vector<std::string>& damaged_paths);

  /// Writes the entries for the range of one damaged file to `path`, for DB::IngestExternalFile. Creates no
  /// file if there are none. Returns the part of the range from its first to its last unreadable block.
  Result<std::optional<LostRange>> Save(const LostRange& range, const std::string& path) const;

 private:
  class Output;
  enum class Files : uint8_t { kDamaged, kIntact };
  enum class Direction : uint8_t { kForward, kBackward };
  /// RocksDB shows a filter only the properties of a file: the session that wrote it, and its number there.
  using FileId = std::pair<std::string, uint64_t>;

  RocksSalvage(RocksOptions options, std::unique_ptr<ReadOnlyDatabase> database)
      : options_(std::move(options)), database_(std::move(database)) {}

  std::string Reach(rocksdb::ColumnFamilyHandle* family, rocksdb::ReadOptions options, std::string key,
                    Direction direction) const;
  Status SaveUntilDamage(rocksdb::ColumnFamilyHandle* family, const rocksdb::ReadOptions& options,
                         std::string* from, Output* output) const;
  std::unique_ptr<rocksdb::Iterator> Walk(rocksdb::ColumnFamilyHandle* family, rocksdb::ReadOptions options,
                                          Files files) const;

  const RocksOptions options_;
  const std::unique_ptr<ReadOnlyDatabase> database_;
  std::set<FileId> damaged_;
  bool deletes_ranges_ = false;  ///< whether a damaged file has range deletions
};

}  // namespace orrery::storage
