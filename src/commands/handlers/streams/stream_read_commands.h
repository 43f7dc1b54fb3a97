#pragma once

#include <string>
#include <string_view>

#include "orrery/commands/command.h"
#include "orrery/types/stream_id.h"

namespace orrery::commands {

// The internal requests behind XREAD and XREADGROUP.

/// orrery.xcheck key id [group]: replies with the error that reading this stream would give, or else with the
/// ID. Replaces "$" with the stream's last ID.
void CheckStream(CommandContext& context);

/// orrery.xready "" condition [condition...]: replies with a StreamNews and the key of the first condition
/// that holds, in one string. The reply is empty if none does. If a plain reader's condition holds, the reply
/// is that of XREAD itself (Request::kRunUnblocked).
void StreamReady(CommandContext& context);
enum class StreamNews : char { kEntries = 'e', kKeyGone = 'k', kGroupGone = 'g' };

/// A condition also names a queue of blocked requests, of which only the first is woken. The consumers of a
/// group share one queue. Each plain reader has its own, because its place is unique.
std::string GroupCondition(std::string_view key, std::string_view group);
std::string ReaderCondition(std::string_view key, types::StreamId after, uint64_t count,
                            std::string_view place);
replication::Awaited AwaitedInCondition(std::string_view condition);

}  // namespace orrery::commands
