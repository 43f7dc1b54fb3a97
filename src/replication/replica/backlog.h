#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include "orrery/base/fifo.h"
#include "replication/replica/backlog_ring.h"

namespace orrery::replication {

/// The latest events that a replica has applied in one slot, from all actors and in the order in which it
/// applied them (like Redis's replication backlog). It serves peers that lack a few events; a peer that lacks
/// more merges the slot. In memory only. The end of the backlog does not mean that a peer is current: only
/// clocks show that. Owned by SlotReplica; used on the slot's loop.
class Backlog {
 public:
  /// The ring must outlive this object. Without one, the backlog stays empty.
  explicit Backlog(BacklogRing* ring = nullptr) : ring_(ring) {}

  void Append(const causality::EventPtr& event);
  /// The ring keeps the memory of the events until they are its oldest.
  void Clear();
  /// The events between the clocks `from` and `have`, in apply order. nullopt if some of them are no longer
  /// here, or belong to pruned incarnations. The list ends after the first event that has bytes_max before
  /// it.
  std::optional<std::vector<causality::EventPtr>> Since(const causality::SlotClock& from,
                                                        const causality::SlotClock& have,
                                                        size_t bytes_max = SIZE_MAX) const;
  /// The actor's events with from < counter <= to, in order. nullopt if some of them are no longer here.
  std::optional<std::vector<causality::EventPtr>> Of(const causality::Actor& actor, uint64_t from,
                                                     uint64_t to) const;
  /// The actor's highest counter with from < counter <= to whose event is not here; `from` if all are here.
  uint64_t LastMissing(const causality::Actor& actor, uint64_t from, uint64_t to) const;

  /// All events, in apply order.
  std::vector<causality::EventPtr> All() const;
  size_t size() const { return Records().size(); }

  // This node's own events must stay until they are on W nodes, so they may outlive their place in the ring.

  /// Keeps the event that the ring is about to drop. REQUIRES: it is of this slot.
  void KeepOldestOfRing();
  /// Drops the kept events up to the first that `committed` does not cover.
  void DropKept(const causality::VersionVector& committed);
  size_t kept_bytes() const { return kept_ == nullptr ? 0 : kept_->bytes; }

 private:
  using Record = BacklogRing::Record;
  struct Kept {
    Fifo<Record> records;
    size_t bytes = 0;
  };
  using IsFirst = std::function<bool(const causality::Dot&)>;

  std::vector<const Record*> Records(const IsFirst& is_first = {}) const;
  std::vector<const Record*> RecordsAfter(const causality::Dot& before) const;

  BacklogRing* ring_;
  uint64_t newest_ = 0;      // the number of the slot's last record in the ring
  uint64_t cleared_to_ = 0;  // records up to this number do not count
  std::unique_ptr<Kept> kept_;
};

}  // namespace orrery::replication
