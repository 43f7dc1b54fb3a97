#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/varint.h"
#include "orrery/types/counted_index.h"

namespace orrery::types {

/// The size of the count that follows each key of an inner node.
inline constexpr size_t kIndexCountBytes = 8;

/// Walks over the entries of an encoded node of a CountedIndex (counted_index.h), without copying them.
class IndexEntries {
 public:
  explicit IndexEntries(std::string_view node) : rest_(node), ok_(!node.empty()) {
    if (!ok_) return;
    level_ = static_cast<uint8_t>(node.front());
    rest_.remove_prefix(1);
  }

  uint8_t level() const { return level_; }
  bool is_leaf() const { return level_ == 0; }
  /// Moves to the next entry, at first to the first one. False at the end, or if the entry does not decode.
  bool Next() {
    if (rest_.empty()) return false;
    key_ = KeyOf(rest_);
    if (key_.data() == nullptr) return ok_ = false;
    const size_t bytes =
        static_cast<size_t>(key_.data() - rest_.data()) + key_.size() + (is_leaf() ? 0 : kIndexCountBytes);
    if (bytes > rest_.size()) return ok_ = false;
    rest_.remove_prefix(bytes);
    return true;
  }
  std::string_view key() const { return key_; }
  /// Keys below the entry; 1 in a leaf.
  uint64_t count() const { return is_leaf() ? 1 : LoadLittle<uint64_t>(rest_.data() - kIndexCountBytes); }
  /// The bytes after the entry.
  size_t remaining() const { return rest_.size(); }
  /// Whether everything so far has decoded.
  bool ok() const { return ok_; }

  /// The key of the entry with which the bytes begin. Its data() is null if it does not decode. REQUIRES: the
  /// bytes are not empty.
  static std::string_view KeyOf(std::string_view entries) {
    // Nearly all lengths are one byte.
    const auto length = static_cast<uint8_t>(entries.front());
    if (length < 0x80 && length < entries.size()) return {entries.data() + 1, length};
    return LongKeyOf(entries);
  }

 private:
  static std::string_view LongKeyOf(std::string_view entries);

  std::string_view rest_;
  std::string_view key_;
  uint8_t level_ = 0;
  bool ok_;
};

/// A node of a CountedIndex: a copy of its encoded bytes, and the offsets of its entries. Changes splice the
/// bytes, so changing one key does not decode or rebuild the node.
class IndexNode {
 public:
  /// An empty node.
  explicit IndexNode(uint8_t level) : bytes_(1, static_cast<char>(level)) {}
  /// False if the bytes are not a valid node. The node is then unspecified.
  [[nodiscard]] bool Assign(std::string_view bytes);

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

  bool FindEntries();
  size_t BeginOf(size_t position) const { return position < size_ ? begins_[position] : bytes_.size(); }

  std::string bytes_;
  std::array<uint32_t, kEntriesMax> begins_;  // offsets into bytes_; the first size_ are valid
  size_t size_ = 0;
};

}  // namespace orrery::types
