#pragma once

#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <string_view>

#include "orrery/base/status.h"

namespace orrery::storage {

inline rocksdb::Slice ToSlice(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}
inline std::string_view ToView(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

/// Whether stored bytes are lost for good: they are wrong, or their file is missing.
inline bool IsDamage(const rocksdb::Status& status) {
  return status.IsCorruption() || status.IsPathNotFound();
}

/// The same for the status of a read. This includes bytes that the disk cannot return (EIO), which RocksDB
/// reports only in the status's text.
inline bool IsDamagedRead(const rocksdb::Status& status) {
  return IsDamage(status) || (status.IsIOError() && status.ToString().ends_with(std::strerror(EIO)));
}

/// Converts a status of RocksDB to our codes. doing: the operation, for the log.
/// REQUIRES: the status is not "not found", which is not an error.
inline Status FromRocks(const rocksdb::Status& status, std::string_view doing) {
  if (status.ok()) return Status::Ok();
  std::string message = std::string(doing) + ": " + status.ToString();
  if (IsDamage(status)) return Status::Corruption(std::move(message));
  if (status.IsNoSpace() || status.subcode() == rocksdb::Status::kSpaceLimit)
    return Status::Full(std::move(message));
  if (status.IsInvalidArgument() || status.IsNotSupported()) return Status::Invalid(std::move(message));
  return Status::IoError(std::move(message));
}

/// The same for the status of a read.
inline Status FromRead(const rocksdb::Status& status, std::string_view doing) {
  if (!IsDamagedRead(status)) return FromRocks(status, doing);
  return Status::Corruption(std::string(doing) + ": " + status.ToString());
}

}  // namespace orrery::storage
