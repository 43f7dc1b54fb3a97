#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/base/status.h"
#include "orrery/storage/row_store.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Makes one answer of a merge that compares, from the snapshot of an image: the hashes and rows of the
/// wanted ranges, as far as the limits allow. It reads the rows on demand, and nothing is kept between
/// answers. Lives for one call of MergeSource.
class MergeAnswer {
 public:
  /// An answer may read this many times more bytes than it may send.
  static constexpr size_t kLookFactor = 4;
  /// The requester hashes as many of its own rows, in one step.
  static constexpr size_t kHashedRowsMax = 4096;

  MergeAnswer(const storage::Snapshot& snapshot, SlotId slot, size_t bytes_max, MergeTreeMessage* answer)
      : snapshot_(snapshot), slot_(slot), bytes_max_(bytes_max), answer_(*answer) {}

  /// Makes progress by at least one row, whatever the limits are. An error means that rows cannot be read:
  /// kCorruption, or an error of the disk.
  [[nodiscard]] Status Fill(const std::vector<MergeAskMessage::Want>& wants);

 private:
  enum class End { kWantDone, kFull };
  Result<End> FillWant(const MergeAskMessage::Want& want);
  bool IsFull() const { return sent_ >= bytes_max_ || looked_at_ >= bytes_max_ * kLookFactor; }
  void EndPiece(std::string end, RangeHash* piece);

  const storage::Snapshot& snapshot_;
  const SlotId slot_;
  const size_t bytes_max_;
  MergeTreeMessage& answer_;
  size_t sent_ = 0;
  size_t looked_at_ = 0;
};

}  // namespace orrery::replication
