#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/types/counted_index.h"

namespace orrery::types {

/// A node of a CountedIndex: its encoded bytes (counted_index.h) and the offsets of its entries. Parsing
/// takes a few instructions per entry and does not allocate. Changes splice the bytes, so changing one key
/// does not decode or rebuild the node.
class IndexNode {
 public:
  /// An empty node.
  explicit IndexNode(uint8_t level) : bytes_(1, static_cast<char>(level)) {}
  /// nullopt if the bytes are not a valid node.
  static std::optional<IndexNode> Parse(std::string bytes);

  uint8_t level() const { return static_cast<uint8_t>(bytes_[0]); }
  bool is_leaf() const { return level() == 0; }
  const std::string& bytes() const { return bytes_; }
  size_t size() const { return size_; }
  /// A view into bytes(), valid until the node changes or moves.
  std::string_view key(size_t position) const;
  /// Keys below the entry; 1 in a leaf.
  uint64_t count(size_t position) const;
  /// The number of keys below this node.
  uint64_t Total() const;
  /// Whether the node should be split.
  bool IsTooLarge() const;

  /// First entry that is not less than the key.
  size_t LowerBound(std::string_view key) const;
  /// REQUIRES: an inner node. The entry whose keys may include this one.
  size_t ChildFor(std::string_view key) const;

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

  IndexNode() = default;
  bool FindEntries();
  size_t BeginOf(size_t position) const { return position < size_ ? begins_[position] : bytes_.size(); }
  size_t count_bytes() const { return is_leaf() ? 0 : sizeof(uint64_t); }

  std::string bytes_;
  std::array<uint32_t, kEntriesMax> begins_;  // offsets into bytes_; the first size_ are valid
  size_t size_ = 0;
};

}  // namespace orrery::types
