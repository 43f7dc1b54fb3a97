#pragma once

#include <rocksdb/db.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/storage/lost_range.h"
#include "orrery/storage/rocks_database.h"

namespace orrery::storage {

class RocksInstance;

/// A table file of a database, as listed in the MANIFEST.
struct TableFile {
  uint64_t number = 0;
  std::string path;
  uint64_t bytes = 0;
  LostRange range;  ///< the range of its keys
  bool is_known_table = true;
};

/// The table files of an open database.
std::vector<TableFile> ListTableFiles(rocksdb::DB* db);
/// Reads the whole file and verifies its checksums. Returns kCorruption if it is damaged or missing. The
/// database need not be open.
Status CheckTableFile(const RocksOptions& options, const TableFile& file);

/// Removes damaged or missing table files from a database, and puts back what can be read of them. It records
/// the ranges of the lost keys on disk, until ForgetLost() is called. Without this, the database would not
/// open, or would fail for good when a compaction reads such a file.
///
/// In the database's folder, it uses the files `orrery-suspect` (damage was reported), `orrery-lost` (the
/// lost ranges) and `orrery-salvage-*` (what must be put back), and the folder `damaged` (the removed files).
class RocksRescue {
 public:
  explicit RocksRescue(const RocksOptions& options) : options_(options) {}

  /// Makes the next opening of the database check its table files. `why` may name damaged ones. May be called
  /// on any thread, whether the database is open or not.
  Status Suspect(std::string_view why, Copies copies = Copies::kUnknown) const;
  bool IsSuspected() const;
  /// Removes the damaged files and returns their number. `why` may name files that are probably damaged, so
  /// that not all have to be read. Fails with kCorruption if the damage cannot be repaired; the message says
  /// what to do. Fails with kIoError if the database is open, perhaps in another process.
  Result<size_t> Run(std::string_view why);
  /// Puts back what Run() has saved, perhaps in an earlier process. Call this after every opening of the
  /// database, before any write.
  Status Restore(RocksInstance* instance);

  /// All recorded ranges.
  Result<std::vector<LostRange>> Lost() const;
  Status ForgetLost() const;
  /// The number of files in the folder `damaged`.
  size_t damaged_files() const;

 private:
  Result<std::vector<TableFile>> List() const;
  std::vector<TableFile> FindDamaged(std::vector<TableFile> files, std::string_view why, Copies copies) const;
  Result<size_t> RunLocked(std::string_view why);
  Status TakeOut(const TableFile& file);
  std::string KeptPath(const TableFile& file) const;
  void DeleteIfShortOfRoom(const std::vector<TableFile>& taken_out) const;
  Status Salvage(const std::vector<TableFile>& files);
  std::string SalvagePrefix(Table table) const;
  void Ingest(RocksInstance* instance, Table table, const std::string& path);
  Status Remember(const std::vector<LostRange>& lost) const;
  Status WriteFile(const std::string& name, std::string_view bytes) const;
  void Log(const std::string& line) const;
  rocksdb::Env* env() const;

  const RocksOptions options_;
  std::optional<std::vector<LostRange>> holes_;  // all that is still lost once the saved files are put back
};

}  // namespace orrery::storage
