#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// A larger value never stays in memory, whatever the ResidentLimits are.
inline constexpr size_t kResidentValueBytesMax = size_t{16} << 20;
/// The usual size of a RowStore::ReadSoon. One thread reads a group, so its slots wait for each other.
/// Smaller groups wake more threads.
inline constexpr size_t kReadsPerGroup = 16;

/// One read of RowStore::ReadSoon: a key, or the first keys with a prefix.
struct DiskRead {
  enum class Outcome : uint8_t {
    kNothing,  ///< it has failed, or was not worth another thread
    kPart,     ///< more keys with the prefix may follow
    kAll,
  };

  Table table = Table::kRows;
  std::string key;
  size_t rows_max = 0;                   ///< 0: only this key. Otherwise `key` is a prefix.
  size_t bytes_max = size_t{256} << 10;  ///< a walk ends once its keys and values have this size
  /// If this key is missing, the reads right after it that have this prefix are not worth making. Empty:
  /// none.
  std::string children = {};
  bool only_fills_caches = false;  ///< the outcome does not matter
  std::string from = {};           ///< where such a walk begins, if not at its prefix
  uint64_t skips_max = kAllSkips;  ///< a walk may give up after this many deleted keys in a row

  Outcome outcome = Outcome::kNothing;
  std::optional<std::string> value = std::nullopt;             ///< of a single key
  std::vector<std::pair<std::string, std::string>> rows = {};  ///< of a prefix

  bool is_walk() const { return rows_max > 0; }
  const std::string& start() const { return from.empty() ? key : from; }
  /// Fills in the outcome of a walk.
  void TakeRows(Cursor* cursor) {
    size_t bytes = 0;
    for (size_t i = 0; cursor->Valid() && i < rows_max && bytes < bytes_max; ++i, cursor->Next()) {
      if (cursor->value().size() > kResidentValueBytesMax) break;
      if (!only_fills_caches) rows.emplace_back(cursor->key(), cursor->value());
      bytes += cursor->key().size() + cursor->value().size();
    }
    if (cursor->status().ok() && !only_fills_caches)
      outcome = cursor->Valid() ? Outcome::kPart : Outcome::kAll;
  }
};

/// Calls make(DiskRead*) for each read, except those whose parent turns out to be missing.
template <typename Make>
void MakeReads(std::vector<DiskRead>* reads, const Make& make) {
  const DiskRead* missing = nullptr;
  for (DiskRead& read : *reads) {
    if (missing != nullptr && read.key.starts_with(missing->children)) continue;
    make(&read);
    const bool is_missing = read.outcome == DiskRead::Outcome::kAll && !read.value;
    missing = is_missing && !read.children.empty() ? &read : nullptr;
  }
}

}  // namespace orrery::storage
