#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/storage/row_store.h"

namespace orrery::replication {

/// Saves the states of slots (clock, voided set, digest, counts). A busy turn changes hundreds of slots, so
/// their states go into one record of a journal: one write instead of hundreds. When the journal is long, its
/// oldest record is dropped, and the slots that are in no later record get their own entries
/// (docs/internals/storage.md). All writes go into the store's pending batch, with the rows that they belong
/// to.
///
/// Owned by SlotTable; used on the shard's loop. At every start, before any shard opens, FoldSlotJournals
/// moves the states from the journals of all loops to the slots' own entries, because another loop may own a
/// slot now.
class SlotJournal {
 public:
  /// The contents of a slot's own entry. It replaces the slot's states in all journal records up to number
  /// `as_of`.
  struct Own {
    uint64_t as_of = 0;
    std::string_view state;
  };
  /// Returns nullopt for bytes that PutOwn has not written. The result points into `bytes`.
  static std::optional<Own> ParseOwn(std::string_view bytes);

  SlotJournal(storage::RowStore* store, size_t loop_index, size_t bytes_max);

  /// For loading: numbers new records above `as_of`, because the loaded entry replaces all records up to
  /// there.
  void StartAfter(uint64_t as_of) { sequence_ = std::max(sequence_, as_of); }

  /// Saves the states that the turn has changed. Each slot appears once, and state(slot, &bytes) appends its
  /// state. Up to kOwnMax slots get their own entries; more go into a record.
  template <typename State>
  void Save(const std::vector<SlotId>& slots, const State& state) {
    if (slots.size() <= kOwnMax) {
      for (SlotId slot : slots) PutOwn(slot, Gather(state, slot));
      return;
    }
    BeginRecord();
    for (SlotId slot : slots) AddToRecord(slot, Gather(state, slot));
    EndRecord();
    while (bytes_ > bytes_max_) {
      for (SlotId slot : DropOldest()) PutOwn(slot, Gather(state, slot));
    }
  }

  size_t bytes() const { return bytes_; }

 private:
  /// Up to this many slots, a record would cost more than it saves.
  static constexpr size_t kOwnMax = 1;

  struct Record {
    uint64_t sequence = 0;
    size_t bytes = 0;
    std::vector<SlotId> slots;
  };

  /// The result is valid until the next call.
  template <typename State>
  std::string_view Gather(const State& state, SlotId slot) {
    gathered_.clear();
    state(slot, &gathered_);
    return gathered_;
  }

  void PutOwn(SlotId slot, std::string_view state);
  void BeginRecord();
  void AddToRecord(SlotId slot, std::string_view state);
  void EndRecord();
  /// Returns the slots that are in no later record.
  std::vector<SlotId> DropOldest();

  storage::RowStore* store_;
  size_t loop_index_;
  size_t bytes_max_;
  uint64_t sequence_ = 0;
  size_t bytes_ = 0;
  std::deque<Record> records_;
  std::vector<uint64_t> latest_;  ///< by slot: the record with its newest state; 0: its own entry
  std::string buffer_;            ///< reused memory for the current record
  std::string gathered_;          ///< reused memory for one state
};

/// Moves the newest state of every slot from the journals to the slot's own entry and deletes the journals,
/// in one commit. Must be called at every start, before the shards open. If a record cannot be read, all
/// slots count as damaged.
[[nodiscard]] Status FoldSlotJournals(storage::RowStore* store);
/// Whether there are journals, so that FoldSlotJournals has work to do.
Result<bool> HasSlotJournals(const storage::RowStore& store);

}  // namespace orrery::replication
