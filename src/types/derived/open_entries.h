#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/check.h"
#include "orrery/base/short_bytes.h"
#include "orrery/storage/row_key.h"

namespace orrery::types {

/// A decoded entry of a derived table.
template <typename Value>
class OpenEntry {
 public:
  explicit OpenEntry(std::vector<OpenEntry*>* changed) : changed_(*changed) {}

  const Value& value() const { return value_; }
  /// The value will be written.
  Value& Change() {
    if (!std::exchange(is_changed_, true)) changed_.push_back(this);
    return value_;
  }
  /// For setting the value to what the store has.
  Value& Load() { return value_; }

 private:
  template <typename, size_t>
  friend class OpenEntries;

  std::string key_;
  uint64_t hash_ = 0;
  size_t bucket_ = 0;
  bool is_changed_ = false;
  std::vector<OpenEntry*>& changed_;
  Value value_;
};

/// A small hash table of such entries. They do not move, and leave only all at once. Their memory is reused.
/// The owner empties the table when it is full, but may first add a few more entries.
template <typename Value, size_t kEntriesMax>
class OpenEntries {
 public:
  using Entry = OpenEntry<Value>;

  bool is_full() const { return size_ >= kEntriesMax || bytes_ >= kBytesMax; }
  bool has_changes() const { return !changed_.empty(); }

  /// The entry that was found or added last, if it has this slot and rest of a key. A command asks for the
  /// same entry several times, and this needs no hash.
  Entry* FindAgain(SlotId slot, std::string_view rest) const {
    if (last_ == nullptr || storage::LeadingSlot(last_->key_) != slot) return nullptr;
    return EqualBytes(std::string_view(last_->key_).substr(storage::kSlotPrefixBytes), rest) ? last_
                                                                                             : nullptr;
  }
  Entry* Find(std::string_view key, uint64_t hash) {
    for (size_t bucket = hash % kBuckets; buckets_[bucket] != 0; bucket = (bucket + 1) % kBuckets) {
      Entry* const entry = pool_[buckets_[bucket] - 1].get();
      if (entry->hash_ == hash && EqualBytes(entry->key_, key)) return last_ = entry;
    }
    return nullptr;
  }

  /// The caller must set the value. REQUIRES: the key has no entry.
  Entry* Add(std::string_view key, uint64_t hash, size_t value_bytes) {
    ORRERY_CHECK(size_ + 1 < kBuckets);
    if (size_ == pool_.size()) pool_.push_back(std::make_unique<Entry>(&changed_));
    Entry* const entry = pool_[size_++].get();
    AssignBytes(key, &entry->key_);
    entry->hash_ = hash;
    entry->bucket_ = hash % kBuckets;
    while (buckets_[entry->bucket_] != 0) entry->bucket_ = (entry->bucket_ + 1) % kBuckets;
    buckets_[entry->bucket_] = static_cast<uint16_t>(size_);
    CountBytes(key.size() + value_bytes);
    return last_ = entry;
  }
  /// Undoes the last Add. REQUIRES: that entry is unchanged.
  void RemoveLast() {
    buckets_[pool_[--size_]->bucket_] = 0;
    last_ = nullptr;
  }
  /// Call this when an entry grows.
  void CountBytes(size_t bytes) {
    bytes_ += bytes;
    has_large_ = has_large_ || bytes > kKeptBytesMax;
  }

  /// Calls write(key, value) for each changed entry, which then counts as unchanged.
  template <typename Write>
  void WriteChanges(const Write& write) {
    for (Entry* entry : changed_) {
      entry->is_changed_ = false;
      write(entry->key_, entry->value_);
    }
    changed_.clear();
  }

  /// Drops all entries, including changed ones.
  void Clear() {
    WriteChanges([](std::string_view, const Value&) {});
    for (size_t i = 0; i < size_; ++i) buckets_[pool_[i]->bucket_] = 0;
    if (std::exchange(has_large_, false)) pool_.clear();
    size_ = bytes_ = 0;
    last_ = nullptr;
  }

 private:
  static constexpr size_t kBuckets = std::bit_ceil(4 * kEntriesMax);
  static constexpr size_t kBytesMax = size_t{1} << 20;
  /// The memory of a larger entry is not kept.
  static constexpr size_t kKeptBytesMax = size_t{16} << 10;

  std::array<uint16_t, kBuckets> buckets_{};  // index into pool_, plus 1
  std::vector<std::unique_ptr<Entry>> pool_;  // the first size_ are in use
  std::vector<Entry*> changed_;
  Entry* last_ = nullptr;
  size_t size_ = 0;
  size_t bytes_ = 0;
  bool has_large_ = false;
};

}  // namespace orrery::types
