#include "server/export/dump_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

#include "orrery/base/system_error.h"
#include "server/export/cluster_export.h"

namespace orrery::server {

bool IsExportOfOrrery(const std::filesystem::path& path) {
  constexpr size_t kHeaderBytes = 32;
  std::string header(kHeaderBytes, '\0');
  std::ifstream(path, std::ios::binary).read(header.data(), kHeaderBytes);
  return header.find(kVersionProperty) != std::string::npos;
}

DumpFile::DumpFile(const std::filesystem::path& path, uint64_t reserve_bytes, Log* log)
    : RdbFile({.folder = path.parent_path(),
               .name = path.filename(),
               .hidden_name = ".partial-dump.rdb",
               .mode = DEFFILEMODE,
               .reserve_bytes = reserve_bytes}),
      log_(*log) {}

void DumpFile::BeforeCreation() {
  unlink(hidden_path().c_str());
}

Status DumpFile::BeforeNaming() {
  struct stat old = {};
  if (stat(path().c_str(), &old) != 0 || !S_ISREG(old.st_mode)) return Status::Ok();
  if (old.st_size == 0 || IsExportOfOrrery(path())) return Status::Ok();
  const std::string kept = fmt::format("{}.redis-{}", path().string(), old.st_mtime);
  if (rename(path().c_str(), kept.c_str()) != 0) return SystemError("cannot rename " + path().string());
  log_.Warning("Another server wrote {}. That file is now {}", path().string(), kept);
  return Status::Ok();
}

}  // namespace orrery::server
