#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/storage/row_store.h"
#include "replication/protocol/messages.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

/// The requester's side of a merge that sends only what differs (Dynamo, section 4.7). It compares our rows
/// with a peer's image, range by range, divides ranges that differ, and fetches the rows of small ones.
///
/// Our rows may change after they have been compared. The tree is therefore told of each change (it is the
/// replica's RowWatch). If a row in an equal range changes, the tree keeps the old row, which is also the
/// image's, as if it had been sent. If rows are erased without being read, the tree fetches them after all.
/// In the end, each row of the slot is either in image(), or is still the same as in the image. The merge
/// rule then gives the same result as with the whole image (docs/internals/replication.md has the proof).
///
/// Owned by MergeRequester; used on the shard's loop.
class MergeTree final : public RowWatch {
 public:
  struct Limits {
    size_t leaf_bytes = 0;
    size_t fanout = 2;
  };
  /// The number of ranges in one message.
  static constexpr size_t kWantsMax = 64;
  /// Returns a cursor over our own rows of the slot, including pending changes, starting at this key of the
  /// table.
  using Scan = std::function<std::unique_ptr<storage::Cursor>(std::string_view from)>;

  MergeTree(SlotId slot, Limits limits, Scan own) : slot_(slot), limits_(limits), own_(std::move(own)) {}

  enum class Step {
    kAsk,        ///< accepted; send Ask()
    kComplete,   ///< image() and where() have all that is needed
    kMalformed,  ///< the peer is broken or hostile
    kDamaged,    ///< our own rows cannot be read: see status()
  };
  /// Processes the next answer. own: the current number of our rows and their digest.
  Step Take(const MergeTreeMessage& answer, const RangeHash& own);
  /// Builds the next request, and remembers what it asks for.
  MergeAskMessage Ask();
  uint32_t step() const { return step_; }

  SlotImage& image() { return image_; }
  /// The ranges for which image() has all rows. Everywhere else, our rows are the same as the image's.
  std::vector<KeyRange> where() const { return sent_.ranges(); }
  /// About the size of the rows that have arrived since the last call, and differ from ours.
  size_t TakeNewBytes() { return std::exchange(new_bytes_, 0); }
  uint64_t rows_equal() const { return rows_equal_; }
  const Status& status() const { return status_; }

  void OnRowChange(std::string_view row_key, const causality::Row& before) override;
  void OnRangeErased(const KeyRange& range) override;

 private:
  using Want = MergeAskMessage::Want;
  struct Answer;

  void TakeRoot(const MergeTreeMessage& answer, const RangeHash& own);
  bool TakeWant(const Want& want, Answer* answer);
  bool TakePieces(const KeyRange& range, Answer* answer);
  bool TakeRows(const KeyRange& range, Answer* answer);
  bool Compare(const KeyRange& range, const RangeHash& theirs);
  void Divide(const KeyRange& range, const RangeHash& theirs, uint64_t own_rows);
  Status HashOwn(const KeyRange& range, uint64_t rows_max, RangeHash* hash) const;
  uint64_t PieceRows(uint64_t rows) const;
  void AskFor(KeyRange range, uint64_t piece_rows);

  const SlotId slot_;
  const Limits limits_;
  const Scan own_;
  SlotImage image_;
  KeyRangeSet equal_;                  ///< our rows are the same as the image's
  KeyRangeSet sent_;                   ///< image_ has all rows of the peer's image
  std::map<std::string, Want> wants_;  ///< by begin; still to be asked for
  std::vector<Want> asked_;
  uint32_t step_ = 0;
  uint64_t rows_equal_ = 0;
  size_t new_bytes_ = 0;
  Status status_;
};

}  // namespace orrery::replication
