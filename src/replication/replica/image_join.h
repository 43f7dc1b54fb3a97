#pragma once

#include <set>
#include <string>
#include <vector>

#include "orrery/causality/event.h"
#include "replication/replica/keyed_update.h"
#include "replication/replica/slice_sizes.h"
#include "replication/slots/slot_image.h"

namespace orrery::replication {

/// Merges images that may have holes. Each row is merged from the images that know it, and then updated with
/// the events. Where these do not fill a hole (FillEachOthersHoles), rows may be lost or out of date. Pure.
/// It can stop after any row, and frees the images as it passes their rows.
class ImageJoin {
 public:
  struct Input {
    SlotImage image;
    bool is_left_out = false;  ///< only freed
  };
  enum class DoubtfulRows {
    kIgnored,
    kLastResort,  ///< used if the images that know the row are behind
  };

  /// events: those of each actor are in order.
  ImageJoin(std::vector<Input> inputs, std::vector<causality::Event> events, DoubtfulRows doubtful);

  /// Returns the next rows, as changes of an empty slot.
  std::vector<KeyedUpdate> Next(RowBudget budget);
  bool done() const { return NextRowKey() == nullptr; }
  /// The joined clock and voided set, without rows.
  const SlotImage& joined() const { return joined_; }

 private:
  const std::string* NextRowKey() const;
  causality::Row JoinRow(const std::string& row_key) const;

  std::vector<Input> inputs_;
  std::vector<causality::Event> events_;
  const DoubtfulRows doubtful_;
  std::set<std::string> rows_of_events_;
  SlotImage joined_;
};

}  // namespace orrery::replication
