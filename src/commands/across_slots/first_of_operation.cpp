#include "commands/across_slots/first_of_operation.h"

#include <algorithm>
#include <utility>

#include "orrery/base/feature_level.h"

namespace orrery::commands {

void FirstOfOperation::Start(std::shared_ptr<const PopCall> call, std::string place,
                             std::shared_ptr<const BlockedCall> blocked) {
  call_ = std::move(call);
  place_ = std::move(place);
  blocked_ = std::move(blocked);
  for (const std::string_view& key : call_->keys()) {
    const SlotId slot = SlotOf(key);
    if (runs_.empty() || runs_.back().slot != slot) runs_.push_back({slot, {&key, 0}});
    Args& keys = runs_.back().keys;
    keys = {keys.data(), keys.size() + 1};
  }
  Pop();
}

void FirstOfOperation::Continue() {
  // A transaction must not go on while it has steps under way.
  if (is_popping_ || (unanswered_probes_ > 0 && environment().is_in_transaction)) return;
  while (next_ < runs_.size() && runs_[next_].state == Run::State::kEmpty) ++next_;
  if (next_ == runs_.size() || (blocked_ != nullptr && blocked_->abandoned()))
    return Finish(std::move(null_reply_));
  if (runs_[next_].state == Run::State::kProbing) return;
  const size_t runs = runs_[next_].state == Run::State::kUnknown ? RunsToProbe() : 0;
  runs > 0 ? Probe(runs) : Pop();
}

void FirstOfOperation::Pop() {
  const Run& run = runs_[next_++];
  is_popping_ = true;
  Submit(call_->RequestFor(session(), run.slot, run.keys, place_), [this](replication::Response response) {
    std::string reply = TakeReply(std::move(response));
    if (!IsNull(reply)) return Finish(std::move(reply));
    null_reply_ = std::move(reply);
    is_popping_ = false;
    Continue();
  });
}

// A worker with many queues would otherwise pay a round trip for each empty one. But a transaction holds each
// slot that it probes, and fails if one is down. So it looks ahead only as far as it has come.
size_t FirstOfOperation::RunsToProbe() {
  constexpr size_t kRunsMin = 3, kRunsMax = 256, kTriedInTransaction = 16;
  size_t runs = std::min(runs_.size() - next_, kRunsMax);
  if (environment().is_in_transaction) runs = next_ < kTriedInTransaction ? 0 : std::min(runs, next_);
  return runs >= kRunsMin && environment().cluster.FeatureLevel() >= kLookupsLevel ? runs : 0;
}

void FirstOfOperation::Probe(size_t runs) {
  for (size_t i = next_, end = next_ + runs; i < end; ++i) {
    Run& run = runs_[i];
    run.state = Run::State::kProbing;
    ++unanswered_probes_;
    replication::Request request = NewRequest(run.slot);
    BuildCount(run.keys, &request);
    Submit(std::move(request), [this, &run](replication::Response response) {
      const std::vector<uint64_t> counts = ParseCountReply(TakeReply(std::move(response)));
      const bool is_empty = !counts.empty() && std::ranges::max(counts) == 0;
      run.state = is_empty ? Run::State::kEmpty : Run::State::kWorthATry;
      --unanswered_probes_;
      Continue();
    });
  }
}

}  // namespace orrery::commands
