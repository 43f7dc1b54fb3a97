#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/base/prefetch.h"
#include "replication/slots/slot_set.h"

namespace orrery::replication {

/// Saves acknowledgements that no reply waits for, until their slot is next used. Saving one touches a single
/// cache line; counting it touches a dozen. Owned by CommitTracker; used on its loop.
class DeferredAcks {
 public:
  /// The interval between sweeps.
  static constexpr uint64_t kSweepUs = 1'000'000;

  DeferredAcks() : notes_(kSlotCount) {}

  /// The home has our events up to and including the counter. Returns false, and saves nothing, if other
  /// homes use all of the slot's entries.
  bool Add(SlotId slot, NodeId home, uint64_t counter) {
    for (Note& note : notes_[slot]) {
      if (note.home && note.home != home) continue;
      note.home = home;
      note.counter = std::max(note.counter, counter);
      slots_.Insert(slot);
      return true;
    }
    return false;
  }
  bool Has(SlotId slot) const { return slots_.Contains(slot); }
  /// Calls count(home, counter) for each note of the slot, and forgets them.
  template <typename Count>
  void Take(SlotId slot, const Count& count) {
    slots_.Erase(slot);
    for (Note& note : notes_[slot]) {
      if (const Note taken = std::exchange(note, {}); taken.home) count(taken.home, taken.counter);
    }
  }

  /// If a sweep is due, returns the slots that have notes now and also had some at the last sweep.
  std::vector<SlotId> Old(uint64_t now_us) {
    if (now_us < swept_us_ + kSweepUs) return {};
    swept_us_ = now_us;
    std::vector<SlotId> old = std::exchange(at_last_sweep_, slots_.slots());
    std::erase_if(old, [this](SlotId slot) { return !Has(slot); });
    return old;
  }

  void Prefetch(SlotId slot) const { PrefetchBytes(&notes_[slot], sizeof(Notes)); }

 private:
  struct Note {
    NodeId home;
    uint64_t counter = 0;
  };
  /// With N = 3 there are two other homes. Two slots fit in a cache line.
  using Notes = std::array<Note, 2>;

  std::vector<Notes> notes_;
  SlotSet slots_;  ///< that have notes
  std::vector<SlotId> at_last_sweep_;
  uint64_t swept_us_ = 0;
};

}  // namespace orrery::replication
