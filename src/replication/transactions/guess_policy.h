#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "replication/context/failure_quota.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/preference_list.h"

namespace orrery::replication {

/// Decides where a loop's transactions rely on guesses. A wrong guess costs an attempt, so it remembers for a
/// while where guesses have failed. Owned by the TransactionRunner.
class GuessPolicy {
 public:
  /// Each wrong guess moves its slot one down this list.
  enum class Trust : uint8_t {
    kAtOnce,
    kOnceHeld,  ///< others change the slot, so our copy is current only after the first real reply
    kNever,     ///< for example because a reply names the coordinator's dot
  };

  explicit GuessPolicy(const ShardContext* context) : context_(*context), trust_(kSlotCount) {}

  /// A guess doubles the work of a call. is_urgent: that is worth it even for a small gain in time.
  Trust TrustIn(SlotId slot, bool is_urgent) const {
    return context_.InService(slot) && SavesTime(slot, is_urgent) && !wrong_.is_spent() ? trust_[slot]
                                                                                        : Trust::kNever;
  }
  void OnTransaction() { wrong_.OnUse(); }
  void OnWrongGuess(SlotId slot) {
    wrong_.OnFailure();
    trust_[slot] = trust_[slot] == Trust::kAtOnce ? Trust::kOnceHeld : Trust::kNever;
  }
  void Tick() {
    if (++ticks_ % kTicksRemembered != 0) return;
    if (wrong_.has_failures()) std::ranges::fill(trust_, Trust::kAtOnce);
    wrong_ = {};
  }

 private:
  static constexpr uint64_t kTicksRemembered = 100;

  // A real reply of this node takes a turn, a probe if there are other homes, and perhaps another loop.
  bool SavesTime(SlotId slot, bool is_urgent) const {
    if (CoordinatorInReach(context_, slot) != context_.self.node) return true;
    if (context_.Homes(slot).size() > 1) return is_urgent || context_.options.Owns(slot);
    return is_urgent && context_.options.loop_count > 1;
  }

  const ShardContext& context_;
  std::vector<Trust> trust_;  ///< by slot
  FailureQuota wrong_;
  uint64_t ticks_ = 0;
};

}  // namespace orrery::replication
