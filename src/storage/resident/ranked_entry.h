#pragma once

#include <cstdint>
#include <string_view>

#include "orrery/base/check.h"
#include "orrery/storage/row_key.h"
#include "storage/resident/entry.h"

namespace orrery::storage::resident {

/// Of two keys of a slot, the one with the lower rank sorts first. For a row of database 0, it is the start
/// of its key's hash.
inline uint16_t RankOf(std::string_view key) {
  const auto byte = [key](size_t i) {
    return kSlotPrefixBytes + i < key.size() ? static_cast<uint8_t>(key[kSlotPrefixBytes + i]) : 0;
  };
  return byte(0) > 0 ? UINT16_MAX : static_cast<uint16_t>(byte(1) << 8 | byte(2));
}

/// A pointer to an entry, with the key's rank in its unused bits. Most comparisons then need no entry, which
/// would be a cache miss.
class RankedEntry {
 public:
  explicit RankedEntry(Entry* entry) : bits_(reinterpret_cast<uintptr_t>(entry)) {
    ORRERY_CHECK(rank() == 0);
    bits_ |= uint64_t{RankOf(entry->key())} << kAddressBits;
  }

  uint16_t rank() const { return static_cast<uint16_t>(bits_ >> kAddressBits); }
  operator Entry*() const { return reinterpret_cast<Entry*>(bits_ & ((uint64_t{1} << kAddressBits) - 1)); }
  Entry* operator->() const { return *this; }

 private:
  // Linux gives a process higher addresses only if it asks for them.
  static constexpr int kAddressBits = 48;

  uint64_t bits_;
};

}  // namespace orrery::storage::resident
