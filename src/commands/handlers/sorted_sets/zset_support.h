#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "commands/handlers/handler_support.h"
#include "orrery/commands/command.h"
#include "orrery/types/zset_type.h"

namespace orrery::commands {

/// Helpers for sorted set and geo commands.

inline types::ZsetKey ZsetAt(CommandContext& context, size_t arg) {
  return types::ZsetKey(&context.transaction, context.db(), context.arg(arg));
}
inline bool IsZset(CommandContext& context, const types::KeyView& key) {
  return TypeFits(context, key, types::KeyType::kZset);
}

/// Parses a score, or replies with an error.
std::optional<double> ScoreArg(CommandContext& context, size_t arg, std::string_view error = kNotFloat);

/// Parses score bounds such as "1.5", "(1.5" and "-inf", or replies with an error.
using ScoreRange = std::pair<types::ScoreBound, types::ScoreBound>;
std::optional<ScoreRange> ScoreRangeArgs(CommandContext& context, size_t min_arg, size_t max_arg);
/// Parses lex bounds such as "[member", "(member", "-" and "+", or replies with an error. The result points
/// into the arguments.
using LexRange = std::pair<types::LexBound, types::LexBound>;
std::optional<LexRange> LexRangeArgs(CommandContext& context, size_t min_arg, size_t max_arg);

/// An array of members with scores is nested in RESP3 and flat in RESP2.
enum class Scores : bool { kHidden, kShown };
void ReplyMembers(CommandContext& context, const std::vector<types::ScoredMember>& members, Scores scores);
/// One element of such an array, whose header has been written.
void ReplyMember(resp::ReplyWriter& reply, std::string_view member, double score, Scores scores);
/// Such an array's header.
void ReplyMemberCount(resp::ReplyWriter& reply, size_t members, Scores scores);

/// Pops members and reports it.
std::vector<types::ScoredMember> PopMembers(CommandContext& context, types::ZsetKey* key,
                                            types::ZsetKey::End end, uint64_t count);

/// Replaces the key's value with these members, reports the event, and replies with their number.
void StoreMembers(CommandContext& context, std::string_view event, std::string_view key,
                  const std::vector<types::ScoredMember>& members);

}  // namespace orrery::commands
