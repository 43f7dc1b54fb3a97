#pragma once

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orrery/rdb/reader.h"

namespace orrery::importer {

/// The files of one import, in order. They stay open and keep their first size, so every pass reads the same
/// bytes even if a running Redis appends to them or replaces them. Error messages are for the user.
class SourceFiles {
 public:
  struct Position {
    uint64_t bytes = 0;  ///< read so far, of all files
    bool is_in_log = false;
  };
  using Visitor = std::function<Status(rdb::Item, const Position&)>;

  /// `path` is a data file, an append-only directory or its manifest.
  static Result<SourceFiles> Open(const std::string& path);

  uint64_t bytes() const { return bytes_; }
  /// Stops at the first error of a file or of the visitor.
  Status Read(const Visitor& visit) const;

 private:
  struct File {
    std::string path;
    std::shared_ptr<std::FILE> stream;
    uint64_t bytes = 0;
  };

  Status Add(const std::string& path);
  Status ReadFile(const File& file, uint64_t bytes_before, const Visitor& visit) const;

  std::vector<File> files_;
  uint64_t bytes_ = 0;
};

}  // namespace orrery::importer
