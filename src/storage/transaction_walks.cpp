// How a Transaction walks over stored rows, merged with its own changes, and over the derived tables.

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/checked_cursor.h"
#include "orrery/storage/slot_row_key.h"
#include "orrery/storage/transaction.h"
#include "storage/rows/attached_rows.h"
#include "storage/rows/shelf.h"

namespace orrery::storage {

using causality::Row;

bool Transaction::IsBreakDueInWalk() const {
  return IsBreakDue() && open_cursors_ <= 1;
}

// REQUIRES: the walk counts as open.
size_t Transaction::SkipsUntilBreak() const {
  const bool can_pause = context_.breaks != nullptr && context_.breaks->can_pause() && open_cursors_ <= 1;
  return can_pause && !ORRERY_MUTATION("deleted-rows-walked-in-one-step")
             ? SkipsLike(context_.breaks->rows_left())
             : kAllSkips;
}

void Transaction::MayTakeBreakInWalk(std::string_view prefix, CheckedCursor* cursor) const {
  if ((!IsBreakDueInWalk() && !cursor->stop()) || !cursor->status().ok()) return;
  const std::string stored_prefix = WithSlot(context_.slot, prefix);
  do {
    const std::optional<std::string> next(cursor->next_key());
    cursor->Close();
    Pause();
    if (next) cursor->GoOnWith(store_->ScanPart(Table::kRows, stored_prefix, *next, SkipsUntilBreak()));
  } while (cursor->stop() && status_.ok() && !ORRERY_MUTATION("walks-end-at-their-second-stop"));
}

// Passes one or more stored rows before `end`, which may be empty. Returns whether on_bytes wants more.
template <typename OnBytes>
bool Transaction::WalkStored(CheckedCursor* cursor, std::string_view end, const OnBytes& on_bytes) {
  bool is_first = true, goes_on = true;
  const auto visit = [&](std::string_view key, std::string_view bytes) {
    if (!std::exchange(is_first, false) && IsBreakDueInWalk()) return false;
    CountBytes(key.size() + bytes.size());
    key.remove_prefix(kSlotPrefixBytes);
    goes_on = on_bytes(key, bytes);
    return goes_on;
  };
  cursor->VisitRun(end.empty() ? end : SlotRowKey(context_.slot, end).view(), std::cref(visit));
  return goes_on;
}

template <typename OnBytes>
void Transaction::WalkAttached(std::string_view prefix, std::string_view from, const OnBytes& on_bytes) {
  ++open_cursors_;
  for (const auto& [row_key, bytes] : attached_->Under(prefix, from)) {
    if (IsBreakDueInWalk()) Pause();
    CountBytes(row_key.size() + bytes.size());
    if (!status_.ok() || !on_bytes(row_key, bytes)) break;
  }
  --open_cursors_;
}

template <typename OnRow, typename OnBytes>
void Transaction::Walk(std::string_view prefix, std::string_view from, const OnRow& on_row,
                       const OnBytes& on_bytes) {
  if (!AttachedUnder(prefix).empty()) return WalkAttached(prefix, from, on_bytes);
  std::string_view first_stored = std::max(prefix, from);
  const bool meets_scope = !scopes_.empty() && scopes_.Meets(prefix);
  if (const std::string_view end = meets_scope ? scopes_.EndOfTrimAt(first_stored) : std::string_view();
      !end.empty() && end.starts_with(prefix))
    first_stored = end;
  ++open_cursors_;
  const auto cursor =
      meets_scope && IsRemoved(prefix) && !ORRERY_MUTATION("removed-rows-are-walked")
          ? std::make_unique<CheckedCursor>(nullptr, std::nullopt)
          : ScanRows(*store_, context_.observer, context_.slot, SlotRowKey(context_.slot, prefix).view(),
                     SlotRowKey(context_.slot, first_stored).view(), SkipsUntilBreak());
  OwnRowCursor own = OwnRows(prefix, from);
  const auto on_stored = [&](std::string_view row_key, std::string_view bytes) {
    return (meets_scope && IsInScope(row_key)) || on_bytes(row_key, bytes);
  };
  for (bool goes_on = true; goes_on;) {
    MayTakeBreakInWalk(prefix, cursor.get());
    if (!status_.ok()) break;
    const bool has_stored = cursor->Valid();
    const std::string_view stored = has_stored ? cursor->key().substr(kSlotPrefixBytes) : std::string_view();
    if (own.Valid() && (!has_stored || own.key() <= stored)) {
      if (has_stored && own.key() == stored) cursor->Next();
      const Row& row = own.touched().row();
      CountBytes(own.key().size() + row.PayloadBytes());
      goes_on = row.empty() || on_row(own.key(), row);
      own.Next();
    } else if (has_stored) {
      goes_on = WalkStored(cursor.get(), own.Valid() ? own.key() : std::string_view(), on_stored);
    } else {
      if (!cursor->status().ok()) status_ = cursor->status();
      goes_on = false;
    }
  }
  --open_cursors_;
}

void Transaction::Scan(std::string_view prefix, std::string_view from, const Visitor& visit) {
  Row decoded;  // used for all rows, so that its memory is reused
  Walk(prefix, from, visit, [&](std::string_view row_key, std::string_view bytes) {
    return !Decode(bytes, &decoded) || decoded.empty() || visit(row_key, decoded);
  });
}

void Transaction::ScanShown(std::string_view prefix, std::string_view from, const ShownVisitor& visit,
                            Sieve* sieve) {
  Row decoded;
  const auto visit_row = [&](std::string_view row_key, const Row& row) {
    return !row.HasValue() || visit(row_key, {.row = &row, .place = row.FirstPlace()});
  };
  Walk(prefix, from, visit_row, [&](std::string_view row_key, std::string_view bytes) {
    if (sieve != nullptr && sieve->rows_left > 0 && causality::HasOtherSoleValue(bytes, sieve->value))
      return --sieve->rows_left, true;
    ShownRow sole;
    if (causality::ReadSoleValue(bytes, &sole.value, &sole.place)) return visit(row_key, sole);
    return !Decode(bytes, &decoded) || visit_row(row_key, decoded);
  });
}

void Transaction::ScanChunks(std::string_view prefix, std::string_view from, const ChunkVisitor& visit) {
  const auto visit_row = [&](std::string_view row_key, const Row& row) {
    return row.empty() || visit(row_key, row.cells.front().payload);
  };
  Walk(prefix, from, visit_row, [&](std::string_view row_key, std::string_view bytes) {
    if (const auto payload = causality::SoleChunk(bytes)) return visit(row_key, *payload);
    Row decoded;
    return !Decode(bytes, &decoded) || visit_row(row_key, decoded);
  });
}

std::optional<std::string_view> Transaction::ViewDerived(Table table, std::string_view key) {
  const auto bytes = store_->View(table, SlotRowKey(context_.slot, key).view());
  if (bytes.ok()) return *bytes;
  status_ = bytes.status();
  return std::nullopt;
}

Transaction::DerivedCursor Transaction::ScanDerived(Table table, std::string_view prefix,
                                                    std::string_view from) {
  ++open_cursors_;
  const std::string start = from.empty() ? std::string() : WithSlot(context_.slot, from);
  return {store_->Scan(table, WithSlot(context_.slot, prefix), start).release(), {&open_cursors_}};
}

}  // namespace orrery::storage
