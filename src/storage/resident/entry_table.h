#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "orrery/storage/row_key.h"
#include "storage/batch/pending_batch.h"
#include "storage/resident/entry.h"

namespace orrery::storage::resident {

/// The hash of a key's string, and of its summary in Table::kIndex. A request prefetches it before its type
/// is known, and so gets whichever exists. order: KeyOrder, which is a hash already.
inline uint64_t HashOfKey(SlotId slot, uint8_t db, uint64_t order) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  return (order + (uint64_t{slot} << 8 | db) * kOdd) * kOdd;
}

inline uint64_t HashEntry(Table table, std::string_view key) {
  const bool is_string = table == Table::kRows && key.ends_with(kEndOfStringRowKey);
  const bool is_summary = table == Table::kIndex && key.ends_with(kEndOfStringRowKey.substr(0, 2));
  if (!is_string && !is_summary) return HashRow(table, key);
  // An element may end in the same way.
  const std::string_view prefix =
      key.substr(kSlotPrefixBytes, key.size() - kSlotPrefixBytes - (is_string ? 1 : 0));
  if (prefix.empty() || KeyPrefixSize(prefix) != prefix.size()) return HashRow(table, key);
  return HashOfKey(LeadingSlot(key), static_cast<uint8_t>(prefix[0]), OrderOfRow(prefix));
}

/// Finds entries by their keys. It does not own them.
///
/// It is a hash table of our own, because a turn prefetches an entry by its hash alone, and because a table
/// of millions must not grow in one step. So it has many parts that grow on their own, each with linear
/// probing (Knuth, "The Art of Computer Programming", vol. 3, section 6.4). All parts fill at the same rate.
/// They begin with different sizes, or they would all grow within a few turns.
class EntryTable {
 public:
  /// hash: HashEntry(table, key), here and below.
  Entry* Find(Table table, std::string_view key, uint64_t hash) const;
  /// REQUIRES: the table has no entry with this key.
  void Insert(Entry* entry, uint64_t hash);
  /// REQUIRES: the table has the entry.
  void Erase(const Entry* entry, uint64_t hash);
  size_t size() const { return size_; }

  void PrefetchBucket(uint64_t hash) const;
  /// Call this once the bucket has arrived.
  void PrefetchEntry(uint64_t hash) const;

 private:
  static constexpr int kPartBits = 7;

  struct Bucket {
    uint64_t hash = 0;
    Entry* entry = nullptr;
  };
  struct Part {
    size_t First(uint64_t hash) const { return uint64_t{static_cast<uint32_t>(hash)} * buckets.size() >> 32; }
    size_t After(size_t at) const { return at + 1 < buckets.size() ? at + 1 : 0; }
    size_t Distance(size_t from, size_t to) const { return to + (to < from ? buckets.size() : 0) - from; }
    void Place(const Bucket& bucket);
    void Resize(size_t count);

    std::vector<Bucket> buckets;  // none, or its first size times a power of two
    size_t size = 0;
  };

  static size_t PartNumber(uint64_t hash) { return hash >> (64 - kPartBits); }
  static size_t FirstSize(uint64_t hash) { return (size_t{1} << kPartBits) + PartNumber(hash); }
  const Part& PartOf(uint64_t hash) const { return parts_[PartNumber(hash)]; }
  Part& PartOf(uint64_t hash) { return parts_[PartNumber(hash)]; }

  std::array<Part, size_t{1} << kPartBits> parts_;
  size_t size_ = 0;
};

}  // namespace orrery::storage::resident
