#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "orrery/base/big_endian.h"
#include "orrery/storage/row_key.h"
#include "storage/batch/rank.h"
#include "storage/resident/entry.h"

namespace orrery::storage::resident {

/// All keys of an Order have the same slot, so their heads leave it out.
using Rank = storage::Rank<uint32_t>;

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
  std::string_view key() const { return entry_->key(); }
  operator Entry*() const { return entry_; }
  Entry* operator->() const { return entry_; }

 private:
  Rank rank_;
  Entry* entry_;
};

}  // namespace orrery::storage::resident
