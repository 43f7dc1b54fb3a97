#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/resident_store.h"
#include "storage/resident/entries.h"
#include "storage/resident/slot_load.h"
#include "storage/resident/slot_writes.h"

namespace orrery::storage::resident {

/// Loads whole slots after a start, as far as memory has room, and makes them complete. Until then, each new
/// key costs a read that finds nothing. Other threads read the disk, for one group of slots at a time.
class WarmUp {
 public:
  /// All of these outlive the object, and the disk reports no read after its end.
  struct Parts {
    Entries* entries;
    RowStore* disk;
    const SlotWrites* writes;
    const ResidentLimits* limits;
    /// Like Checkpointer::WriteSlot.
    std::function<size_t(SlotId slot, const Due& due)> write_slot;
  };
  WarmUp(const Parts& parts, ResidentStore::TotalsOf totals_of);

  void Tick();
  /// Also drops the reads that are under way.
  void Stop();
  /// A large slot takes many ticks, and a checkpoint of it spoils the try.
  bool is_at_large_slot() const;
  size_t slots_left() const { return cold_.size() + reading_.size() + read_.size() + dirty_.size(); }

 private:
  struct ColdSlot {
    SlotId slot = 0;
    uint8_t tries = 0;
    bool is_large = false;
  };
  struct ReadSlot {
    ColdSlot cold;
    uint64_t batch = 0;  ///< that was pending when the read began
    SlotLoad load;
  };
  struct DirtySlot {
    ColdSlot cold;
    size_t written = 0;  ///< entries
  };

  bool HasRoom() const;
  bool HasTime() const { return tick_bytes_ < limits_.warmed_bytes_per_tick; }
  void GoOn();
  bool GoOnWith(ReadSlot* read);
  void CheckpointDirtySlot();
  DiskRead WalkOf(Table table, const ColdSlot& cold) const;
  void ReadNextGroup();
  void OnRead(uint64_t batch, std::vector<DiskRead> reads);

  Entries& entries_;
  RowStore& disk_;
  const SlotWrites& writes_;
  const ResidentLimits& limits_;
  const std::function<size_t(SlotId, const Due&)> write_slot_;
  const ResidentStore::TotalsOf totals_of_;
  // A slot goes through these three in turn.
  std::deque<ColdSlot> cold_;
  std::vector<ColdSlot> reading_;
  std::deque<ReadSlot> read_;
  std::deque<DirtySlot> dirty_;  // need a checkpoint before their next try
  size_t read_bytes_ = 0;        // of first tries, including those that were of no use
  size_t tick_bytes_ = 0;        // since the last tick
};

}  // namespace orrery::storage::resident
