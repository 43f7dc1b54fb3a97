#include "orrery/storage/range_removal.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/storage/row_key.h"

namespace orrery::storage {

Status RemoveRange(SlotId slot, const causality::ScopeRemoval& scope, RowStore* store,
                   const OnRowRemoval& on_removal) {
  constexpr size_t kSkipsAtOnce = 64;
  const std::string prefix = WithSlot(slot, scope.prefix), end = WithSlot(slot, scope.end);
  StoredRow before;
  // A cursor without stops would pass all deleted rows that follow the range.
  const size_t skips = ORRERY_MUTATION("ranges-are-read-beyond-their-end") ? kAllSkips : kSkipsAtOnce;
  for (std::string from = prefix; from < end;) {
    const auto cursor = store->ScanPart(Table::kRows, prefix, from, skips);
    for (; cursor->Valid() && cursor->key() < end; cursor->Next()) {
      const std::string_view row_key = cursor->key().substr(kSlotPrefixBytes);
      if (Status s = DecodeStoredRow(row_key, cursor->value(), &before); !s.ok()) return s;
      if (Status s = on_removal(row_key, before); !s.ok()) return s;
    }
    if (!cursor->status().ok()) return cursor->status();
    from = cursor->next_key().value_or(end);
  }
  store->DeletePrefix(Table::kRows, prefix, end);
  return Status::Ok();
}

std::optional<causality::ScopeRemoval> FrontOfRange(SlotId slot, const causality::ScopeRemoval& scope,
                                                    const std::string& from, size_t rows, size_t bytes,
                                                    const RowStore& store) {
  const size_t skips = ORRERY_MUTATION("trims-pass-deleted-rows-at-once") ? kAllSkips : SkipsLike(rows);
  const auto cursor = store.ScanPart(Table::kRows, WithSlot(slot, scope.prefix),
                                     WithSlot(slot, std::max(scope.prefix, from)), skips);
  const std::string end = WithSlot(slot, scope.end);
  for (size_t passed_bytes = 0; rows > 0 && passed_bytes < bytes && cursor->Valid() && cursor->key() < end;
       --rows, cursor->Next())
    passed_bytes += cursor->value().size();
  const std::optional<std::string_view> next = cursor->next_key();
  if (!next || *next >= end) return std::nullopt;
  causality::ScopeRemoval front = scope;
  front.end = next->substr(kSlotPrefixBytes);
  return front;
}

Status RemoveAllButSpared(SlotId slot, const causality::ScopeRemoval& scope, const RowStore& store,
                          const std::function<Status()>& remove_all,
                          const std::function<Status(std::string_view, const causality::Row&)>& restore) {
  std::vector<StoredRow> spared(scope.spared.size());
  for (size_t i = 0; i < spared.size(); ++i) {
    if (Status s = ReadStoredRow(store, slot, scope.prefix + scope.spared[i], &spared[i]); !s.ok()) return s;
  }
  Status status = remove_all();
  for (size_t i = 0; i < spared.size() && status.ok(); ++i) {
    ORRERY_MARK("spared row restored");
    if (!spared[i].row.empty()) status = restore(scope.prefix + scope.spared[i], spared[i].row);
  }
  return status;
}

}  // namespace orrery::storage
