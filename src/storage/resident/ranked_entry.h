#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "orrery/base/big_endian.h"
#include "orrery/storage/row_key.h"
#include "storage/resident/entry.h"

namespace orrery::storage::resident {

/// Eight bytes that replace a key when a slot's keys are compared. Reading the key itself would be a cache
/// miss.
struct Rank {
  /// The key with the lower head sorts first. For a row, this is its database and the start of its key's
  /// hash.
  uint32_t head = 0;
  /// For a row, its tag and the start of its element. It orders the rows of one key. It may put rows of
  /// different keys into the wrong order, if their heads are equal.
  uint32_t tail = 0;

  auto operator<=>(const Rank&) const = default;
};

inline Rank RankOf(Table table, std::string_view key) {
  constexpr int kAboutASecond = 10;  // in bits
  key.remove_prefix(std::min(kSlotPrefixBytes, key.size()));
  const uint64_t start = ReadBigEndian64(key);
  if (table == Table::kExpiry)
    return {static_cast<uint32_t>(std::min<uint64_t>(start >> kAboutASecond, UINT32_MAX))};
  Rank rank{static_cast<uint32_t>(start >> 32)};
  if (const size_t tag_at = KeyPrefixSize(key); tag_at > 0) {
    for (size_t at = tag_at; at < tag_at + sizeof(rank.tail); ++at)
      rank.tail = rank.tail << 8 | (at < key.size() ? static_cast<uint8_t>(key[at]) : 0);
  }
  return rank;
}

/// A pointer to an entry, with the rank of its key.
class RankedEntry {
 public:
  explicit RankedEntry(Entry* entry) : rank_(RankOf(entry->table(), entry->key())), entry_(entry) {}

  Rank rank() const { return rank_; }
  operator Entry*() const { return entry_; }
  Entry* operator->() const { return entry_; }

 private:
  Rank rank_;
  Entry* entry_;
};

}  // namespace orrery::storage::resident
