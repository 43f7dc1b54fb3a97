#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "server/commands/handler_tools.h"

namespace orrery::server {
namespace {

/// WAIT counts the homes besides the first one. WAITAOF counts all homes, and shows the first one as local.
std::string CopiesReply(uint64_t count, bool on_disk) {
  return MakeReply(resp::Protocol::kResp2, [&](resp::ReplyWriter& reply) {
    const auto copies = static_cast<int64_t>(count);
    if (!on_disk) return reply.Integer(copies);
    reply.Array(2);
    reply.Integer(std::min<int64_t>(copies, 1));
    reply.Integer(std::max<int64_t>(copies - 1, 0));
  });
}

/// The waiting client. It gets exactly one reply.
struct Waiter {
  explicit Waiter(ReplyTicket its_ticket) : ticket(its_ticket) {}

  ReplyTicket ticket;
  bool answered = false;
  bool on_disk = false;
  /// Tells the loops to stop counting.
  std::shared_ptr<std::atomic<bool>> given_up = std::make_shared<std::atomic<bool>>(false);

  void Answer(std::string reply) {
    *given_up = true;
    if (!std::exchange(answered, true)) ticket.Answer(std::move(reply));
  }
};

/// Collects the counts from the loops that own the slots. The client gets the minimum.
struct PendingCount {
  std::shared_ptr<Waiter> waiter;
  size_t missing;
  uint64_t least = UINT64_MAX;
};

/// If the client has written nothing, every reachable replica counts as up to date.
uint64_t ReachableReplicas(const replication::ClusterView& view) {
  return std::min(view.Homes(), view.alive.size()) - (view.alive.empty() ? 0 : 1);
}

void Answer(const std::shared_ptr<PendingCount>& pending, uint64_t count) {
  pending->least = std::min(pending->least, count);
  if (--pending->missing > 0) return;
  pending->waiter->Answer(CopiesReply(pending->least, pending->waiter->on_disk));
}

std::vector<std::vector<SlotId>> SlotsByLoop(const std::bitset<kSlotCount>& written, size_t loops) {
  std::vector<std::vector<SlotId>> slots(loops);
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    if (written.test(slot)) slots[slot % loops].push_back(static_cast<SlotId>(slot));
  }
  return slots;
}

using SlotLists = std::vector<std::vector<SlotId>>;

void AskLoop(Worker& asking, size_t loop, std::vector<SlotId> slots, uint64_t replicas, uint64_t timeout_ms,
             const std::shared_ptr<PendingCount>& pending) {
  ServerState& state = asking.state();
  const bool on_disk = pending->waiter->on_disk;
  state.Post(loop, [=, &state, home = asking.index(), given_up = pending->waiter->given_up](Worker& worker) {
    worker.node().AwaitReplicas(slots, replicas, on_disk, timeout_ms, given_up, [=, &state](uint64_t count) {
      state.Post(home, [=](Worker&) { Answer(pending, count); });
    });
  });
}

void AskLoops(Worker& asking, const SlotLists& slots, uint64_t replicas, uint64_t timeout_ms,
              const std::shared_ptr<Waiter>& waiter) {
  const auto busy = std::count_if(slots.begin(), slots.end(), [](const auto& list) { return !list.empty(); });
  const auto pending = std::make_shared<PendingCount>(PendingCount{waiter, static_cast<size_t>(busy)});
  for (size_t loop = 0; loop < slots.size(); ++loop) {
    if (!slots[loop].empty()) AskLoop(asking, loop, slots[loop], replicas, timeout_ms, pending);
  }
}

/// Called on CLIENT UNBLOCK or when the client disconnects.
void UnblockWaiter(Worker& worker, const SlotLists& slots, const std::shared_ptr<Waiter>& waiter,
                   commands::BlockedCall::End end) {
  using End = commands::BlockedCall::End;
  if (end == End::kTimeout) return AskLoops(worker, slots, 0, 1, waiter);
  waiter->Answer(end == End::kGone ? ":0\r\n"
                                   : "-" + std::string(commands::BlockedCall::kErrorText) + "\r\n");
}

/// The timeout is the last argument.
void AwaitCopies(ServerCall& call, uint64_t copies, bool on_disk) {
  const auto timeout_ms = resp::ParseInteger(call.args.back());
  if (!timeout_ms) return call.reply.Error("ERR timeout is not an integer or out of range");
  if (*timeout_ms < 0) return call.reply.Error("ERR timeout is negative");
  WrittenSlots& written = call.session().written;
  if (written.empty()) {
    return call.reply.Raw(
        CopiesReply(ReachableReplicas(*call.worker.node().View()) + (on_disk ? 1 : 0), on_disk));
  }
  const auto slots = SlotsByLoop(written.All(), call.worker.state().workers.size());
  const auto waiter = std::make_shared<Waiter>(call.Defer());
  waiter->on_disk = on_disk;
  if (call.is_nested()) return AskLoops(call.worker, slots, 0, 1, waiter);
  call.Unblockable()->OnUnblock([&worker = call.worker, slots, waiter](commands::BlockedCall::End end) {
    UnblockWaiter(worker, slots, waiter, end);
  });
  AskLoops(call.worker, slots, copies, static_cast<uint64_t>(*timeout_ms), waiter);
}

}  // namespace

/// WAIT replicas timeout. Runs when all earlier commands of the connection are answered, so W copies exist
/// already; it waits for more.
void Wait(ServerCall& call) {
  const auto replicas = resp::ParseInteger(call.arg(1));
  if (!replicas) return NotAnInteger(call);
  AwaitCopies(call, static_cast<uint64_t>(std::max<int64_t>(*replicas, 0)), /*on_disk=*/false);
}

/// WAITAOF numlocal numreplicas timeout. As in Redis, it waits for the regular syncs and does not start one.
void WaitAof(ServerCall& call) {
  const auto local = resp::ParseInteger(call.arg(1)), replicas = resp::ParseInteger(call.arg(2));
  if (!local) return NotAnInteger(call);
  if (*local != 0 && *local != 1)
    return call.reply.Error("ERR value is out of range, value must between 0 and 1");
  if (!replicas || *replicas < 0) return call.reply.Error("ERR value is out of range, must be positive");
  if (!call.worker.node().View()->Supports(kWaitAofLevel))
    return call.reply.Error("ERR WAITAOF is not available until all nodes are upgraded");
  const uint64_t homes = *replicas > 0 ? static_cast<uint64_t>(*replicas) + 1 : static_cast<uint64_t>(*local);
  AwaitCopies(call, homes, /*on_disk=*/true);
}

}  // namespace orrery::server
