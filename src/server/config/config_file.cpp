#include "server/config/config_file.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <tuple>
#include <utility>

#include "orrery/base/folder_sync.h"
#include "orrery/base/system_error.h"
#include "orrery/base/words.h"
#include "orrery/commands/command_table.h"
#include "server/config/declared_users.h"
#include "server/config/file_directives.h"
#include "server/config/setting.h"
#include "server/config/version.h"

namespace orrery::server {
namespace {

constexpr int kIncludeDepthMax = 16;
constexpr std::string_view kWildcards = "*?[";
/// Windows editors put this at the start of UTF-8 files.
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

std::string_view Trim(std::string_view line) {
  const auto is_blank = [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; };
  while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
  while (!line.empty() && is_blank(line.back())) line.remove_suffix(1);
  return line;
}

constexpr auto Is = commands::EqualsIgnoringCase;

/// Other lists need a value, because an unset variable must not leave a node without its `seeds`.
bool MayLackValue(std::string_view setting) {
  return setting == "save" || setting == "latency-tracking-info-percentiles";
}

Status LineError(int number, std::string_view line, std::string_view reason) {
  return Status::Invalid("\n*** FATAL CONFIG FILE ERROR (Orrery " + std::string(kReleaseVersion) +
                         ") ***\nReading the configuration file, at line " + std::to_string(number) +
                         "\n>>> '" + std::string(line) + "'\n" + std::string(reason) + "\n");
}

Status FileError(const std::string& what, const std::string& path, int error = errno) {
  return SystemError(what + " '" + path + "'", error);
}

Status WriteAndSync(int fd, std::string_view text, const std::string& path) {
  while (!text.empty()) {
    const ssize_t n = write(fd, text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return FileError("can't write", path);
    text.remove_prefix(static_cast<size_t>(n));
  }
  return fsync(fd) == 0 ? Status::Ok() : FileError("can't sync", path);
}

std::vector<std::string> FindFiles(const std::filesystem::path& folder, const std::string& pattern) {
  std::string escaped;
  for (const char c : folder.string()) {
    if (c == '\\' || kWildcards.contains(c)) escaped += '\\';
    escaped += c;
  }
  glob_t found{};
  std::vector<std::string> paths;
  if (glob((std::filesystem::path(escaped) / pattern).c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

/// Only root may give a file away, so a failure to do that does not count.
Status TakePermissions(int fd, const std::string& from_path) {
  struct stat old{};
  if (stat(from_path.c_str(), &old) != 0) return Status::Ok();  // mkostemp has allowed only the owner
  if (fchown(fd, old.st_uid, old.st_gid) != 0) std::ignore = fchown(fd, static_cast<uid_t>(-1), old.st_gid);
  return fchmod(fd, old.st_mode & 0777) == 0 ? Status::Ok() : FileError("can't keep the mode of", from_path);
}

}  // namespace

Status ConfigReader::ReadText(std::string_view text) {
  if (Status s = ReadLines(text); !s.ok()) return s;
  if (depth_ > 0) return Status::Ok();
  for (const UserLine& user : std::exchange(users_, {})) {
    const std::string error = DeclareUser(user.words, &config_);
    if (!error.empty()) return LineError(user.number, HarmlessUserLine(user.words), error);
  }
  return Status::Ok();
}

Status ConfigReader::ReadLines(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF"))
    return LineError(1, "", "This file is UTF-16, as PowerShell writes it. Save it as UTF-8");
  int number = 0;
  while (!text.empty()) {
    const size_t end = text.find('\n');
    const std::string_view line = Trim(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    ++number;
    if (line.empty() || line.front() == '#') continue;
    if (Status s = ReadLine(line, number); !s.ok()) return s;
  }
  return Status::Ok();
}

Status ConfigReader::ReadLine(std::string_view line, int number) {
  std::vector<std::string> words;
  if (!SplitWords(line, &words)) return LineError(number, line, "Unbalanced quotes in configuration line");
  if (words.empty()) return Status::Ok();
  if (Is(words[0], "include") && words.size() == 2) {
    if (Status s = ReadIncludes(words[1]); !s.ok()) {
      return s.code() == StatusCode::kInvalid ? s : LineError(number, line, s.message());
    }
    return Status::Ok();
  }
  if (Is(words[0], "user") && words.size() > 1) {
    users_.push_back({{words.begin() + 1, words.end()}, number});
    return Status::Ok();
  }
  if (const auto error = ReadFileDirective(words, &config_)) {
    return error->empty() ? Status::Ok() : LineError(number, line, *error);
  }
  const Setting* setting = FindSetting(words[0]);
  if (setting == nullptr) return LineError(number, line, "Bad directive or wrong number of arguments");
  if (words.size() == 1 && MayLackValue(setting->name)) words.emplace_back();
  const std::string error = ApplySetting(*setting, std::span(words).subspan(1), &config_);
  if (!error.empty()) return LineError(number, line, error);
  seen_.emplace_back(setting->name);
  return Status::Ok();
}

Status ConfigReader::ReadIncludes(const std::string& pattern) {
  if (depth_ >= kIncludeDepthMax) return Status::IoError("files include each other too deeply");
  // Redis enters `dir` when it reads that line. Orrery 0.2 has looked only where the process started.
  const std::filesystem::path start = config_.start_folder;
  std::vector<std::string> paths = FindFiles(start / config_.dir, pattern);
  if (paths.empty()) paths = FindFiles(start, pattern);
  // Reading a missing file gives the reason.
  if (paths.empty() && pattern.find_first_of(kWildcards) == std::string::npos) paths.push_back(pattern);
  for (const std::string& path : paths) {
    ++depth_;
    Status s = ReadFile(path);
    --depth_;
    if (!s.ok()) return s;
  }
  return Status::Ok();
}

Status ConfigReader::ReadFile(const std::string& path) {
  Result<std::string> text = ReadWholeFile(path);
  return text.ok() ? ReadText(*text) : text.status();
}

Result<std::string> ReadWholeFile(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return FileError("Fatal error, can't open config file", path);
  std::ostringstream text;
  text << in.rdbuf();
  if (in.bad() || (in.fail() && !in.eof())) {
    return FileError("Fatal error, can't read config file", path, EIO);
  }
  std::string lines = text.str();
  // With only carriage returns, a comment in the first line would hide all settings.
  if (!lines.contains('\n')) std::replace(lines.begin(), lines.end(), '\r', '\n');
  return lines;
}

Status ReplaceFile(const std::string& path, std::string_view text) {
  std::string temporary = path + ".XXXXXX";
  const int fd = mkostemp(temporary.data(), O_CLOEXEC);
  if (fd < 0) return FileError("can't create", temporary);
  Status written = WriteAndSync(fd, text, temporary);
  if (written.ok()) written = TakePermissions(fd, path);
  close(fd);
  if (written.ok() && rename(temporary.c_str(), path.c_str()) != 0)
    written = FileError("can't replace", path);
  if (!written.ok()) {
    unlink(temporary.c_str());
    return written;
  }
  return SyncFolderOf(path);
}

}  // namespace orrery::server
