#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/commands/command_keys.h"

namespace orrery::commands {

/// The keys of one command that share a slot.
struct SlotPart {
  SlotId slot = 0;
  /// Zero-based indexes into the command's keys; ascending, never empty.
  absl::InlinedVector<uint32_t, 4> keys;
};

/// The slot that all keys share, or nullopt if they differ or there are none. Does not allocate.
std::optional<SlotId> CommonSlot(const KeyRange& range, Args args);
std::optional<SlotId> CommonSlot(const CommandSpec& spec, Args args);

/// Groups the keys by slot. Parts are ordered by their first key.
std::vector<SlotPart> SplitBySlot(const KeyRange& range, Args args);
std::vector<SlotPart> SplitBySlot(const CommandSpec& spec, Args args);

/// The arguments for one part: the command name, then each key with its values.
replication::Arguments PartArguments(const KeyRange& range, Args args, const SlotPart& part);

}  // namespace orrery::commands
