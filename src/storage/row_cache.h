#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "orrery/base/prefetch.h"
#include "orrery/storage/row_store.h"
#include "storage/hash_index.h"

namespace orrery::storage {

/// A cache of one shard's recently used committed values. It also remembers which keys do not exist. Its
/// memory is limited. Replacement uses the CLOCK algorithm (Corbató, "A Paging Experiment with the Multics
/// System"): a hit only sets a bit, and entries that were used only once are replaced first. The owner must
/// keep the cache consistent with the store. Used on one thread.
class RowCache {
 public:
  /// With a limit of 0 bytes, nothing is cached.
  explicit RowCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  struct Lookup {
    bool hit = false;
    /// For a hit: the value, or nullopt if the key does not exist. Valid until the next change.
    std::optional<std::string_view> value;
  };
  /// hash: HashRow(table, key), here and in the functions below.
  Lookup Find(Table table, std::string_view key, uint64_t hash);

  /// PrefetchIndex prefetches the index entry of a key. Once it has arrived, PrefetchEntry can
  /// prefetch the value.
  void PrefetchIndex(uint64_t hash) const { index_.Prefetch(hash); }
  void PrefetchEntry(uint64_t hash) const;

  /// Sets the committed value of a key, or nullopt if the key does not exist. Values that are too large for
  /// the cache are not kept.
  void Put(Table table, std::string_view key, uint64_t hash, std::optional<std::string_view> value);
  void Erase(Table table, std::string_view key, uint64_t hash);
  /// Erases all keys with this prefix, in constant time: it only notes the erasure. An erased entry is
  /// removed when it is next looked up, or replaced like any unused entry. May erase more than asked: if the
  /// prefix contains a whole key, some other keys, too; otherwise, the whole slot.
  /// REQUIRES: a prefix of keys that begin like those of Table::kRows.
  void ErasePrefix(std::string_view prefix);
  void Clear();

  /// The number of entries, including erased ones that are not removed yet.
  size_t size() const { return index_.size(); }
  /// The memory of all entries, including overhead.
  size_t bytes() const { return bytes_; }

 private:
  // A small row is stored in the entry itself, so that a lookup touches only two adjacent cache lines.
  struct alignas(kCacheLineBytes) Entry {
    static constexpr uint32_t kInlineBytes = 88;

    uint64_t hash = 0;
    uint64_t checked = 0;   // erasures_ when it was last certain that the entry was not erased
    uint32_t capacity = 0;  // 0: a free entry
    uint32_t key_size = 0;
    uint32_t value_size = 0;
    Table table = Table::kRows;
    bool absent = false;
    bool recently_used = false;
    std::unique_ptr<char[]> longer;  // null if inline_bytes is used
    char inline_bytes[kInlineBytes];

    bool is_free() const { return capacity == 0; }
    // The key, followed by the value.
    const char* bytes() const { return longer != nullptr ? longer.get() : inline_bytes; }
    char* bytes() { return longer != nullptr ? longer.get() : inline_bytes; }
    std::string_view key() const { return {bytes(), key_size}; }
    std::string_view value() const { return {bytes() + key_size, value_size}; }
    size_t cost() const { return CostOf(capacity); }
    static size_t CostOf(size_t capacity);
  };
  static_assert(sizeof(Entry) == 2 * kCacheLineBytes);

  bool IsErased(Entry* entry) const;
  uint32_t IndexOf(Table table, std::string_view key, uint64_t hash) const;
  uint32_t TakeFreeEntry();
  void SetValue(Entry* entry, std::optional<std::string_view> value);
  void Remove(uint32_t id);
  void MakeRoom(size_t bytes);

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::vector<Entry> entries_;
  std::vector<uint32_t> free_;
  HashIndex index_;
  uint32_t hand_ = 0;
  // The number of erasures by prefix, and its value at the last erasure of everything, of each slot, and of
  // each group of keys.
  uint64_t erasures_ = 0;
  uint64_t erased_all_ = 0;
  std::vector<uint64_t> erased_slots_;
  std::vector<uint64_t> erased_groups_;
};

}  // namespace orrery::storage
