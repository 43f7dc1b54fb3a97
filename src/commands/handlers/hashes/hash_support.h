#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>

#include "commands/handlers/handler_support.h"
#include "commands/handlers/row_order.h"
#include "orrery/types/hash_type.h"

namespace orrery::commands {

/// Helpers for hash commands.

inline types::HashKey HashAt(CommandContext& context) {
  return types::HashKey(&context.transaction, context.db(), context.arg(1));
}
inline bool IsHash(CommandContext& context, const types::HashKey& key) {
  return TypeFits(context, key, types::KeyType::kHash);
}
/// Replies with the field's value, or with null.
void ReplyField(CommandContext& context, const types::HashKey& key, std::string_view field);

/// Arguments [first, end) are pairs of field and value. Calls visit(i) with the position of each field.
template <typename Visit>
void VisitFieldsToSet(const CommandContext& context, const types::HashKey& key, size_t first, size_t end,
                      const Visit& visit) {
  if (std::max<uint64_t>(key.Count(), (end - first) / 2) > types::kOrderedFieldsMax)
    return VisitInRowOrder(context, first, end, 2, visit);
  // In a hash that may stay small, new fields take their places in the order of the arguments.
  for (size_t i = first; i < end; i += 2) visit(i);
}

/// Older nodes would show expired fields. While the cluster has one, replies with an error and returns false.
bool MayExpireFields(CommandContext& context);

/// The arguments of a command with a list "FIELDS numfields field...".
struct FieldCall {
  size_t first = 0;  ///< position of the first field
  size_t end = 0;    ///< position after the list
  std::optional<uint64_t> deadline_ms = {};
  ExpireCondition condition = {};      ///< for HSETEX: FNX and FXX
  ExpireCondition key_condition = {};  ///< for HSETEX: NX and XX
  bool persist = false;
  bool keep_ttl = false;

  size_t size() const { return end - first; }
};

// These return nullopt after replying with an error. Options may come before or after the list.

/// HTTL, HPERSIST, HGETDEL and the like, which have no options.
std::optional<FieldCall> ParsePlainFieldCall(CommandContext& context);
std::optional<FieldCall> ParseHExpireCall(CommandContext& context, TimeUnit unit, TimeBase base,
                                          std::string_view name);
std::optional<FieldCall> ParseHGetExCall(CommandContext& context);
std::optional<FieldCall> ParseHSetExCall(CommandContext& context);

}  // namespace orrery::commands
