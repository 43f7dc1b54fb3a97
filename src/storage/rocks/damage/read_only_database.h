#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/storage/rocks_database.h"

namespace orrery::storage {

/// A damaged database that is open for reading.
class ReadOnlyDatabase {
 public:
  enum class Use : uint8_t {
    kListFiles,  ///< opens even if table files are missing, but replays the log past its holes
    kReadData,   ///< has the data that an ordinary opening would have
  };
  static Result<std::unique_ptr<ReadOnlyDatabase>> Open(const RocksOptions& options, Use use);
  ~ReadOnlyDatabase();
  ReadOnlyDatabase(const ReadOnlyDatabase&) = delete;
  ReadOnlyDatabase& operator=(const ReadOnlyDatabase&) = delete;

  rocksdb::DB& db() { return *db_; }
  /// REQUIRES: the database has the table.
  rocksdb::ColumnFamilyHandle* family(Table table) const;

 private:
  ReadOnlyDatabase() = default;

  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> families_;
};

}  // namespace orrery::storage
