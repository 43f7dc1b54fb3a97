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

}  // namespace orrery::commands
