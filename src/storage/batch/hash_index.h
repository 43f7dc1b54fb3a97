#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "orrery/base/prefetch.h"

namespace orrery::storage {

/// Finds entries by the hash of their key. The owner stores the entries and compares the keys. The index has
/// only pairs of a short hash and an id, with eight bytes each, and uses open addressing with linear probing.
/// A lookup therefore touches one cache line here and one for the entry. Used on one thread.
class HashIndex {
 public:
  static constexpr uint32_t kNone = UINT32_MAX;

  /// The id of an entry with this hash for which is_match(id) is true, or kNone. is_match must compare the
  /// keys, because it may be called for entries with another hash.
  template <typename IsMatch>
  uint32_t Find(uint64_t hash, const IsMatch& is_match) const {
    if (cells_.empty()) return kNone;
    const uint32_t tag = TagOf(hash);
    for (size_t i = HomeOf(tag);; i = Following(i)) {
      const Cell& cell = cells_[i];
      if (cell.id == kNone) return kNone;
      if (cell.tag == tag && is_match(cell.id)) return cell.id;
    }
  }

  /// Prefetches the memory that Find reads first.
  void Prefetch(uint64_t hash) const {
    if (!cells_.empty()) PrefetchBytes(&cells_[HomeOf(TagOf(hash))], 1);
  }

  /// REQUIRES: the id is not in the index.
  void Insert(uint64_t hash, uint32_t id);
  /// REQUIRES: the id was inserted with this hash.
  void Erase(uint64_t hash, uint32_t id);
  /// Removes all entries. Keeps the memory, unless it is much more than was needed.
  void Clear();

  size_t size() const { return size_; }
  size_t memory_bytes() const { return cells_.size() * sizeof(Cell); }

 private:
  struct Cell {
    uint32_t tag = 0;
    uint32_t id = kNone;
  };

  static uint32_t TagOf(uint64_t hash) { return static_cast<uint32_t>(hash ^ (hash >> 32)); }
  size_t HomeOf(uint32_t tag) const { return tag & (cells_.size() - 1); }
  size_t Following(size_t i) const { return (i + 1) & (cells_.size() - 1); }
  void Place(Cell cell);
  void Grow();

  std::vector<Cell> cells_;  // the size is a power of two; at most three quarters are in use
  size_t size_ = 0;
};

}  // namespace orrery::storage
