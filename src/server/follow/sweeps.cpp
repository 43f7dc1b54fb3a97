#include "server/follow/sweeps.h"

namespace orrery::server::follow {
namespace {

/// Runs one job in each slot, until the first one fails.
class Sweep : public std::enable_shared_from_this<Sweep> {
 public:
  Sweep(Environment* environment, commands::ReplayJob::Kind kind, uint64_t order_id, const SlotRanges& slots,
        commands::ReplayDone done)
      : environment_(*environment),
        kind_(kind),
        order_id_(order_id),
        slots_(ListSlots(slots)),
        done_(std::move(done)) {}

  void Continue() {
    for (; running_ < kRunningMax && next_ < slots_.size(); ++running_) Visit(slots_[next_++], 1);
    if (running_ == 0) done_({});
  }

 private:
  static constexpr size_t kRunningMax = 256;
  // Enough to outlast a change of the coordinator.
  static constexpr int kAttemptsMax = 3;

  void Visit(SlotId slot, int attempt) {
    commands::ReplayJob job{kind_, {order_id_}, {{slot}}};
    environment_.Replay(std::make_shared<commands::ReplayJob>(std::move(job)),
                        std::bind_front(&Sweep::OnResult, shared_from_this(), slot, attempt));
  }

  void OnResult(SlotId slot, int attempt, const commands::ReplayResult& result) {
    if (!done_) return;
    if (result.verdict == Verdict::kRetry && attempt < kAttemptsMax) return Visit(slot, attempt + 1);
    if (result.verdict != Verdict::kDone) return std::exchange(done_, nullptr)(result);
    --running_;
    Continue();
  }

  Environment& environment_;
  const commands::ReplayJob::Kind kind_;
  const uint64_t order_id_;
  const std::vector<SlotId> slots_;
  commands::ReplayDone done_;
  size_t next_ = 0;
  size_t running_ = 0;
};

}  // namespace

void SealSlots(Environment* environment, uint64_t order_id, const SlotRanges& slots,
               commands::ReplayDone done) {
  std::make_shared<Sweep>(environment, commands::ReplayJob::Kind::kSeal, order_id, slots, std::move(done))
      ->Continue();
}

// A deletion is a write, too. But a cluster without any key has nothing to lose.
void FindOwnWrites(Environment* environment, const SlotRanges& slots, commands::ReplayDone done) {
  const auto find = [environment, slots](commands::ReplayJob::Kind kind, commands::ReplayDone then) {
    std::make_shared<Sweep>(environment, kind, 0, slots, std::move(then))->Continue();
  };
  find(commands::ReplayJob::Kind::kFindKeys,
       [find, finish = std::move(done)](const commands::ReplayResult& keys) {
         keys.verdict == Verdict::kOwnWrites ? find(commands::ReplayJob::Kind::kFindChanges, finish)
                                             : finish(keys);
       });
}

}  // namespace orrery::server::follow
