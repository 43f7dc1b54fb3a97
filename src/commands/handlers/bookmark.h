#pragma once

#include <optional>

#include "orrery/commands/sync_id.h"
#include "orrery/storage/transaction.h"

namespace orrery::commands {

/// How far a slot has followed another server. Stored in storage::kBookmarkRow as three varints.
struct Bookmark {
  /// The sync number of a slot that has stopped following.
  static constexpr uint64_t kSealed = UINT64_MAX;

  SyncId sync;
  uint64_t position = 0;

  bool is_sealed() const { return sync.number == kSealed; }
  auto operator<=>(const Bookmark&) const = default;
};

/// The greatest of the slot's bookmarks, if it has any.
std::optional<Bookmark> ReadBookmark(storage::Transaction* transaction);
/// Whether two coordinators have moved the bookmark without seeing each other.
bool BookmarkHasSiblings(storage::Transaction* transaction);
void WriteBookmark(storage::Transaction* transaction, const Bookmark& bookmark);

}  // namespace orrery::commands
