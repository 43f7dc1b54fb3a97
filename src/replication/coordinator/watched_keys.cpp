#include "replication/coordinator/watched_keys.h"

#include <algorithm>
#include <utility>

#include "orrery/base/hash.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {

causality::HybridTime WatchedKeys::Watch(std::string_view key_prefix) {
  const uint64_t key = Hash64(key_prefix);
  if (const auto found = recent_.find(key); found != recent_.end()) return found->second;
  const auto older = older_.extract(key);
  if (recent_.size() == kKeysMin) older_ = std::exchange(recent_, {});
  return recent_[key] = older ? older.mapped() : 0;
}

// Removals do not count, because the purge of a key that had expired before the WATCH is no write. Any other
// removal changes KeyView::Version, unless its cell came after the WATCH.
void WatchedKeys::NoteNewCell(const storage::ObservedChange& change) {
  const causality::HybridTime time = change.after.MaxHlc();
  if (time <= change.before.MaxHlc()) return;
  const uint64_t key = Hash64(change.row_key.substr(0, storage::KeyPrefixSize(change.row_key)));
  for (Times* const times : {&recent_, &older_}) {
    if (const auto found = times->find(key); found != times->end())
      found->second = std::max(found->second, time);
  }
}

}  // namespace orrery::replication
