#pragma once

#include <rocksdb/slice.h>

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "orrery/base/varint.h"

/// The skip lists that SlotMemTable consists of (slot_memtable.h).
namespace orrery::storage::memtable {

// One in kBranching entries of a level of a skip list is also in the next level. The lists are wide and
// low, because most buckets have only a few entries. Six levels are still enough for the million rows of a
// large collection.
inline constexpr uint32_t kBranching = 8;
inline constexpr int kMaxHeight = 6;

/// An entry begins with the length of its internal key, as a varint.
inline rocksdb::Slice InternalKeyOf(const char* entry) {
  size_t size = 0;
  for (int shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*entry++);
    size |= size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return {entry, size};
  }
}

/// An internal key is the user's key, followed by a sequence number and a type in eight bytes.
inline rocksdb::Slice UserKeyOf(const rocksdb::Slice& internal_key) {
  return {internal_key.data(), internal_key.size() - sizeof(uint64_t)};
}

/// RocksDB's order: by user key, then newer versions first. Its own comparator takes three times as long.
inline int CompareEntry(const char* entry, const rocksdb::Slice& internal_key) {
  const rocksdb::Slice ours = UserKeyOf(InternalKeyOf(entry));
  const rocksdb::Slice theirs = UserKeyOf(internal_key);
  if (const int order = ours.compare(theirs); order != 0) return order;
  const auto our_version = LoadLittle<uint64_t>(ours.data() + ours.size());
  const auto their_version = LoadLittle<uint64_t>(theirs.data() + theirs.size());
  if (our_version == their_version) return 0;
  return our_version > their_version ? -1 : 1;
}

/// An entry of a bucket. The links of its levels, the tower, come after this struct. They are followed by the
/// key and value as RocksDB has written them: a length, the internal key, the value.
struct Node {
  /// The size of its memory. Comes first, because EntryMemory overwrites the first word of a dropped node,
  /// and a walk may still read all the rest.
  size_t bytes;
  const char* entry;

  using Link = std::atomic<Node*>;
  Link* tower() { return reinterpret_cast<Link*>(this + 1); }
  int height() {
    return static_cast<int>((entry - reinterpret_cast<const char*>(tower())) /
                            static_cast<long>(sizeof(Link)));
  }
};
static_assert(sizeof(Node::Link) == sizeof(Node*) && alignof(Node) == alignof(Node::Link));

/// The first links of a bucket's upper levels.
struct Tower {
  Node::Link heads[kMaxHeight - 1];
};

/// A skip list. The link to the first entry is in the bucket itself, because most reads and writes
/// need nothing else.
struct Bucket {
  Node::Link first{nullptr};
  std::atomic<Tower*> tower{nullptr};  // null until an entry has more than one level

  int height() const { return tower.load(std::memory_order_acquire) == nullptr ? 1 : kMaxHeight; }
  /// REQUIRES: level < height().
  Node::Link* Head(int level) {
    return level == 0 ? &first : &tower.load(std::memory_order_acquire)->heads[level - 1];
  }
  /// The link that follows the node on this level, or the first link if node is null.
  Node::Link* LinkFrom(Node* node, int level) {
    return node != nullptr ? &node->tower()[level] : Head(level);
  }

  /// Whether the key sorts before all entries. This is true for a new version of the bucket's only key.
  bool IsBeforeAll(const rocksdb::Slice& internal_key) const {
    const Node* const node = first.load(std::memory_order_acquire);
    return node == nullptr || CompareEntry(node->entry, internal_key) > 0;
  }
  /// If `before` is given, it gets the links that pass over the position, one for each level.
  Node* FirstNotBefore(const rocksdb::Slice& internal_key, Node::Link** before);
  Node* LastBefore(const rocksdb::Slice& internal_key);
  Node* Last();
};

inline Node* Bucket::FirstNotBefore(const rocksdb::Slice& internal_key, Node::Link** before) {
  Node* last = nullptr;
  Node* not_before = nullptr;
  for (int level = height() - 1; level >= 0; --level) {
    Node::Link* link = LinkFrom(last, level);
    Node* next = link->load(std::memory_order_acquire);
    while (next != nullptr && next != not_before && CompareEntry(next->entry, internal_key) < 0) {
      last = next;
      link = &last->tower()[level];
      next = link->load(std::memory_order_acquire);
    }
    not_before = next;
    if (before != nullptr) before[level] = link;
  }
  return not_before;
}

inline Node* Bucket::LastBefore(const rocksdb::Slice& internal_key) {
  Node* last = nullptr;
  for (int level = height() - 1; level >= 0; --level) {
    Node* next = LinkFrom(last, level)->load(std::memory_order_acquire);
    while (next != nullptr && CompareEntry(next->entry, internal_key) < 0) {
      last = next;
      next = last->tower()[level].load(std::memory_order_acquire);
    }
  }
  return last;
}

inline Node* Bucket::Last() {
  Node* last = nullptr;
  for (int level = height() - 1; level >= 0; --level) {
    for (Node* next = LinkFrom(last, level)->load(std::memory_order_acquire); next != nullptr;
         next = last->tower()[level].load(std::memory_order_acquire)) {
      last = next;
    }
  }
  return last;
}

}  // namespace orrery::storage::memtable
