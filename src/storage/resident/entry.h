#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "orrery/storage/row_store.h"

namespace orrery::storage::resident {

/// What is known about a range of keys that has no entry in memory. Later values say more.
enum class Gap : uint8_t {
  kUnknown,  ///< the disk may have keys there
  kWalked,   ///< a walk has found none; only walks rely on this, because RocksDB's walks can skip keys
  kEmpty,    ///< there are none
};

/// A member of a circular list, or its head.
struct Link {
  Link() = default;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  bool is_alone() const { return next == this; }
  void Leave() {
    previous->next = next;
    next->previous = previous;
    previous = next = this;
  }
  void MoveToEndOf(Link* head) {
    Leave();
    previous = head->previous;
    next = head;
    previous->next = head->previous = this;
  }

  Link* previous = this;
  Link* next = this;
};

/// One key of a table in memory. The key follows the object in the same allocation, and so does a small
/// value.
class Entry : public Link {
 public:
  enum class State : uint8_t {
    kPresent,
    kAbsent,
    kPassed,   ///< a walk has not found the key; see Gap::kWalked
    kUnknown,  ///< only the disk knows: the key ends a gap, or its value is too large for memory
  };

  /// value_bytes: the size of the value that the entry is about to get.
  static Entry* New(Table table, std::string_view key, size_t value_bytes);
  static void Delete(Entry* entry);

  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size_}; }
  /// REQUIRES: state() == kPresent.
  std::string_view value() const { return {value_, value_size_}; }
  /// For a deleted key, this is the size of its last value.
  size_t value_size() const { return value_size_; }
  State state() const { return state_; }
  /// Whether it has the key's latest value, or knows that there is none.
  bool is_settled() const { return state_ <= State::kAbsent; }
  Table table() const { return table_; }
  /// The memory of the entry, with its share of the hash table and of its slot's order.
  size_t cost() const;

  void SetValue(std::string_view value);
  /// REQUIRES: state != kPresent.
  void ClearValue(State state);

 private:
  Entry(Table table, size_t key_size, size_t inline_bytes);
  ~Entry() = default;
  char* inline_value() { return reinterpret_cast<char*>(this + 1) + key_size_; }
  void Reserve(size_t bytes);

  char* value_;
  uint32_t key_size_;
  uint32_t value_size_ = 0;
  uint32_t outside_bytes_ = 0;  // the size of the value's own allocation, if it has one
  uint16_t inline_bytes_;
  Table table_;
  State state_ = State::kUnknown;

 public:
  /// The journal record with the first change that the disk lacks. Only the lower bits of its number.
  uint32_t dirty_since = 0;
  /// The keys between this entry and the next one of its slot's order.
  Gap gap = Gap::kUnknown;
  /// How often a sweep has carried it since it became dirty (Checkpointer).
  uint8_t times_carried = 0;
  bool is_ordered : 1 = false;
  /// The disk lacks its latest change.
  bool is_dirty : 1 = false;
  /// It was used since eviction last looked at it.
  bool is_used : 1 = false;
  /// For a dirty entry: whether a record after dirty_since has changed it again.
  bool is_hot : 1 = false;
  /// For a dirty entry: whether the disk may have an older value.
  bool may_be_stored : 1 = true;
  /// False if the last thing that the journal says of the key is that the disk has it.
  bool may_be_journaled : 1 = true;
};

/// An empty end is no limit.
inline bool IsInRange(const Entry& entry, std::string_view prefix, std::string_view end) {
  return entry.key().starts_with(prefix) && (end.empty() || entry.key() < end);
}

}  // namespace orrery::storage::resident
