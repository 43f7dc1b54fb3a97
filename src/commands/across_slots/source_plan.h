#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/commands/command.h"

namespace orrery::commands {

/// A key that an intersection or a difference reads.
struct CountedKey {
  SlotId slot = 0;
  uint64_t elements = 0;
};

/// How the sources of an intersection or a difference get to one slot. The result has only members of one
/// source, the *base*. So of a much larger source, the command needs only the members that the base has.
struct SourcePlan {
  struct Lookup {
    size_t source = 0;
    /// Other members fill the reply up to this number. The base thus stays the smallest source, and the
    /// sources of ZINTER keep their order by size, in which it adds their scores.
    uint64_t rows_min = 1;
  };

  SlotId home = 0;  ///< where the command runs
  size_t base = 0;
  std::vector<Lookup> lookups;  ///< the other sources outside the home travel whole
  uint64_t sample = 0;          ///< if not 0, only this many members of the base travel
};

/// destination: the slot that the command writes to, if any. is_held: no source can change until the command
/// has run. REQUIRES: there is a source.
SourcePlan PlanSources(Combination combination, std::span<const CountedKey> sources,
                       std::optional<SlotId> destination, bool is_held);

/// Plans to intersect only some members of the base with the other sources. That finds a part of the result.
/// nullopt if this would save little. REQUIRES: there is a source.
std::optional<SourcePlan> PlanSample(std::vector<CountedKey> sources, uint64_t members);

}  // namespace orrery::commands
