#include "server/follow/cut_over.h"

#include <algorithm>

namespace orrery::server::follow {
namespace {

class Sealer : public std::enable_shared_from_this<Sealer> {
 public:
  Sealer(Environment* environment, uint64_t order_id, const SlotRanges& slots, commands::ReplayDone done)
      : environment_(*environment), order_id_(order_id), slots_(ListSlots(slots)), done_(std::move(done)) {}

  void Continue() {
    for (; running_ < kRunningMax && next_ < slots_.size(); ++running_) Seal(slots_[next_++], 1);
    if (running_ == 0) done_({});
  }

 private:
  static constexpr size_t kRunningMax = 256;
  // Enough to outlast a change of the coordinator.
  static constexpr int kAttemptsMax = 3;

  void Seal(SlotId slot, int attempt) {
    commands::ReplayJob job{commands::ReplayJob::Kind::kSeal, {order_id_}, {{slot}}};
    environment_.Replay(std::make_shared<commands::ReplayJob>(std::move(job)),
                        std::bind_front(&Sealer::OnResult, shared_from_this(), slot, attempt));
  }

  void OnResult(SlotId slot, int attempt, const commands::ReplayResult& result) {
    if (!done_) return;
    if (result.verdict == Verdict::kRetry && attempt < kAttemptsMax) return Seal(slot, attempt + 1);
    if (result.verdict != Verdict::kDone) return std::exchange(done_, nullptr)(result);
    --running_;
    Continue();
  }

  Environment& environment_;
  const uint64_t order_id_;
  const std::vector<SlotId> slots_;
  commands::ReplayDone done_;
  size_t next_ = 0;
  size_t running_ = 0;
};

}  // namespace

Status CheckCutOver(const std::vector<LinkStatus>& links, bool all_members_are_up) {
  const auto has_changed_keys = [](const LinkStatus& link) { return link.sync_number != 0; };
  if (std::ranges::none_of(links, has_changed_keys)) return Status::Ok();
  for (const LinkStatus& link : links) {
    if (link.state == LinkStatus::State::kHalted)
      return Status::Unavailable("A link has halted: " + link.error);
    if (link.state == LinkStatus::State::kSync || link.replication_id.empty())
      return Status::Unavailable("The full sync has not finished, so keys are missing or out of date");
  }
  if (!all_members_are_up) {
    return Status::Unavailable(
        "A member is down, and its last commands may count twice if it returns after the cut-over. Start it "
        "first, or remove it with CLUSTER FORGET");
  }
  if (std::ranges::all_of(links, &LinkStatus::is_verified)) return Status::Ok();
  return Status::Unavailable("The copy is not verified yet. Wait for follow_verified:1 in INFO replication");
}

void SealSlots(Environment* environment, uint64_t order_id, const SlotRanges& slots,
               commands::ReplayDone done) {
  std::make_shared<Sealer>(environment, order_id, slots, std::move(done))->Continue();
}

}  // namespace orrery::server::follow
