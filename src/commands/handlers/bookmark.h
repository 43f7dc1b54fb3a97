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
  /// In a seal: the hash of the slot clock right after the seal, or 0 if clients had changed the slot before.
  uint64_t position = 0;

  bool is_sealed() const { return sync.number == kSealed; }
  auto operator<=>(const Bookmark&) const = default;
};

/// The greatest of the slot's bookmarks, if it has any.
std::optional<Bookmark> ReadBookmark(storage::Transaction* transaction);
/// Whether two coordinators have moved the bookmark without seeing each other.
bool BookmarkHasSiblings(storage::Transaction* transaction);
void WriteBookmark(storage::Transaction* transaction, const Bookmark& bookmark);

/// Whether the slot has rows other than the hidden ones.
bool SlotHasKeys(storage::Transaction* transaction);
/// Whether the slot may hold anything but the copy of a source. Between a cut-over and the next full sync,
/// every change of the slot clock counts, even that of an expiry.
bool ClientsHaveChangedSlot(storage::Transaction* transaction);
/// Makes the slot refuse all further jobs of the order.
void WriteSeal(storage::Transaction* transaction, uint64_t order);

}  // namespace orrery::commands
