#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "orrery/commands/command.h"

namespace orrery::commands {

/// orrery.digestslot: replies with one slot's share of DEBUG DIGEST, as a bulk string.
void DigestSlot(CommandContext& context);

/// A digest as text.
inline constexpr size_t kDigestDigits = 16;
std::string HexDigits(uint64_t value);

}  // namespace orrery::commands
