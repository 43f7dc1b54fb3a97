#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/status.h"
#include "orrery/base/varint.h"
#include "orrery/types/counted_index.h"

namespace orrery::types {

/// The size of the count that follows each key of an inner node.
inline constexpr size_t kIndexCountBytes = 8;

/// The error for a node that does not decode, or does not fit into its tree.
Status DamagedNode();

/// A node of a CountedIndex: a copy of its encoded bytes, and the offsets of its entries. Changes splice the
/// bytes, so changing one key does not decode or rebuild the node.
class IndexNode {
 public:
  static constexpr size_t kMergedMax = kIndexNodeEntriesMax * 3 / 4;

  /// An empty node.
  explicit IndexNode(uint8_t level = 0) : bytes_(1, static_cast<char>(level)) {}
  void Clear(uint8_t level);
  /// False if the bytes are not a valid node. The node is then unspecified.
  [[nodiscard]] bool Assign(std::string_view bytes);

  uint8_t level() const { return static_cast<uint8_t>(bytes_[0]); }
  bool is_leaf() const { return level() == 0; }
  const std::string& bytes() const { return bytes_; }
  size_t size() const { return size_; }
  /// A view into bytes(), valid until the node changes or moves.
  std::string_view key(size_t position) const {
    const char* const entry = &bytes_[begins_[position]];
    // Nearly all lengths are one byte.
    const auto length = static_cast<uint8_t>(*entry);
    return length < 0x80 ? std::string_view(entry + 1, length) : LongKeyAt(begins_[position]);
  }
  /// Keys below the entry; 1 in a leaf.
  uint64_t count(size_t position) const {
    return is_leaf() ? 1 : LoadLittle<uint64_t>(&bytes_[BeginOf(position + 1) - kIndexCountBytes]);
  }
  /// The number of keys below this node.
  uint64_t Total() const { return total_; }
  /// The number of keys below the entries before this position.
  uint64_t CountBefore(size_t position) const;
  /// Whether the node should be split.
  bool IsTooLarge() const;
  /// Whether it should be merged with a neighbor.
  bool IsTooSmall() const;
  /// Whether the result would still have room to grow.
  bool MayMergeWith(const IndexNode& neighbor) const;

  /// The first entry that is greater than the key.
  size_t UpperBound(std::string_view key) const;
  /// The entry whose keys may include this one. REQUIRES: an inner node that is not empty.
  size_t ChildFor(std::string_view key) const { return std::max<size_t>(UpperBound(key), 1) - 1; }
  /// The entry that has the key with this rank. Changes *rank to the rank within that entry. REQUIRES: an
  /// inner node, and *rank < Total().
  size_t ChildAt(uint64_t* rank) const;

  void InsertAt(size_t position, std::string_view key, uint64_t count = 1);
  void EraseAt(size_t position);
  /// REQUIRES: an inner node.
  void SetCount(size_t position, uint64_t count);
  /// Moves the entry at this position and all later ones to a new node.
  IndexNode SplitAt(size_t position);
  /// REQUIRES: the entries of both nodes fit in one.
  void Append(const IndexNode& next);

 private:
  /// A node may hold one extra entry until it is split.
  static constexpr size_t kEntriesMax = kIndexNodeEntriesMax + 1;

  /// A node with at most this many entries is never split, however long they are.
  size_t UnsplitMax() const { return is_leaf() ? 1 : 4; }
  bool FindEntries();
  /// Its data() is null if it does not decode.
  std::string_view LongKeyAt(size_t begin) const;
  size_t BeginOf(size_t position) const { return position < size_ ? begins_[position] : bytes_.size(); }

  std::string bytes_;
  std::array<uint32_t, kEntriesMax> begins_;  // offsets into bytes_; the first size_ are valid
  size_t size_ = 0;
  uint64_t total_ = 0;
};

}  // namespace orrery::types
