#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "commands/handlers/handler_support.h"
#include "orrery/commands/command.h"
#include "orrery/types/collection_key.h"

namespace orrery::commands {

/// Helpers for hash, set and sorted set commands. `key` is always the key in the first argument.

/// HSCAN, SSCAN, ZSCAN: key cursor [MATCH pattern] [COUNT count]. A compact collection (IsCompact) comes in
/// one page, in Redis's order. For all others, the cursor is a position in the elements' hash order, and each
/// call examines about COUNT elements. An element that exists throughout the iteration is returned exactly
/// once. The caller need not check the key's type.
void ReplyScan(CommandContext& context, const types::CollectionKey& key);

/// Parses the count of HRANDFIELD, SRANDMEMBER or ZRANDMEMBER, or replies with an error. A negative count
/// allows repeats. The valid range is halved if each element takes two replies.
std::optional<int64_t> SampleCountArg(CommandContext& context, size_t arg, bool two_replies_each);

/// Picks distinct random elements. If the count is at least the size, returns all of them in Redis's order.
/// REQUIRES: the count is not negative.
std::vector<std::string> SampleOf(CommandContext& context, const types::CollectionKey& key, int64_t count);

/// Picks random elements for a reply. With repeats, even a small collection can exceed the reply size limit;
/// then this replies with an error. bytes_beside, if set, gives the size of the data sent with an element.
std::optional<std::vector<std::string>> SampleToReply(
    CommandContext& context, const types::CollectionKey& key, int64_t count,
    const std::function<size_t(std::string_view element)>& bytes_beside = {});

}  // namespace orrery::commands
