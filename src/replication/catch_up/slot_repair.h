#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "replication/catch_up/early_event.h"
#include "replication/context/shard_context.h"
#include "replication/replica/image_join.h"
#include "replication/replica/remains_reader.h"
#include "replication/slots/slot_rota.h"

namespace orrery::replication {

/// Repairs slots whose stored data cannot be read. The damaged replica is set aside and answers nothing. What
/// can still be read of it is joined with the images of the other homes, which may be damaged, too, until no
/// row is missing that the joined clock covers. The hints of all members help
/// (docs/internals/storage.md). This class decides what to do; CatchUp fetches the images. Owned by
/// CatchUp; used on the shard's loop.
class SlotRepair {
 public:
  /// After this many rounds over all homes, rows that none of them can read are given up.
  static constexpr int kRoundsMax = 5;
  /// This bit is set in the ids of probes for hints, and in no others.
  static constexpr uint64_t kProbeBit = uint64_t{1} << 61;

  explicit SlotRepair(ShardContext* context) : context_(*context) {}

  /// Notes the damage and sets the slot aside. Returns false if the slot is already being repaired, or if no
  /// other home has a copy. In the latter case, the slot stays in service with what can be read.
  bool Begin(SlotId slot, const Status& damage);
  /// Whether the slot is being repaired, and thus out of service.
  bool Has(SlotId slot) const { return slots_.contains(slot); }
  bool has_any() const { return !slots_.empty(); }
  std::vector<SlotId> slots() const;
  /// The home in reach whose image should be fetched next; nullopt if all have been asked in this round.
  std::optional<NodeId> NextSource(SlotId slot);
  /// Lets the peer be asked again, without waiting for the next round.
  void OnPeerUp(NodeId peer);
  void Fetched(SlotId slot, NodeId source, SlotImage image);
  /// Keeps an event that arrives during the slot's repair, until the repair is done: a member's hint, or a
  /// new event. Drops it if there are too many.
  void Keep(NodeId from, const EventMessage& message);
  /// The member has sent all hints that it has for the slot.
  void OnHints(NodeId from, SlotId slot);
  /// Call this when there is no source left. Returns whether the repair is over. The slot is then back in
  /// service, in the pending batch, but its rows may still be an unfinished merge.
  bool TryFinish(SlotId slot);
  /// The slots whose images are too large to read and join in one step.
  SlotRota& working() { return working_; }
  const SlotRota& working() const { return working_; }
  /// Does a slice of that work. Returns like TryFinish. REQUIRES: the slot is in working().
  bool WorkOn(SlotId slot);
  /// The kept events that the slot still lacks, for the repair that has just ended.
  std::vector<EarlyEvent> TakeEarlyEvents() { return std::exchange(still_lacked_, {}); }

 private:
  using Images = std::vector<const SlotImage*>;
  struct Repair {
    /// The backlog before the damage. Some of its events may exist nowhere else, with W = 1 even acknowledged
    /// ones.
    std::vector<causality::EventPtr> kept_events;
    /// Events that have arrived since. They are not acknowledged, so nodes that keep them as hints go on
    /// keeping them.
    std::map<causality::Dot, EarlyEvent> early_events;
    size_t early_bytes = 0;
    std::set<NodeId> hints_heard;          ///< members that have answered in this round
    std::optional<RemainsReader> remains;  ///< of our own replica
    std::map<NodeId, SlotImage> images;
    std::set<NodeId> asked;
    int rounds = 0;
    uint64_t next_round_us = 0;
    std::optional<ImageJoin> join;  ///< has taken all images
    uint64_t slices = 0;            ///< that it has stored
  };
  enum class Step { kGoesOn, kWaits, kFinished };

  bool RebuildAlone(SlotId slot, const Status& damage);
  size_t SourcesNeeded(SlotId slot) const;
  void AskForHints(SlotId slot, Repair* repair);
  bool HeardAll(SlotId slot, const Repair& repair) const;
  Step TakeStep(SlotId slot, RowBudget budget);
  bool ReadRemains(SlotId slot, Repair* repair, RowBudget budget);
  void EndRound(SlotId slot, Repair* repair);
  bool BeginJoin(SlotId slot, Repair* repair);
  static std::vector<causality::Event> EventsThatMayHelp(const Repair& repair, const Images& images);
  std::optional<Images> ChooseImages(SlotId slot, const Images& images, bool with_own,
                                     const std::vector<causality::Event>& events) const;
  void Finish(SlotId slot, const std::vector<KeyedUpdate>& last_rows);
  void Log(SlotId slot, const std::string& text) const;
  void LogOfMany(SlotId slot, const std::string& text);

  ShardContext& context_;
  std::map<SlotId, Repair> slots_;
  size_t early_bytes_ = 0;  ///< of all repairs
  std::vector<EarlyEvent> still_lacked_;
  SlotRota working_;
  uint64_t lines_ = 0;         ///< of LogOfMany, since the last time that no slot was damaged
  std::set<SlotId> reported_;  ///< damaged slots of which no other node has a copy
};

}  // namespace orrery::replication
