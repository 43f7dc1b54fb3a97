#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/row_observer.h"
#include "storage/resident/entries.h"

namespace orrery::storage::resident {

/// Takes a slot that has been read from the disk into memory, in steps. A walk can skip keys without an
/// error, so it first checks them all. A slot that fails a check stays as it is. If it is damaged, the reads
/// of its commands will find that out.
///
/// REQUIRES: the slot's tables have not been written since they were read.
class SlotLoad {
 public:
  /// The slot's walks. Each has come to its end.
  struct Tables {
    DiskRead rows, index, expiry;
  };
  /// `entries` and `disk` outlive the object.
  SlotLoad(Entries* entries, const RowStore* disk, Tables tables);

  /// Roughly the memory that a key takes. The time to load it is in proportion.
  static size_t CostOf(std::string_view key, std::string_view value);

  /// Does at least one step, and works for about this cost. Returns the cost. totals: the slot's current
  /// ones.
  size_t Advance(size_t cost_max, const RowTotals& totals);
  bool has_ended() const { return phase_ == Phase::kEnded; }
  /// Whether it has ended because the slot has too many dirty entries for the check.
  bool needs_checkpoint() const { return needs_checkpoint_; }

 private:
  enum class Phase : uint8_t { kChecking, kKeeping, kEnded };

  void CheckNextRow(const RowTotals& totals);
  bool HasIndexFor(std::string_view key);
  bool IsSkippedInIndex(std::string_view key);
  bool AddsUpTo(RowTotals totals);
  void KeepNextKey();
  bool IsSettled(Table table, std::string_view key);

  Entries& entries_;
  const RowStore& disk_;
  Tables tables_;
  const SlotId slot_;
  const uint64_t evictions_;  // before the first step
  Phase phase_ = Phase::kChecking;
  bool needs_checkpoint_ = false;
  RowTotals checked_;
  size_t cost_ = 0;   // of the current call of Advance
  std::string root_;  // of the last collection checked
};

}  // namespace orrery::storage::resident
