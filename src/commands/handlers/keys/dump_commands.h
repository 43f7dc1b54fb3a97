#pragma once

#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/types/dump.h"
#include "orrery/types/hash_type.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {

/// The value of the key called `name`, in the form that DUMP serializes.
types::DumpValue DumpValueOf(CommandContext& context, const types::StringKey& key, std::string_view name,
                             types::HashKey::Order order = types::HashKey::Order::kShown);

inline types::AfterElement BreaksOf(CommandContext& context) {
  return [&context] { context.transaction.MayTakeBreak(); };
}

}  // namespace orrery::commands
