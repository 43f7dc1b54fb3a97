#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/causality/slot_clock.h"

namespace orrery::simulation {

/// Records which nodes have, or have had, which events, according to their slot clocks and hints. `had` never
/// forgets, so it tells how many copies existed when a client got its reply. `owes` forgets only what a crash
/// erased, so it tells which nodes must still have an event.
class Copies {
 public:
  explicit Copies(size_t nodes) : nodes_(nodes) {}

  /// `applied` is History::Applied of the node's slot clock.
  void HasClock(size_t node, SlotId slot, const causality::VersionVector& applied);
  using IsPassedOn = std::function<bool(SlotId, const causality::Dot&)>;
  /// Records which hints one of the node's loops currently stores. For each hint that it has dropped,
  /// is_passed_on tells whether another node has the event on disk. If so, this node no longer owes it.
  void HasHints(size_t node, size_t loop, const std::set<std::pair<SlotId, causality::Dot>>& hints,
                const IsPassedOn& is_passed_on);
  /// The node has restarted. `applied` is what its disk had kept of the slot.
  void RestartedWithClock(size_t node, SlotId slot, const causality::VersionVector& applied);
  void RestartedWithHints(size_t node,
                          const std::vector<std::set<std::pair<SlotId, causality::Dot>>>& hints_by_loop);

  /// The node owes nothing from now on, whatever it still has.
  void Dismiss(size_t node);

  bool HasHad(size_t node, SlotId slot, const causality::Dot& dot) const {
    return nodes_[node].had.Has(slot, dot);
  }
  /// The number of nodes that have ever had the event.
  size_t CountHad(SlotId slot, const causality::Dot& dot) const;
  /// The number of nodes that owe all these events according to their clocks.
  size_t CountOwing(SlotId slot, const causality::VersionVector& counters) const;
  /// The nodes that have had the event and have not lost it in a crash.
  std::vector<size_t> Owing(SlotId slot, const causality::Dot& dot) const;

 private:
  struct Book {
    std::map<SlotId, causality::VersionVector> clocks;
    std::set<std::pair<SlotId, causality::Dot>> hints;

    bool Has(SlotId slot, const causality::Dot& dot) const;
  };
  struct Node {
    Book had;
    Book owes;
    bool dismissed = false;
    std::map<size_t, std::set<std::pair<SlotId, causality::Dot>>> hints_now;  ///< by loop
  };
  std::vector<Node> nodes_;
};

}  // namespace orrery::simulation
