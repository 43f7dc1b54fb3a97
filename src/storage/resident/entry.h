#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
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
  std::string_view value() const {
    return {value_size_ <= inline_bytes() ? after_key() : outside().bytes, value_size_};
  }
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
  /// The own allocation of a value that does not fit the entry. This then takes the value's place.
  struct [[gnu::packed]] Outside {
    char* bytes;
    uint32_t capacity;
  };
  static constexpr size_t kAllocationStep = 16;

  Entry(Table table, size_t key_size, size_t inline_bytes);
  ~Entry() = default;
  const char* after_key() const { return reinterpret_cast<const char*>(this + 1) + key_size_; }
  char* after_key() { return reinterpret_cast<char*>(this + 1) + key_size_; }
  /// The allocation ends at a multiple of kAllocationStep.
  size_t inline_bytes() const {
    return inline_steps_ * kAllocationStep + -size_t{key_size_} % kAllocationStep;
  }
  bool has_outside() const { return state_ == State::kPresent && value_size_ > inline_bytes(); }
  /// REQUIRES: has_outside().
  Outside outside() const {
    Outside found;
    std::memcpy(&found, after_key(), sizeof(found));
    return found;
  }
  char* MakeRoomFor(size_t bytes);

  // Memory has millions of entries, so all this is packed into 16 bytes.
  uint32_t key_size_;
  uint32_t value_size_ = 0;
  uint8_t inline_steps_;
  Table table_ : 3;
  State state_ : 2 = State::kUnknown;

 public:
  /// How often a sweep has carried it since it became dirty (Checkpointer).
  uint8_t times_carried : 3 = 0;
  /// The keys between this entry and the next one of its slot's order.
  Gap gap = Gap::kUnknown;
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
  /// The journal record with the first change that the disk lacks. Only the lower bits of its number.
  uint32_t dirty_since = 0;
};

/// An empty end is no limit.
inline bool IsInRange(const Entry& entry, std::string_view prefix, std::string_view end) {
  return entry.key().starts_with(prefix) && (end.empty() || entry.key() < end);
}

}  // namespace orrery::storage::resident
