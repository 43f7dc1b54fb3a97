#pragma once

#include <cstdint>

#include "orrery/base/node_id.h"
#include "replication/protocol/messages.h"
#include "replication/replica/slot_replica.h"

namespace orrery::replication {

/// Collects a peer's image of one slot, part by part and separate from our rows. The image takes effect only
/// once it is complete. Pure. Owned by MergeRequester.
class MergeStaging {
 public:
  enum class Step {
    kNextPart,   ///< accepted; ask for part next_part()
    kComplete,   ///< image() is complete
    kForeign,    ///< not the part that was asked for: a leftover of an earlier attempt
    kGone,       ///< the source no longer has this image
    kMalformed,  ///< the peer is broken or hostile
  };

  MergeStaging(NodeId source, uint64_t merge_id) : source_(source), merge_id_(merge_id) {}

  Step Take(NodeId from, const MergePartMessage& part);

  NodeId source() const { return source_; }
  uint64_t merge_id() const { return merge_id_; }
  uint32_t next_part() const { return next_part_; }
  SlotImage& image() { return image_; }

 private:
  bool TakeRows(const MergePartMessage& part);

  NodeId source_;
  uint64_t merge_id_;
  uint32_t next_part_ = 0;
  SlotImage image_;
};

}  // namespace orrery::replication
