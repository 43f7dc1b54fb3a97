#include "server/export/dump_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <optional>

#include "orrery/base/system_error.h"
#include "server/export/cluster_export.h"

namespace orrery::server {
namespace {

bool HeaderHas(const std::filesystem::path& path, std::string_view text) {
  constexpr size_t kHeaderBytes = 96;
  std::string header(kHeaderBytes, '\0');
  std::ifstream(path, std::ios::binary).read(header.data(), kHeaderBytes);
  return header.contains(text);
}

std::optional<struct stat> StatOfFile(const std::filesystem::path& path) {
  struct stat facts = {};
  return stat(path.c_str(), &facts) == 0 && S_ISREG(facts.st_mode) ? std::optional(facts) : std::nullopt;
}

// A new dump is as private as the old one, also while it is written.
mode_t ModeAfter(const std::optional<struct stat>& old) {
  return old ? old->st_mode & DEFFILEMODE : DEFFILEMODE;
}

}  // namespace

bool IsExportOfOrrery(const std::filesystem::path& path) {
  return HeaderHas(path, kVersionProperty);
}

DumpFile::DumpFile(const std::filesystem::path& path, NodeId self, uint64_t reserve_bytes, Log* log)
    : RdbFile({.folder = path.parent_path(),
               .name = path.filename(),
               .hidden_name = ".partial-dump.rdb",
               .mode = ModeAfter(StatOfFile(path)),
               .reserve_bytes = reserve_bytes}),
      self_(self),
      log_(*log) {}

void DumpFile::BeforeCreation() {
  unlink(hidden_path().c_str());
}

Status DumpFile::BeforeNaming() {
  const auto old = StatOfFile(path());
  if (!old) return Status::Ok();
  chmod(hidden_path().c_str(), ModeAfter(old));
  if (old->st_size == 0 || HeaderHas(path(), self_.ToHex())) return Status::Ok();
  std::string kept;
  for (time_t stamp = old->st_mtime; kept.empty() || access(kept.c_str(), F_OK) == 0; ++stamp)
    kept = fmt::format("{}.kept-{}", path().string(), stamp);
  if (rename(path().c_str(), kept.c_str()) != 0) return SystemError("cannot rename " + path().string());
  log_.Warning("Another server wrote {}. That file is now {}", path().string(), kept);
  return Status::Ok();
}

}  // namespace orrery::server
