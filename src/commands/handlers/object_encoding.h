#pragma once

#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/commands/encoding_limits.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {

/// The encoding that Redis 7.0 would choose for a new copy of the key called `name`
/// (https://redis.io/commands/object-encoding/). Orrery itself has only one encoding per type. REQUIRES: the
/// key exists.
std::string_view EncodingOf(CommandContext& context, const types::StringKey& key, std::string_view name,
                            const EncodingLimits& limits);

}  // namespace orrery::commands
