#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/resident_store.h"
#include "storage/resident/entries.h"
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
  };
  WarmUp(const Parts& parts, ResidentStore::TotalsOf totals_of);

  void Tick();
  /// Also drops the reads that are under way.
  void Stop();
  size_t slots_left() const { return cold_.size() + reading_.size(); }

 private:
  struct ColdSlot {
    SlotId slot = 0;
    uint8_t tries = 0;
  };

  bool HasRoom() const;
  void ReadNextGroup();
  void OnRead(uint64_t batch, std::span<const DiskRead> reads);
  bool IsSettled(Table table, std::string_view key);
  bool AddsUp(const DiskRead& rows);
  bool HasEntriesFor(const DiskRead& rows, const DiskRead& index);
  void Keep(const DiskRead& read);

  Entries& entries_;
  RowStore& disk_;
  const SlotWrites& writes_;
  const ResidentLimits& limits_;
  const ResidentStore::TotalsOf totals_of_;
  std::deque<ColdSlot> cold_;
  std::vector<ColdSlot> reading_;
  size_t read_bytes_ = 0;  // including those that were of no use
  size_t tick_bytes_ = 0;  // since the last tick
};

}  // namespace orrery::storage::resident
