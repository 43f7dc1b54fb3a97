#pragma once

#include <cstddef>
#include <cstdint>

#include "commands/handlers/handler_support.h"
#include "orrery/commands/command.h"
#include "orrery/types/list_type.h"

namespace orrery::commands {

/// Helpers for blocking and nonblocking list commands.

inline types::ListKey ListAt(CommandContext& context, size_t arg) {
  return types::ListKey(&context.transaction, context.db(), context.arg(arg));
}
inline bool IsList(CommandContext& context, const types::KeyView& key) {
  return TypeFits(context, key, types::KeyType::kList);
}

/// Parses LEFT or RIGHT, or replies with an error and returns false.
bool ListEndArg(CommandContext& context, size_t arg, types::ListKey::End* end);
/// Parses LEFT or RIGHT. Returns nullopt for anything else.
std::optional<types::ListKey::End> EndOf(std::string_view option);

/// These push or pop, and report it.
void PushElements(types::ListKey* key, types::ListKey::End end, std::span<const std::string_view> values);
std::vector<std::string> PopElements(CommandContext& context, types::ListKey* key, types::ListKey::End end,
                                     uint64_t count);

/// Moves an element from the list in argument 1 to the list in argument 2, and replies with it or with null.
/// If the source is in another slot, the entry node attaches the element and removes it from the source
/// afterwards (GatherOperation).
void MoveElement(CommandContext& context, types::ListKey::End from, types::ListKey::End to);

/// The arguments of LMPOP and BLMPOP: numkeys key [key...] LEFT|RIGHT [COUNT count].
struct MultiPop {
  size_t first_key = 0;
  size_t end_key = 0;
  types::ListKey::End end = types::ListKey::End::kHead;
  uint64_t count = 1;
};
/// count_arg is the position of numkeys. Returns false after replying with an error.
bool ParseMultiPop(CommandContext& context, size_t count_arg, MultiPop* pop);
/// Pops from the first nonempty list. Replies with its key and the elements, or with a null array.
void PopFirst(CommandContext& context, const MultiPop& pop);

}  // namespace orrery::commands
