#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/row_store.h"

namespace orrery::storage {

/// One read of RowStore::ReadSoon: a key, or the first keys with a prefix.
struct DiskRead {
  enum class Outcome : uint8_t {
    kNothing,  ///< it has failed, or was not worth another thread
    kPart,     ///< more keys with the prefix may follow
    kAll,
  };

  Table table = Table::kRows;
  std::string key;
  size_t rows_max = 0;  ///< 0: only this key. Otherwise `key` is a prefix.

  Outcome outcome = Outcome::kNothing;
  std::optional<std::string> value = std::nullopt;             ///< of a single key
  std::vector<std::pair<std::string, std::string>> rows = {};  ///< of a prefix

  bool is_walk() const { return rows_max > 0; }
  /// Fills in the outcome of a walk.
  void TakeRows(Cursor* cursor) {
    constexpr size_t kBytesMax = size_t{256} << 10;
    constexpr size_t kValueBytesMax = size_t{16} << 20;  // memory would not keep a larger one
    for (size_t bytes = 0; cursor->Valid() && rows.size() < rows_max && bytes < kBytesMax; cursor->Next()) {
      if (cursor->value().size() > kValueBytesMax) break;
      rows.emplace_back(cursor->key(), cursor->value());
      bytes += cursor->value().size();
    }
    if (cursor->status().ok()) outcome = cursor->Valid() ? Outcome::kPart : Outcome::kAll;
  }
};

}  // namespace orrery::storage
