#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/causality/row.h"
#include "orrery/causality/voided_set.h"

namespace orrery::simulation {

/// What a replica at a given clock must hold, by definition and without any merge rule: the cells that the
/// covered events added, minus the cells that they removed, in whatever order they came.
struct Expected {
  std::map<std::string, causality::Row> rows;
  causality::VoidedSet voided;
  uint64_t digest = 0;
};

/// All events that were ever made in the cluster, as their coordinators made them. Only the checkers use it.
class History {
 public:
  enum class Recorded { kNew, kSame, kClash };
  /// kClash: another event already has this dot, or the actor skipped a counter before it.
  Recorded Record(const causality::EventPtr& encoded);

  /// A replica that was at the clock `before` has pruned the node's incarnations below `incarnation`. From
  /// now on, every floor over them represents the events that this replica had applied. Returns the newly
  /// pruned incarnations.
  std::vector<causality::Actor> Close(SlotId slot, NodeId node, uint64_t incarnation,
                                      const causality::SlotClock& before);
  /// The last event of each actor that the clock covers, including events that its floors represent.
  causality::VersionVector Applied(SlotId slot, const causality::SlotClock& clock) const;

  /// The actor's highest counter in the slot.
  uint64_t Latest(SlotId slot, const causality::Actor& actor) const;
  /// nullptr if there is no such event.
  const causality::Event* Find(SlotId slot, const causality::Dot& dot) const;
  /// The row as in At(), but without the events for which `skips` returns true.
  causality::Row RowAt(SlotId slot, const causality::SlotClock& clock, const std::string& row_key,
                       const std::function<bool(const causality::Dot&)>& skips) const;
  /// nullptr if the clock covers an event that was never made.
  std::shared_ptr<const Expected> At(SlotId slot, const causality::SlotClock& clock) const;

  using Actors = std::map<causality::Actor, std::vector<causality::Event>>;
  const Actors& actors(SlotId slot) const;
  std::set<SlotId> slots() const;
  /// Includes the events that were lost before a floor rose over them.
  causality::SlotClock AllEvents(SlotId slot) const;
  /// The clock of a replica that has all floors and every event of the slot.
  causality::SlotClock Everything(SlotId slot) const;
  uint64_t events() const { return events_; }

 private:
  struct Slot {
    Actors actors;
    causality::VersionVector pruned;
    std::map<NodeId, uint64_t> floors;
    mutable std::unordered_map<uint64_t, std::shared_ptr<const Expected>> cache;  // by hash of the clock
  };
  std::map<SlotId, Slot> slots_;
  uint64_t events_ = 0;
};

}  // namespace orrery::simulation
