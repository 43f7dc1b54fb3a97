#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "replication/context/shard_options.h"
#include "replication/coordinator/execution.h"
#include "replication/slots/slot_rota.h"

namespace orrery::replication {

/// Puts off reads that are too short for a break, but come for many slots at once. An MGET or SUNION can read
/// a thousand rows or 200 KB in each of a thousand slots.
///
/// As with HeavyCommands, only running a read shows whether it is heavy. Once the heavy ones have used up a
/// share, those with the same names wait, and their slots take turns. New requests get a share of their own,
/// so they overtake these. Owned by the Coordinator.
class HeavyReads {
 public:
  explicit HeavyReads(const ShardOptions* options) : options_(*options) {}

  /// For a command or step that has run, and has no event.
  void OnRead(const Execution& execution) {
    const size_t rows = execution.rows_read + std::max(execution.bytes, execution.bytes_read) / kBytesPerRow;
    if (rows > options_.read_share_rows / kHeavyReadsPerShareMax)
      OnHeavyRead(execution.pending->request, rows);
  }
  bool MustWait(const Request& request) const { return is_share_used_up() && IsLikeAHeavyOne(request); }
  void PutOff(SlotId slot) { put_off_.Insert(slot); }
  bool IsPutOff(SlotId slot) const { return put_off_.Contains(slot); }
  bool has_put_off() const { return !put_off_.empty(); }

  void RenewShare() {
    rows_ = 0;
    names_.clear();
  }
  /// Takes a slot that may go on.
  std::optional<SlotId> TakeNext();

 private:
  static constexpr size_t kBytesPerRow = 256;
  static constexpr size_t kHeavyReadsPerShareMax = 32;

  bool is_share_used_up() const { return rows_ > options_.read_share_rows; }
  void OnHeavyRead(const Request& request, size_t rows);
  bool IsLikeAHeavyOne(const Request& request) const;

  const ShardOptions& options_;
  size_t rows_ = 0;                 ///< of the heavy reads in this share
  std::vector<std::string> names_;  ///< likewise
  SlotRota put_off_;
};

}  // namespace orrery::replication
