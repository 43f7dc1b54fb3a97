#pragma once

#include <optional>
#include <string_view>

#include "orrery/causality/event.h"

namespace orrery::causality {

/// The content of an event that only replaces one cell of one row with a value. Most events are like this:
/// each SET of an existing key makes one. The views point into the event's bytes.
struct Replacement {
  Dot dot;
  HybridTime hlc = 0;
  std::string_view row_key;
  CellId removed;
  /// EncodeRow of the new value alone. This is the new row if `removed` was the only cell of the old one.
  std::string_view row;
};

/// Recognizes such an event from its bytes. Returns nullopt for all other events and for malformed bytes:
/// callers then use DecodeEvent.
std::optional<Replacement> ReplacementIn(std::string_view bytes);

/// The id of the only cell of an encoded row, if that cell is a value without a past or a place.
std::optional<CellId> SoleValueId(std::string_view row);

}  // namespace orrery::causality
