#pragma once

#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/commands/encoding_limits.h"
#include "orrery/types/collection_key.h"
#include "orrery/types/string_type.h"

namespace orrery::commands {

/// The encoding that Redis 7.2 would choose for a new copy of the key called `name`
/// (https://redis.io/commands/object-encoding/). Orrery itself has only one encoding per type. REQUIRES: the
/// key exists.
std::string_view EncodingOf(CommandContext& context, const types::StringKey& key, std::string_view name,
                            const EncodingLimits& limits);

/// Whether a hash, set or sorted set is within the default limits of Redis's compact encodings.
bool IsCompact(const types::CollectionKey& key);

}  // namespace orrery::commands
