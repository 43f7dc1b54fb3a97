#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/replication/eviction.h"
#include "orrery/types/key_view.h"

namespace orrery::commands {

/// orrery.evict victim...: removes the keys, and replies with the number of those that it has not removed. A
/// key stays if it was used after its sample was taken.
void EvictKeys(CommandContext& context);
/// needs_expiry: the key also stays if it has no expiry.
std::string EncodeVictim(const replication::Victim& victim, bool needs_expiry);

/// Returns nullopt unless the bytes are a storage::KeyPrefix.
std::optional<types::KeyView> KeyOfPrefix(storage::Transaction* transaction, std::string_view key_prefix);

/// Notes that the command has used the key, or has removed it. REQUIRES: context.usage is set.
void NoteUse(CommandContext& context, std::string_view key, bool is_write);

}  // namespace orrery::commands
