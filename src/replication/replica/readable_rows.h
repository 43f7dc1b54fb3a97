#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/storage/row_observer.h"
#include "orrery/storage/row_store.h"
#include "replication/slots/slot_image.h"

namespace orrery::replication {

/// Iterates over the rows of one slot in key order. If `go_on` is set, it skips bytes that cannot be read and
/// records where they were; otherwise it ends there with an error, as a cursor does. Used on one loop; must
/// not outlive the store or snapshot that it reads.
///
/// If the rows do not add up to the slot's totals, and no unreadable place explains this, the store has
/// skipped some. That is an error, too. With `go_on`, the whole slot then becomes a hole.
class ReadableRows {
 public:
  /// Returns a cursor over the keys of the table that begin with `prefix`, starting at `from`.
  using Scan =
      std::function<std::unique_ptr<storage::Cursor>(std::string_view prefix, std::string_view from)>;

  /// totals: of all stored rows, if known. unknown: ranges that are holes whatever the store has there.
  ReadableRows(SlotId slot, Scan scan, bool go_on, std::optional<storage::RowTotals> totals = std::nullopt,
               std::vector<KeyRange> unknown = {});

  bool Valid() const { return valid_; }
  /// REQUIRES: Valid() for these three. The row key does not include the slot. Both views are valid until
  /// Next.
  std::string_view row_key() const;
  std::string_view bytes() const { return cursor_->value(); }
  void Next();
  /// Next in two halves. The store may commit in between.
  void CloseAfterRow();
  void Reopen();
  /// If this is not ok, the iteration has ended before the last row.
  const Status& status() const { return status_; }
  /// The ranges that have been skipped, ascending, and then the unknown ones. REQUIRES: !Valid().
  std::vector<KeyRange> TakeHoles();

 private:
  void Settle();
  void SkipUnreadable();
  void JumpOver(const KeyRange& range);
  void CheckTotals();
  /// Skips the damage that is at `begin` or after it. If nothing after it can be read, the cursor is null.
  void SkipDamage(const std::string& begin);
  bool IsDamagedUnder(const std::string& prefix, const std::string& from) const;
  char DamagedByte(const std::string& key, const std::string& begin, bool widest) const;
  bool FindDamaged(const std::string& begin, bool widest, std::string* last) const;

  std::string prefix_;
  Scan scan_;
  bool go_on_;
  std::optional<storage::RowTotals> totals_;
  std::vector<KeyRange> unknown_;
  storage::RowTotals seen_;
  std::unique_ptr<storage::Cursor> cursor_;
  std::string resume_at_;  ///< the first key after all rows visited so far
  bool valid_ = false;
  Status status_;
  std::vector<KeyRange> holes_;
};

}  // namespace orrery::replication
