#include <algorithm>
#include <atomic>
#include <bitset>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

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

/// If the client has written nothing, every reachable replica counts as up to date.
uint64_t ReachableReplicas(const replication::ClusterView& view) {
  return std::min(view.Homes(), view.alive.size()) - (view.alive.empty() ? 0 : 1);
}

using SlotBits = std::bitset<kSlotCount>;

/// One WAIT or WAITAOF. A connection of a pool soon has written to all slots, and asking about these each
/// time would cost far more than its writes. So it reuses the count of earlier calls for their slots, unless
/// it is too low or the cluster has changed.
class CopyWait : public std::enable_shared_from_this<CopyWait> {
 public:
  CopyWait(ServerCall& call, uint64_t wanted, bool on_disk)
      : worker_(call.worker),
        ticket_(call.Defer()),
        written_(call.session().written.All()),
        counted_(*call.session().counted),
        view_(call.worker.node().View()),
        wanted_(wanted),
        on_disk_(on_disk) {
    // A few slots are cheap to ask about. But the answer would also wait for what others have written there.
    constexpr size_t kFewSlots = 16;
    const bool wants_more = counted_.copies < wanted || wanted == 0;  // 0 only asks for the count
    const bool still_holds = counted_.on_disk == on_disk && counted_.view.lock() == view_;
    if (!still_holds || (wants_more && counted_.slots.count() <= kFewSlots))
      written_ |= std::exchange(counted_.slots, {});
  }

  /// A timeout of 0 means forever.
  void Start(uint64_t timeout_ms) {
    deadline_ms_ = timeout_ms == 0 ? 0 : NowMs() + timeout_ms;
    Ask(written_, wanted_, timeout_ms, [this](uint64_t copies) { OnNewSlots(copies); });
  }

  /// Replies with the present count.
  void CountNow() {
    const bool recounts = counted_.copies < wanted_;
    Ask(recounts ? written_ | counted_.slots : written_, 0, 1, [this, recounts](uint64_t copies) {
      Answer(CopiesReply(recounts ? copies : WithCounted(copies), on_disk_));
    });
  }

  /// Called on CLIENT UNBLOCK or when the client disconnects.
  void Unblock(commands::BlockedCall::End end) {
    using End = commands::BlockedCall::End;
    if (end == End::kTimeout) return CountNow();
    Answer(end == End::kGone ? ":0\r\n" : "-" + std::string(commands::BlockedCall::kErrorText) + "\r\n");
  }

 private:
  using OnCount = std::function<void(uint64_t copies)>;
  struct Tally {
    OnCount done;
    size_t missing = 0;
    uint64_t least = UINT64_MAX;
  };

  uint64_t NowMs() const { return worker_.loop().MonotonicUs() / 1000; }
  uint64_t WithCounted(uint64_t copies) const {
    return counted_.slots.none() ? copies : std::min(copies, counted_.copies);
  }

  /// Asks the loops that own the slots. Calls done later with the lowest count, unless the client has its
  /// reply.
  void Ask(const SlotBits& slots, uint64_t copies, uint64_t timeout_ms, OnCount done) {
    ServerState& state = worker_.state();
    std::vector<std::vector<SlotId>> by_loop(state.workers.size());
    for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
      if (slots[slot]) by_loop[slot % by_loop.size()].push_back(static_cast<SlotId>(slot));
    }
    const auto tally = std::make_shared<Tally>(Tally{std::move(done)});
    const auto report = [self = shared_from_this(), tally, &state, home = worker_.index()](uint64_t count) {
      state.Post(home, [=](Worker&) {
        tally->least = std::min(tally->least, count);
        if (--tally->missing == 0 && !*self->is_answered_) tally->done(tally->least);
      });
    };
    for (size_t loop = 0; loop < by_loop.size(); ++loop) {
      if (by_loop[loop].empty()) continue;
      ++tally->missing;
      state.Post(loop, [=, its = std::move(by_loop[loop]), on_disk = on_disk_,
                        given_up = is_answered_](Worker& worker) {
        worker.node().AwaitReplicas(its, copies, on_disk, timeout_ms, given_up, report);
      });
    }
    if (tally->missing > 0) return;
    tally->missing = 1;
    report(UINT64_MAX);
  }

  // The earlier slots get time for one round, however short the timeout. Otherwise their count could stay low
  // for ever.
  void OnNewSlots(uint64_t copies) {
    constexpr uint64_t kRoundMs = 300;
    const uint64_t needed = std::min(copies, wanted_);
    if (WithCounted(copies) >= needed) return Conclude(WithCounted(copies));
    const uint64_t timeout_ms = deadline_ms_ == 0 ? 0 : std::max(deadline_ms_, NowMs() + kRoundMs) - NowMs();
    Ask(counted_.slots, needed, timeout_ms,
        [this, copies](uint64_t earlier) { Conclude(std::min(copies, earlier)); });
  }

  void Conclude(uint64_t copies) {
    counted_ = {counted_.slots | std::exchange(written_, {}), copies, on_disk_, view_};
    Answer(CopiesReply(copies, on_disk_));
  }

  void Answer(std::string reply) {
    if (!is_answered_->exchange(true)) ticket_.Answer(std::move(reply));
  }

  Worker& worker_;
  const ReplyTicket ticket_;
  // These belong to the session, so they are valid only until the reply.
  SlotBits& written_;
  CountedSlots& counted_;
  const replication::ClusterViewPtr view_;
  const uint64_t wanted_;
  const bool on_disk_;
  uint64_t deadline_ms_ = 0;
  /// Also tells the loops to stop counting.
  const std::shared_ptr<std::atomic<bool>> is_answered_ = std::make_shared<std::atomic<bool>>(false);
};

/// The timeout is the last argument.
void AwaitCopies(ServerCall& call, uint64_t copies, bool on_disk) {
  const auto timeout_ms = resp::ParseInteger(call.args.back());
  if (!timeout_ms) return call.reply.Error("ERR timeout is not an integer or out of range");
  if (*timeout_ms < 0) return call.reply.Error("ERR timeout is negative");
  Session& session = call.session();
  if (session.counted == nullptr) session.counted = std::make_unique<CountedSlots>();
  if (session.written.All().none() && session.counted->slots.none()) {
    return call.reply.Raw(
        CopiesReply(ReachableReplicas(*call.worker.node().View()) + (on_disk ? 1 : 0), on_disk));
  }
  const auto wait = std::make_shared<CopyWait>(call, copies, on_disk);
  if (call.is_nested()) return wait->CountNow();
  call.Unblockable()->OnUnblock([wait](commands::BlockedCall::End end) { wait->Unblock(end); });
  wait->Start(static_cast<uint64_t>(*timeout_ms));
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
