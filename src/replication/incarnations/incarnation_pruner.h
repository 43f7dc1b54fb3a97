#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/hints/hint_service.h"
#include "replication/slots/frozen_incarnations.h"
#include "replication/slots/old_incarnations.h"

namespace orrery::replication {

/// Prunes ended incarnations, so that slot clocks and voided sets do not grow with every restart. The homes
/// of a slot raise a node's floor once they all have the same events of its old incarnations on disk, and no
/// member can deliver another one (docs/internals/replication.md).
///
/// The first home leads a round for many slots at a time, and all members answer. No round starts while a
/// member is out of reach. Owned by the Shard; used on its loop.
class IncarnationPruner {
 public:
  static constexpr size_t kSlotsPerRound = 512;
  static constexpr uint64_t kPatienceUs = 2'000'000;  ///< for a whole round
  static constexpr uint64_t kRetryUs = 1'000'000;     ///< after a round that failed; doubled each time
  static constexpr unsigned kDoublingsMax = 4;

  IncarnationPruner(ShardContext* context, const HintService* hints, Coordinator* coordinator);

  void OnAsk(NodeId from, const PruneAskMessage& ask);
  void OnAnswer(NodeId from, const PruneAnswerMessage& answer);
  void OnPeerUp(NodeId peer, uint64_t incarnation);
  void OnPeerDown(NodeId peer);
  void OnViewChanged();
  /// The slot was emptied, which voids our promises about it.
  void OnSlotReset(SlotId slot);
  void Tick(uint64_t now_us);

  /// The loop that leads the round. Other loops pass the answers to it.
  static size_t LoopOfRound(uint64_t round) { return round >> 48; }
  /// The number of slots that may have incarnations to prune.
  size_t pending() const { return due_.size(); }

 private:
  using Step = PruneAskMessage::Step;
  struct Due {
    uint64_t at_us = 0;
    unsigned failures = 0;
  };
  struct Asked {
    OldIncarnations incarnations;
    std::set<NodeId> awaited;
  };
  struct Round {
    uint64_t id = 0;
    Step step = Step::kHints;
    uint64_t until_us = 0;
    uint64_t members_hash = 0;
    std::map<SlotId, Asked> slots;
  };

  // Leading a round.
  bool AllInReach() const;
  void Rescan(uint64_t now_us);
  void Schedule(SlotId slot, uint64_t now_us);
  bool HasEnded(SlotId slot) const;
  OldIncarnations FindEnded(const SlotReplica& replica) const;
  void Begin(uint64_t now_us);
  std::optional<OldIncarnations> Prunable(SlotId slot) const;
  void Ask(Step step);
  void Advance();
  void Decide();
  void Prune(SlotId slot, const OldIncarnations& incarnations);
  void OnPeerPruned(NodeId home, SlotId slot, const OldIncarnations& incarnations);
  void GiveUp(SlotId slot);
  void GiveUpRound();

  // Answering.
  bool Agrees(NodeId from, const PruneAskMessage& ask, const PruneAskMessage::Entry& entry);
  bool AgreesAsHome(const PruneAskMessage::Entry& entry) const;
  bool AcceptPrune(const PruneAskMessage::Entry& entry);
  bool HoldsNext(SlotId slot, const OldIncarnations& incarnations) const;
  bool HasOnDisk(SlotId slot, const OldIncarnations& incarnations) const;
  uint64_t MembersHash() const;
  uint64_t HomesHash(SlotId slot) const;

  ShardContext& context_;
  const HintService& hints_;
  Coordinator& coordinator_;
  std::set<NodeId> members_;
  std::map<SlotId, Due> due_;
  bool rescan_ = true;  ///< incarnations or homes have changed, so all slots must be checked
  std::optional<Round> round_;
  std::map<SlotId, OldIncarnations> pruned_;  ///< in the last round; the other homes confirm them
  uint64_t next_round_ = 1;
};

}  // namespace orrery::replication
