#include "replication/coordinator/receipts.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "replication/context/tick.h"

namespace orrery::replication {
namespace {

constexpr size_t kReceiptReplyBytesMax = size_t{16} << 10;
// Only a coordinator's last writes can be in flight when it dies.
constexpr size_t kKeptReceiptBytes = size_t{256} << 10;
constexpr uint64_t kInFlightTicks = 1000 / kTickMs;
// The entry node may take long to notice the death.
constexpr uint64_t kReceiptLifeTicks = 30'000 / kTickMs;

}  // namespace

void SendReceipt(const ShardContext& context, const CoordinatedSlot& slot, const PendingRequest& write) {
  const Request& request = write.request;
  if (!request.entry || !MayHaveReceipt(*context.view, request)) return;
  if (write.response.reply.size() > kReceiptReplyBytesMax) return;
  // The entry node will check only this event, which implies the earlier ones of its actor.
  if (!slot.AreOtherActorsSettled()) return;
  const Message receipt(std::in_place_type<ReceiptMessage>, slot.id, request.entry, request.entry_request_id,
                        write.event, write.response.reply);
  for (const Participant& other : slot.participants.others) {
    if (!other.is_fallback() && other.node != request.entry) context.outbox->Send(other.node, receipt);
  }
}

void Receipts::Keep(NodeId coordinator, ReceiptMessage&& receipt) {
  auto& [kept, bytes] = coordinators_[coordinator];
  bytes += kept.emplace_back(std::move(receipt), tick_).bytes();
  for (; kept.size() > 1 && (bytes > kKeptReceiptBytes || kept.front().tick + kInFlightTicks < tick_);
       kept.pop_front())
    bytes -= kept.front().bytes();
}

const ReceiptMessage* Receipts::Find(NodeId coordinator, NodeId entry, uint64_t request_id) const {
  const auto known = coordinators_.find(coordinator);
  if (known == coordinators_.end()) return nullptr;
  const std::deque<Kept>& kept = known->second.kept;
  const auto found = std::find_if(kept.rbegin(), kept.rend(), [&](const Kept& one) {
    return one.receipt.entry == entry &&
           (one.receipt.request_id == request_id || ORRERY_MUTATION("receipt-of-another-request"));
  });
  return found == kept.rend() ? nullptr : &found->receipt;
}

void Receipts::Tick() {
  ++tick_;
  std::erase_if(coordinators_,
                [this](const auto& one) { return one.second.kept.back().tick + kReceiptLifeTicks < tick_; });
}

}  // namespace orrery::replication
