#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/storage/transaction.h"

namespace orrery::replication {

/// What only its coordinator knows of the cells that a hold adds. With it, a guess makes the same cells. The
/// fields are those of Transaction::Context.
struct HoldStamp {
  static HoldStamp Of(const storage::Transaction::Context& hold);
  /// Whether the hold's event is the next one of its actor for a copy with this clock.
  bool Follows(const causality::SlotClock& clock) const { return dot.counter == clock.Get(dot.actor) + 1; }
  void ApplyTo(storage::Transaction::Context* guess) const;

  bool operator==(const HoldStamp&) const = default;

  causality::Dot dot;
  causality::HybridTime hlc = 0;
  uint64_t birth_floor = 0;
  bool may_have_rival = false;
  bool is_only_copy = false;
};

std::string EncodeHoldStamp(const HoldStamp& stamp);
/// nullopt if the bytes are malformed.
std::optional<HoldStamp> DecodeHoldStamp(std::string_view bytes);

}  // namespace orrery::replication
