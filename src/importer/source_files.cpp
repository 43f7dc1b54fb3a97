#include "importer/source_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "importer/manifest.h"
#include "orrery/base/system_error.h"
#include "orrery/rdb/file_reader.h"

namespace orrery::importer {
namespace {

using Paths = std::vector<std::string>;

constexpr size_t kSourceReadBytes = size_t{64} << 10;

Result<Paths> FilesInManifest(const std::filesystem::path& manifest) {
  std::ifstream in(manifest);
  if (!in) return SystemError("Cannot open " + manifest.string());
  Result<Paths> paths = ParseManifest(in);
  if (!paths.ok()) return Status::Invalid(manifest.string() + ": " + paths.status().message());
  for (std::string& path : *paths) path = manifest.parent_path() / path;
  return paths;
}

/// One part of a log, such as appendonly.aof.1.base.rdb, would silently give old or partial data.
Result<Paths> SingleFile(const std::filesystem::path& path) {
  const auto manifest = path.parent_path() / (path.stem().stem().stem().string() + ".manifest");
  const Result<Paths> parts = FilesInManifest(manifest);
  if (!parts.ok() || !std::ranges::contains(*parts, path.string())) return Paths{path.string()};
  return Status::Invalid(path.string() + " is only one part of a log. Import " + manifest.string() +
                         ", or copy the file elsewhere to import it alone");
}

Result<Paths> FilesAt(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error))
    return path.ends_with(".manifest") ? FilesInManifest(path) : SingleFile(path);
  Paths manifests;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    const std::string name = entry.path().filename();
    if (name.ends_with(".manifest") && !name.starts_with("temp-") && !name.starts_with('.'))
      manifests.push_back(entry.path());
  }
  if (error) return Status::IoError("Cannot open " + path + ": " + error.message());
  if (manifests.size() == 1) return FilesInManifest(manifests[0]);
  return Status::Invalid(
      path + (manifests.empty()
                  ? " has no manifest. Name an RDB file, an append-only file or Redis's appendonlydir"
                  : " has several manifests. Name one of them"));
}

}  // namespace

Result<SourceFiles> SourceFiles::Open(const std::string& path) {
  const Result<Paths> paths = FilesAt(path);
  if (!paths.ok()) return paths.status();
  SourceFiles source;
  for (const std::string& file : *paths) {
    if (Status status = source.Add(file); !status.ok()) return status;
  }
  if (source.bytes_ == 0) return Status::Invalid(path + " is empty");
  return source;
}

Status SourceFiles::Add(const std::string& path) {
  // Opening a pipe could block forever.
  if (std::error_code error; std::filesystem::is_fifo(path, error))
    return Status::Invalid(path + " is a pipe, but the import reads its input twice. Save it to a file");
  std::FILE* opened = std::fopen(path.c_str(), "rb");
  if (opened == nullptr) return SystemError("Cannot open " + path);
  const std::shared_ptr<std::FILE> stream(opened, [](std::FILE* file) { std::fclose(file); });
  struct stat facts = {};
  if (fstat(fileno(opened), &facts) != 0 || !S_ISREG(facts.st_mode))
    return Status::Invalid(path + " is not a regular file");
  if (facts.st_size == 0 && path.ends_with(".rdb")) return Status::Invalid(path + " is empty");
  files_.push_back({path, stream, static_cast<uint64_t>(facts.st_size)});
  bytes_ += files_.back().bytes;
  return Status::Ok();
}

Status SourceFiles::Read(const Visitor& visit) const {
  uint64_t bytes_before = 0;
  for (const File& file : files_) {
    if (Status status = ReadFile(file, bytes_before, visit); !status.ok()) return status;
    bytes_before += file.bytes;
  }
  return Status::Ok();
}

Status SourceFiles::ReadFile(const File& file, uint64_t bytes_before, const Visitor& visit) const {
  rdb::FileReader reader;
  std::string buffer;
  for (uint64_t offset = 0; offset < file.bytes;) {
    buffer.resize(std::min<uint64_t>(kSourceReadBytes, file.bytes - offset));
    const ssize_t got =
        pread(fileno(file.stream.get()), buffer.data(), buffer.size(), static_cast<off_t>(offset));
    if (got < 0) return SystemError("Cannot read " + file.path);
    if (got == 0) return Status::IoError(file.path + " has shrunk");
    offset += static_cast<uint64_t>(got);
    reader.Feed({buffer.data(), static_cast<size_t>(got)});
    while (auto item = reader.Next()) {
      if (Status status = visit(std::move(*item), {bytes_before + offset, reader.is_in_log()}); !status.ok())
        return status;
    }
    if (!reader.status().ok()) return Status::Invalid(file.path + ": " + reader.status().message());
  }
  // A crash of Redis can cut off only the last log.
  const uint64_t unfinished = reader.unfinished_bytes();
  if (reader.is_in_snapshot() || (unfinished > 0 && &file != &files_.back())) {
    const std::string place = reader.is_in_snapshot() ? " (" + reader.PlaceInSnapshot() + ")" : "";
    return Status::Invalid(file.path + ": the file is cut off or damaged" + place);
  }
  if (unfinished == 0) return Status::Ok();
  const std::string what = "an unfinished command or transaction in the last " + std::to_string(unfinished) +
                           " bytes of " + file.path;
  return visit({rdb::Item::Kind::kSkipped, 0, {what}}, {bytes_, true});
}

}  // namespace orrery::importer
