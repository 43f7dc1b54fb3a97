#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace orrery::storage {

/// Finds entries by the hash of their key. The owner stores the entries and compares the keys. The index has
/// only pairs of a short hash and an id, with eight bytes each, and uses open addressing with linear probing.
/// A lookup therefore touches one cache line here and one for the entry. Used on one thread.
///
/// A large index has parts that grow on their own, because growing all at once would be one long step.
class HashIndex {
 public:
  static constexpr uint32_t kNone = UINT32_MAX;

  /// The id of an entry with this hash for which is_match(id) is true, or kNone. is_match must compare the
  /// keys, because it may be called for entries with another hash.
  template <typename IsMatch>
  uint32_t Find(uint64_t hash, const IsMatch& is_match) const {
    const uint32_t tag = TagOf(hash);
    const Part& part = parts_.empty() ? whole_ : parts_[PartNumber(tag)];
    if (part.cells.empty()) return kNone;
    for (size_t i = part.HomeOf(tag);; i = part.Following(i)) {
      const Cell& cell = part.cells[i];
      if (cell.id == kNone) return kNone;
      if (cell.tag == tag && is_match(cell.id)) return cell.id;
    }
  }

  /// REQUIRES: the id is not in the index.
  void Insert(uint64_t hash, uint32_t id);
  /// REQUIRES: the id was inserted with this hash.
  void Erase(uint64_t hash, uint32_t id);
  /// Removes all entries. Keeps the memory, unless it is much more than was needed.
  void Clear();

  size_t size() const { return size_; }

 private:
  struct Cell {
    uint32_t tag = 0;
    uint32_t id = kNone;
  };
  struct Part {
    size_t HomeOf(uint32_t tag) const { return tag & (cells.size() - 1); }
    size_t Following(size_t i) const { return (i + 1) & (cells.size() - 1); }
    void Insert(Cell cell);
    void Erase(Cell cell);
    void Place(Cell cell);
    void Grow();

    std::vector<Cell> cells;  // the size is a power of two; at most three quarters are in use
    size_t size = 0;
  };
  static constexpr int kPartBits = 7;

  static uint32_t TagOf(uint64_t hash) { return static_cast<uint32_t>(hash ^ (hash >> 32)); }
  static size_t PartNumber(uint32_t tag) { return tag >> (32 - kPartBits); }
  Part& PartOf(uint32_t tag) { return parts_.empty() ? whole_ : parts_[PartNumber(tag)]; }
  void Split();

  Part whole_;  // empty if there are parts
  std::vector<Part> parts_;
  size_t size_ = 0;
};

}  // namespace orrery::storage
