#pragma once

#include <cstdint>
#include <string>

#include "server/export/rdb_file.h"
#include "server/process/log.h"

namespace orrery::server {

/// One backup of a series. Once it has its name, the oldest ones beyond `keep` are deleted.
class BackupFile final : public RdbFile {
 public:
  struct Series {
    std::string folder;
    uint64_t id = 0;
    uint32_t keep = 1;
  };

  BackupFile(const Series& series, uint64_t unix_ms, uint64_t reserve_bytes, Log* log);

 private:
  void BeforeCreation() override;
  void AfterNaming() override;

  const Series series_;
  Log& log_;
};

}  // namespace orrery::server
