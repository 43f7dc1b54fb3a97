#include "server/export/backup_file.h"

#include <fmt/chrono.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "orrery/base/system_error.h"

namespace orrery::server {
namespace {

constexpr std::string_view kBackupPrefix = "orrery-";
constexpr std::string_view kHiddenBackupPrefix = ".partial-orrery-";

/// These sort by time.
std::string BackupStamp(uint64_t unix_ms) {
  return fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(static_cast<std::time_t>(unix_ms / 1000)));
}

std::string SuffixOf(const BackupFile::Series& series) {
  return fmt::format("-{:08x}.rdb", series.id >> 32);
}

/// Sorted by name.
std::vector<std::filesystem::path> FilesNamed(const std::filesystem::path& folder, std::string_view prefix,
                                              std::string_view suffix) {
  std::vector<std::filesystem::path> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    if (name.starts_with(prefix) && name.ends_with(suffix)) paths.push_back(it->path());
  }
  std::ranges::sort(paths);
  return paths;
}

}  // namespace

BackupFile::BackupFile(const Series& series, uint64_t unix_ms, uint64_t reserve_bytes, Log* log)
    : RdbFile({.folder = series.folder,
               .name = fmt::format("{}{}{}", kBackupPrefix, BackupStamp(unix_ms), SuffixOf(series)),
               .hidden_name = fmt::format("{}{}{}", kHiddenBackupPrefix, unix_ms, SuffixOf(series)),
               .mode = S_IRUSR | S_IWUSR | S_IRGRP,
               .reserve_bytes = reserve_bytes}),
      series_(series),
      log_(*log) {}

void BackupFile::BeforeCreation() {
  mkdir(folder().c_str(), S_IRWXU | S_IRGRP | S_IXGRP);  // if it is still missing, the creation says so
  for (const auto& hidden : FilesNamed(folder(), kHiddenBackupPrefix, SuffixOf(series_))) {
    if (!IsBeingWritten(hidden)) unlink(hidden.c_str());
  }
}

void BackupFile::AfterNaming() {
  std::vector<std::filesystem::path> others = FilesNamed(folder(), kBackupPrefix, SuffixOf(series_));
  std::erase(others, path());
  for (size_t i = 0; i + series_.keep <= others.size(); ++i) {
    if (unlink(others[i].c_str()) != 0)
      return log_.Warning("backup: {}", SystemError("cannot delete " + others[i].string()).message());
  }
}

}  // namespace orrery::server
