#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "orrery/base/packed_strings.h"
#include "storage/resident/entries.h"
#include "storage/resident/row_journal.h"

namespace orrery::storage::resident {

/// The latest puts and deletions of Table::kExpiry. No command reads these keys first, so nothing has
/// prefetched their entries. In a group, their cache misses overlap. The store must call Apply before
/// anything can see the table.
class DelayedChanges {
 public:
  static constexpr Table kTable = Table::kExpiry;
  /// hash: HashEntry of the change's key.
  using ApplyOne = std::function<void(const Change& change, uint64_t hash)>;

  DelayedChanges(const Entries* entries, ApplyOne apply) : entries_(*entries), apply_(std::move(apply)) {}

  bool empty() const { return size() == 0; }
  /// Copies the change, and applies the group if it is full.
  void Add(const Change& change);
  void Apply();
  void Drop() { keys_and_values_.Clear(); }

 private:
  static constexpr size_t kChangesMax = 32;
  static constexpr size_t kBytesMax = size_t{16} << 10;

  struct Delayed {
    Change::Kind kind = Change::Kind::kPut;
    uint64_t hash = 0;
  };

  size_t size() const { return keys_and_values_.size() / 2; }
  std::string_view KeyOf(size_t i) const { return keys_and_values_[2 * i]; }
  std::string_view ValueOf(size_t i) const { return keys_and_values_[2 * i + 1]; }

  const Entries& entries_;
  const ApplyOne apply_;
  std::array<Delayed, kChangesMax> changes_;
  PackedStrings keys_and_values_;
};

}  // namespace orrery::storage::resident
