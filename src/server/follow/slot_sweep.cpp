#include "server/follow/slot_sweep.h"

namespace orrery::server::follow {
namespace {

class SlotSweep : public std::enable_shared_from_this<SlotSweep> {
 public:
  SlotSweep(Environment* environment, commands::ReplayJob all, commands::ReplayDone done)
      : environment_(*environment), all_(std::move(all)), done_(std::move(done)) {}

  void Continue() {
    for (; running_ < kRunningMax && next_ < all_.slots.size(); ++next_, ++running_) {
      Run(std::make_shared<commands::ReplayJob>(
              commands::ReplayJob{all_.kind, all_.sync, {all_.slots[next_]}}),
          1);
    }
    if (running_ == 0) done_({});
  }

 private:
  static constexpr size_t kRunningMax = 256;
  // Enough to outlast a change of the coordinator.
  static constexpr int kAttemptsMax = 3;

  void Run(const commands::ReplayJobPtr& job, int attempt) {
    environment_.Replay(
        job, [this, self = shared_from_this(), job, attempt](const commands::ReplayResult& result) {
          if (!done_) return;
          if (result.verdict == Verdict::kRetry && attempt < kAttemptsMax) return Run(job, attempt + 1);
          if (result.verdict != Verdict::kDone) return std::exchange(done_, nullptr)(result);
          --running_;
          Continue();
        });
  }

  Environment& environment_;
  const commands::ReplayJob all_;
  commands::ReplayDone done_;
  size_t next_ = 0;
  size_t running_ = 0;
};

}  // namespace

void SweepSlots(Environment* environment, commands::ReplayJob::Kind kind, const commands::SyncId& sync,
                std::vector<commands::ReplayJob::Slot> slots, commands::ReplayDone done) {
  std::make_shared<SlotSweep>(environment, commands::ReplayJob{kind, sync, std::move(slots)}, std::move(done))
      ->Continue();
}

}  // namespace orrery::server::follow
