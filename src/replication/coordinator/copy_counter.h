#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/hints/hint_service.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

/// Implements WAIT: counts the other homes that have all writes so far to some slots.
///
/// This node need not be a home, and does not know the client's events. It therefore asks all homes, and as
/// many fallbacks, for their clocks. Every acknowledged write is on W of them, so the clocks of N - W + 1
/// homes and of the hints cover it. Their union is the target. It may include more than the client wrote, but
/// never less. The counter then polls until `replicas` + 1 homes have reached the target.
///
/// Owned by the Shard; used on its loop.
class CopyCounter {
 public:
  using Done = std::function<void(uint64_t copies)>;
  /// Set from any thread to cancel a wait.
  using GivenUp = std::shared_ptr<const std::atomic<bool>>;

  CopyCounter(ShardContext* context, const HintService* hints) : context_(*context), hints_(*hints) {}

  /// Waits until `replicas` other homes have all events of each slot, or for timeout_ms (0: no limit). Then
  /// calls done with the lowest count of any slot, on this loop and after Await has returned. A canceled wait
  /// does not call done. REQUIRES: the slots belong to this loop.
  ///
  /// With on_disk (WAITAOF), only homes that have synced the events count, and the first home counts too.
  void Await(const std::vector<SlotId>& slots, uint64_t replicas, uint64_t timeout_ms, GivenUp given_up,
             Done done, bool on_disk = false);

  void OnAsk(NodeId from, const ClockAskMessage& ask);
  void OnTell(NodeId from, const ClockTellMessage& tell);
  /// Call this after each commit, when our own clocks count.
  void AfterCommit();

 private:
  /// How long to wait for a node's answer.
  static constexpr uint64_t kPatienceUs = 300'000;
  static constexpr uint64_t kPauseMinUs = 5'000;
  static constexpr uint64_t kPauseMaxUs = 100'000;

  struct Slot {
    std::map<NodeId, causality::SlotClock> homes;
    bool on_disk = false;
    std::map<NodeId, causality::SlotClock> synced;  ///< only with on_disk
    causality::SlotClock hinted;
    std::set<NodeId> awaited;
    bool is_known = false;  ///< whether `wanted` is set
    causality::SlotClock wanted;
    uint64_t copies = 0;

    bool HasTarget(NodeId home) const;
  };
  struct Wait {
    std::map<SlotId, Slot> slots;
    uint64_t replicas = 0;
    bool on_disk = false;
    uint64_t deadline_us = 0;  ///< 0: none
    GivenUp given_up;
    Done done;
    uint64_t begun_us = 0;
    uint64_t asked_us = 0;  ///< when the nodes were last asked
    uint64_t pause_us = kPauseMinUs;
  };

  void Ask(uint64_t id, SlotId slot, Slot* asked);
  bool AskAgain(uint64_t id, Wait* wait, uint64_t now_us);
  void AddOwn(SlotId slot, Slot* asked) const;
  void Count(SlotId slot, Slot* asked, bool is_late) const;
  bool IsOver(Wait* wait, uint64_t now_us) const;
  void Tick();
  void Arm();

  ShardContext& context_;
  const HintService& hints_;
  uint64_t next_id_ = 1;
  std::map<uint64_t, Wait> waits_;
  std::set<uint64_t> changed_;  ///< waits to check after the commit
  uint64_t ticked_us_ = 0;
  bool armed_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  ///< for the timer, which may outlive us
};

}  // namespace orrery::replication
