#include "storage/rocks/damage/read_only_database.h"

#include <rocksdb/table.h>

#include <algorithm>
#include <string>

#include "storage/rocks/rocks_instance.h"
#include "storage/rocks/rocks_options.h"

namespace orrery::storage {

Result<std::unique_ptr<ReadOnlyDatabase>> ReadOnlyDatabase::Open(const RocksOptions& options, Use use) {
  rocksdb::DBOptions db_options = MakeDbOptions(options, nullptr);
  if (options.env != nullptr) db_options.env = options.env;
  db_options.paranoid_checks = use == Use::kReadData;
  // Without filters and a cache, RocksDB opens a file even if parts of its filter or index are damaged.
  rocksdb::BlockBasedTableOptions plain;
  plain.no_block_cache = true;
  auto families = MakeFamilies(options, nullptr);
  for (auto& family : families) family.options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(plain));
  // The database of an earlier version lacks some of today's families.
  if (std::vector<std::string> names; rocksdb::DB::ListColumnFamilies(db_options, options.path, &names).ok())
    std::erase_if(families, [&](const auto& family) { return !std::ranges::contains(names, family.name); });
  std::unique_ptr<ReadOnlyDatabase> database(new ReadOnlyDatabase());
  rocksdb::DB* db = nullptr;
  const rocksdb::Status opened =
      rocksdb::DB::OpenForReadOnly(db_options, options.path, families, &database->families_, &db);
  if (!opened.ok()) return Status::Corruption(opened.ToString());
  database->db_.reset(db);
  return database;
}

ReadOnlyDatabase::~ReadOnlyDatabase() {
  for (rocksdb::ColumnFamilyHandle* family : families_)
    db_->DestroyColumnFamilyHandle(family).PermitUncheckedError();
}

rocksdb::ColumnFamilyHandle* ReadOnlyDatabase::family(Table table) const {
  return *std::ranges::find(families_, FamilyName(table), &rocksdb::ColumnFamilyHandle::GetName);
}

}  // namespace orrery::storage
