#include "commands/handlers/keys/key_walk.h"

#include <string_view>
#include <utility>

#include "commands/handlers/keys/scan_cursor.h"
#include "orrery/storage/checked_cursor.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/derived_index.h"

namespace orrery::commands {
namespace {

// After this many rows of one key, a scan seeks past the key instead of stepping through it.
constexpr size_t kRowsPassedMax = 16;
constexpr size_t kBytesPerRow = 512;  // a larger row counts as several
// A recount blocks the loop, for about a millisecond per 2,000 keys.
constexpr uint64_t kRecountedKeysMax = 50'000;

// A transaction's own changes are not in the counts.
void CheckKeyCount(storage::Transaction* transaction, uint8_t db, uint64_t seen) {
  if (transaction->changed()) return;
  const uint64_t counted = types::CountKeys(transaction, db).keys;
  if (!transaction->status().ok()) return;
  if (Status s = storage::CheckWalk({seen}, {counted}); !s.ok()) transaction->Fail(std::move(s));
}

// How costly the key's next rows may be, judging by this one. Chunks are the largest of all.
size_t WeightOf(const storage::Transaction::ShownRow& shown, bool is_element) {
  if (shown.row != nullptr && shown.row->HasChunkedValue()) return kRowsPassedMax + 1;
  const size_t bytes = shown.row != nullptr ? shown.row->PayloadBytes() : shown.value.size();
  return 1 + (is_element ? bytes / kBytesPerRow : 0);
}

// Calls visit for each key that has a row with a value, from `order` on, until it returns false.
template <typename Visit>
void VisitKeys(storage::Transaction* transaction, uint8_t db, uint64_t order, const Visit& visit) {
  uint64_t keys = 0;
  bool has_stopped = false;
  for (std::string from = storage::OrderPrefix(db, order); !from.empty();) {
    const std::string at = std::exchange(from, {});
    std::string key_prefix;
    size_t rows = 0;
    transaction->ScanShown(storage::DbPrefix(db), at, [&](std::string_view row_key, const auto& shown) {
      if (key_prefix.empty() || !row_key.starts_with(key_prefix)) {
        auto parsed = storage::ParseRowKey(row_key);
        if (!parsed) return true;
        has_stopped = !visit(std::move(*parsed));
        if (has_stopped) return false;
        key_prefix = row_key.substr(0, storage::KeyPrefixSize(row_key));
        rows = 0;
        ++keys;
      }
      rows += WeightOf(shown, /*is_element=*/row_key.size() > key_prefix.size() + 1);
      if (rows <= kRowsPassedMax) return true;
      from = storage::AfterKey(key_prefix);
      return false;
    });
  }
  if (order == 0 && !has_stopped) CheckKeyCount(transaction, db, keys);
}

}  // namespace

KeyPage WalkKeys(storage::Transaction* transaction, uint8_t db, uint64_t order, uint64_t count) {
  KeyPage page;
  uint64_t after_last = 0;
  VisitKeys(transaction, db, order, [&](storage::ParsedRowKey parsed) {
    if (page.keys.size() >= count && parsed.order >= after_last) {
      page.next_order = CutOrder(parsed.order);
      return false;
    }
    after_last = CutOrder(parsed.order) + kOrderStep;
    page.keys.push_back(std::move(parsed.key));
    return true;
  });
  return page;
}

void RecountKeys(storage::Transaction* transaction, uint8_t db) {
  if (transaction->changed() || types::CountKeys(transaction, db).keys > kRecountedKeysMax) return;
  VisitKeys(transaction, db, 0, [](const storage::ParsedRowKey&) { return true; });
}

}  // namespace orrery::commands
