#pragma once

#include <cstdint>
#include <filesystem>

#include "server/export/rdb_file.h"
#include "server/process/log.h"

namespace orrery::server {

/// Reads the first bytes of the file.
bool IsExportOfOrrery(const std::filesystem::path& path);

/// The file that SAVE writes, usually dump.rdb. It replaces an earlier export. A file that Redis has written
/// may hold data that nobody has imported, so it only gets another name.
class DumpFile final : public RdbFile {
 public:
  DumpFile(const std::filesystem::path& path, uint64_t reserve_bytes, Log* log);

 private:
  void BeforeCreation() override;
  Status BeforeNaming() override;

  Log& log_;
};

}  // namespace orrery::server
