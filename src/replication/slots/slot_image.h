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

/// Merges images that may have holes. Each row is merged from the images that know it, and then updated with
/// `events`, a former backlog in its original order. The result has the joined clock of all images.
///
/// Returns nullopt if the other images and the events do not fill every hole up to the clock of its image.
/// The joined clock would then cover events whose rows are lost.
std::optional<SlotImage> JoinImages(const std::vector<const SlotImage*>& images,
                                    const std::vector<causality::Event>& events);

/// Like JoinImages, but never refuses: where a hole cannot be filled, rows may be lost or out of date. It
/// uses a doubtful row if the images that know this row are behind.
SlotImage JoinWhatIsLeft(const std::vector<const SlotImage*>& images,
                         const std::vector<causality::Event>& events);

}  // namespace orrery::replication
