#pragma once

#include <cstddef>
#include <string_view>

#include "orrery/base/inlined_vector.h"
#include "orrery/base/slot.h"
#include "orrery/commands/command_keys.h"

namespace orrery::server {

using SlotList = absl::InlinedVector<SlotId, 16>;

/// Whether the command touches no keys but those among its arguments.
inline bool NamesAllItsKeys(const commands::CommandSpec& spec) {
  using enum commands::RoutingPolicy;
  return spec.routing != kServer && spec.routing != kCluster && spec.routing != kPatterns;
}

template <typename Visit>
void ForSlotOfEachKey(const commands::CommandSpec& spec, commands::Args args, const Visit& visit) {
  SlotFinder slots;
  for (commands::CallKeyWalk walk(spec, args); walk.valid(); walk.Next())
    visit(slots.Of(args[walk.position()]));
}

inline void AddSlotsOfKeys(const commands::CommandSpec& spec, commands::Args args, SlotList* slots) {
  ForSlotOfEachKey(spec, args, [slots](SlotId slot) { slots->push_back(slot); });
}

inline void AddSlotsOfKeys(commands::Args keys, SlotList* slots) {
  SlotFinder finder;
  for (const std::string_view key : keys) slots->push_back(finder.Of(key));
}

}  // namespace orrery::server
