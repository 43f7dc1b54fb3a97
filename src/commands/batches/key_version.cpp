#include "commands/batches/key_version.h"

#include <algorithm>
#include <utility>

#include "commands/table/error_texts.h"
#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/types/key_view.h"

namespace orrery::commands {
namespace {

struct KeyState {
  std::string hash;
  causality::HybridTime last_write = 0;  ///< as far as this node has watched the key
};

KeyState StateOf(storage::Transaction* transaction, uint8_t db, std::string_view key) {
  const types::KeyView view(transaction, db, key);
  const storage::Transaction::Context& context = transaction->context();
  return {std::to_string(ORRERY_MUTATION("watch-compares-a-local-counter") ? context.dot.counter
                                                                           : view.Version()),
          context.write_witness != nullptr ? context.write_witness->Watch(view.key_prefix()) : 0};
}

std::string VersionOf(storage::Transaction* transaction, uint8_t db, std::string_view key) {
  const KeyState state = StateOf(transaction, db, key);
  const storage::Transaction::Context& context = transaction->context();
  if (context.feature_level < kWatchTimesLevel) return state.hash;
  return state.hash + '@' + std::to_string(std::max(context.hlc, state.last_write));
}

}  // namespace

bool HasChangedSince(storage::Transaction* transaction, uint8_t db, std::string_view key,
                     std::string_view version) {
  const KeyState state = StateOf(transaction, db, key);
  if (state.hash != HashOfVersion(version)) return true;
  if (!HasTime(version) || ORRERY_MUTATION("watch-misses-undone-writes")) return false;
  return std::cmp_greater(state.last_write, ParseInteger(version.substr(state.hash.size() + 1)).value_or(0));
}

void WatchKey(CommandContext& context) {
  if (context.argc() == 2)
    return context.reply.Raw(VersionOf(&context.transaction, context.db(), context.arg(1)));
  if (context.argc() != 3) return context.reply.Error(kUnknownRequest);
  const std::string_view version = context.arg(2);
  context.reply.Raw(HasChangedSince(&context.transaction, context.db(), context.arg(1), version) ? "changed"
                                                                                                 : version);
}

}  // namespace orrery::commands
