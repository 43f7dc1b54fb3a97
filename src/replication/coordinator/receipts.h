#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinated_slot.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Other writes are repeated, or need more than one event with the usual quorum.
inline bool MayHaveReceipt(const ClusterView& view, const Request& write) {
  return !write.traits.idempotent && !write.step && write.write_quorum == 0 && view.Supports(kReceiptsLevel);
}

/// Sends the reply of a write to the other homes, if its entry node could use it after our death
/// (docs/internals/replication.md#receipts). Call this when its event has been sent.
void SendReceipt(const ShardContext& context, const CoordinatedSlot& slot, const PendingRequest& write);

/// The latest receipts that a home has from each coordinator. In memory only. Owned by the Router; used on
/// its loop.
class Receipts {
 public:
  void Keep(NodeId coordinator, ReceiptMessage&& receipt);
  /// Returns null if there is none.
  const ReceiptMessage* Find(NodeId coordinator, NodeId entry, uint64_t request_id) const;
  /// Call this ten times a second.
  void Tick();

 private:
  struct Kept {
    ReceiptMessage receipt;
    uint64_t tick = 0;

    size_t bytes() const { return sizeof(Kept) + receipt.reply.size(); }
  };
  struct OfCoordinator {
    std::deque<Kept> kept;  ///< oldest first; never empty
    size_t bytes = 0;
  };

  std::map<NodeId, OfCoordinator> coordinators_;
  uint64_t tick_ = 0;
};

}  // namespace orrery::replication
