#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/causality/event.h"
#include "orrery/causality/row.h"
#include "orrery/causality/slot_clock.h"
#include "orrery/causality/voided_set.h"
#include "orrery/storage/row_observer.h"
#include "replication/slots/key_range.h"

namespace orrery::replication {

/// A consistent snapshot of one replica of a slot. Merges take it as input. Value type.
struct SlotImage {
  causality::SlotClock clock;
  causality::VoidedSet voided;
  std::map<std::string, causality::Row> rows;
  /// Ranges of row keys that a damaged replica could not read, in any order. The clock says nothing about
  /// their rows. If `rows` has some of them anyway, these are doubtful: a walk found them, but did not
  /// add up.
  std::vector<KeyRange> holes;
  /// If `rows` has only the rows that differ from ours: the totals of all rows of the image.
  std::optional<storage::RowTotals> totals = std::nullopt;

  bool HasHoleAt(std::string_view row_key) const;
};

inline bool IsNextEvent(const causality::Dot& dot, const causality::SlotClock& clock) {
  return !clock.Covers(dot) && dot.counter == clock.Get(dot.actor) + 1;
}

/// Whether the other images and the events fill every hole up to the clock of its image. If not, the joined
/// clock would cover events whose rows are lost. events: those of each actor are in order.
bool FillEachOthersHoles(const std::vector<const SlotImage*>& images,
                         const std::vector<causality::Event>& events);

}  // namespace orrery::replication
