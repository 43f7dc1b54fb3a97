#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "orrery/causality/event.h"

namespace orrery::replication {

/// The events in the backlogs of one loop's slots, oldest first. Small events are copied one after another,
/// so adding and dropping them touches no memory of their slots. Owned by SlotTable; used on its loop.
class BacklogRing {
 public:
  struct Record {
    /// The event as an object of its own.
    causality::EventPtr Event() const;

    SlotId slot = 0;
    causality::Dot dot;
    uint64_t previous = 0;  ///< the number of the slot's record before this one
    std::string_view bytes;
    causality::EventPtr owner;  ///< of the bytes, if they were not copied
  };

  /// The memory that an event of this size takes.
  static size_t CostOf(size_t event_bytes) { return event_bytes + sizeof(Record); }

  /// Records are numbered from 1. Those from begin() up to, but not including, end() are here.
  uint64_t begin() const { return begin_; }
  uint64_t end() const { return begin_ + records_.size(); }
  bool empty() const { return records_.empty(); }
  const Record& operator[](uint64_t number) const { return records_[number - begin_]; }
  size_t bytes() const { return bytes_; }

  void Append(const causality::EventPtr& event, uint64_t previous);
  /// REQUIRES: !empty().
  void DropOldest();

 private:
  std::string_view Copy(std::string_view bytes);

  std::deque<Record> records_;
  std::deque<std::string> chunks_;  // never grow beyond their capacity, so that views stay valid
  uint64_t begin_ = 1;
  size_t bytes_ = 0;
};

}  // namespace orrery::replication
