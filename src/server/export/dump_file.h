#pragma once

#include <cstdint>
#include <filesystem>

#include "orrery/base/node_id.h"
#include "server/export/rdb_file.h"
#include "server/process/log.h"

namespace orrery::server {

/// Reads the first bytes of the file.
bool IsExportOfOrrery(const std::filesystem::path& path);

/// The file that SAVE writes, usually dump.rdb. It replaces an earlier export of this node. A file of Redis
/// or of another node may hold data that was never imported, so it only gets another name.
class DumpFile final : public RdbFile {
 public:
  DumpFile(const std::filesystem::path& path, NodeId self, uint64_t reserve_bytes, Log* log);

 private:
  void BeforeCreation() override;
  Status BeforeNaming() override;

  const NodeId self_;
  Log& log_;
};

}  // namespace orrery::server
