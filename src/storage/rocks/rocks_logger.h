#pragma once

#include <rocksdb/env.h>

#include <functional>
#include <memory>
#include <string_view>

namespace orrery::storage {

/// A logger that passes RocksDB's warnings and errors to `log`, line by line, or drops them if `log` is
/// empty. It never uses a log file: on a full disk, a second write after the first error would make RocksDB
/// abort (see LogFiles).
std::shared_ptr<rocksdb::Logger> MakeRocksLogger(std::function<void(std::string_view)> log);

}  // namespace orrery::storage
