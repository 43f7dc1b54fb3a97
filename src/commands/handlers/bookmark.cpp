#include "commands/handlers/bookmark.h"

#include <string>
#include <utility>

#include "orrery/storage/row_key.h"

namespace orrery::commands {

std::optional<Bookmark> ReadBookmark(storage::Transaction* transaction) {
  std::optional<Bookmark> greatest;
  for (const causality::Cell& cell : transaction->Get(storage::kBookmarkRow).cells) {
    Decoder in(cell.payload);
    const Bookmark bookmark{{in.GetVarint(), in.GetVarint()}, in.GetVarint()};
    if (!greatest || *greatest < bookmark) greatest = bookmark;
  }
  return greatest;
}

bool BookmarkHasSiblings(storage::Transaction* transaction) {
  return transaction->Get(storage::kBookmarkRow).cells.size() > 1;
}

void WriteBookmark(storage::Transaction* transaction, const Bookmark& bookmark) {
  std::string bytes;
  Encoder out(&bytes);
  out.PutVarint(bookmark.sync.order);
  out.PutVarint(bookmark.sync.number);
  out.PutVarint(bookmark.position);
  transaction->Clear(storage::kBookmarkRow);
  transaction->AddValue(storage::kBookmarkRow, std::move(bytes));
}

bool SlotHasKeys(storage::Transaction* transaction) {
  bool has_keys = false;
  transaction->Scan({}, {}, [&](std::string_view row_key, const causality::Row&) {
    has_keys = !storage::IsHiddenRow(row_key);
    return !has_keys;
  });
  return has_keys;
}

bool ClientsHaveChangedSlot(storage::Transaction* transaction) {
  const std::optional<Bookmark> bookmark = ReadBookmark(transaction);
  if (!bookmark) return SlotHasKeys(transaction);
  return bookmark->is_sealed() && bookmark->position != transaction->context().clock->Hash();
}

void WriteSeal(storage::Transaction* transaction, uint64_t order) {
  causality::SlotClock after = *transaction->context().clock;
  after.Raise(transaction->context().dot);
  WriteBookmark(transaction,
                {{order, Bookmark::kSealed}, ClientsHaveChangedSlot(transaction) ? 0 : after.Hash()});
}

}  // namespace orrery::commands
