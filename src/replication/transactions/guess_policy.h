#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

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

  /// is_bundled: the real step may wait for later ones.
  Trust TrustIn(SlotId slot, bool is_bundled) const {
    const bool is_ours = CoordinatorInReach(context_, slot) == context_.self.node;
    // The real reply of this loop takes a turn, and a probe if there are other homes.
    const bool saves_a_trip =
        context_.InService(slot) &&
        (!is_ours || ((is_bundled || context_.Owns(slot)) && context_.Homes(slot).size() > 1));
    return saves_a_trip && wrong_ < kWrongMin + transactions_ / kTransactionsPerWrong ? trust_[slot]
                                                                                      : Trust::kNever;
  }
  void OnTransaction() { ++transactions_; }
  void OnWrongGuess(SlotId slot) {
    ++wrong_;
    trust_[slot] = trust_[slot] == Trust::kAtOnce ? Trust::kOnceHeld : Trust::kNever;
  }
  void Tick() {
    if (++ticks_ % kTicksRemembered != 0) return;
    if (wrong_ > 0) std::ranges::fill(trust_, Trust::kAtOnce);
    wrong_ = transactions_ = 0;
  }

 private:
  static constexpr uint64_t kTicksRemembered = 100;
  // If more guesses are wrong, no slot gets any.
  static constexpr uint64_t kWrongMin = 32;
  static constexpr uint64_t kTransactionsPerWrong = 16;

  const ShardContext& context_;
  std::vector<Trust> trust_;  ///< by slot
  uint64_t transactions_ = 0;
  uint64_t wrong_ = 0;
  uint64_t ticks_ = 0;
};

}  // namespace orrery::replication
