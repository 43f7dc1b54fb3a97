#include "orrery/types/expiry.h"

#include <algorithm>
#include <string>
#include <vector>

#include "orrery/base/feature_level.h"
#include "orrery/base/marks.h"
#include "orrery/base/numbers.h"
#include "orrery/storage/row_key.h"
#include "orrery/types/hash_type.h"
#include "orrery/types/key_summary.h"
#include "orrery/types/key_view.h"
#include "types/keys/value_time.h"
#include "types/values/strings/chunked_value.h"

namespace orrery::types {

using causality::Cell;
using causality::CellId;
using causality::CellKind;
using causality::Row;

namespace {

// A write this close to a deadline counts as made before it, because clocks differ.
constexpr uint64_t kLateAfterMs = 1000;

const Cell* NewestExpiry(const Row& row) {
  const Cell* newest = nullptr;
  for (const Cell& cell : row.cells) {
    if (cell.kind == CellKind::kExpiry && (newest == nullptr || IsNewer(cell, *newest))) newest = &cell;
  }
  return newest;
}

bool IsLate(causality::HybridTime write, uint64_t deadline_ms) {
  return causality::PhysicalMs(write) > deadline_ms + kLateAfterMs;
}

}  // namespace

std::optional<uint64_t> DeadlineOf(const Row& row) {
  const Cell* governing = NewestExpiry(row);
  if (governing == nullptr) return std::nullopt;
  for (const Cell& cell : row.cells) {
    if (cell.kind == CellKind::kValue && cell.hlc > governing->hlc) return std::nullopt;
  }
  const std::optional<int64_t> deadline = ParseInteger(governing->payload);
  if (!deadline || *deadline < 0) return std::nullopt;
  return static_cast<uint64_t>(*deadline);
}

bool IsExpired(const Row& row, uint64_t now_ms) {
  const std::optional<uint64_t> deadline = DeadlineOf(row);
  return deadline && *deadline <= now_ms;
}

std::optional<uint64_t> DeadlineOfKey(const storage::Transaction& transaction, const Row& row,
                                      causality::HybridTime newest_element) {
  const std::optional<uint64_t> deadline = DeadlineOf(row);
  if (!deadline || transaction.context().feature_level < kOutlivingLevel) return deadline;
  const causality::HybridTime written = std::max(newest_element, NewestValueTime(row));
  const bool is_outlived = IsLate(written, *deadline) && written > NewestExpiry(row)->hlc;
  return is_outlived && !ORRERY_MUTATION("late-writes-expire") ? std::nullopt : deadline;
}

bool HasKeyExpired(const storage::Transaction& transaction, std::string_view row_key,
                   std::optional<uint64_t> deadline_ms) {
  if (!deadline_ms || *deadline_ms > transaction.now_ms()) return false;
  transaction.NoteDeadlinePassed(row_key, *deadline_ms);
  return true;
}

bool WouldOutlive(const storage::Transaction& transaction, uint64_t deadline_ms) {
  return IsLate(transaction.context().hlc, deadline_ms) && !ORRERY_MUTATION("fast-clocks-cancel-deadlines");
}

void RemoveDeadline(storage::Transaction* transaction, std::string_view row_key) {
  std::vector<CellId> ids;
  for (const Cell& cell : transaction->Get(row_key).cells) {
    if (cell.kind == CellKind::kExpiry) ids.push_back(cell.id());
  }
  for (const CellId& id : ids) transaction->Remove(row_key, id);
}

void AddDeadline(storage::Transaction* transaction, std::string_view row_key, uint64_t deadline_ms) {
  std::string text;
  AppendInteger(static_cast<int64_t>(deadline_ms), &text);
  transaction->AddExpiry(row_key, std::move(text));
}

void SetDeadline(storage::Transaction* transaction, std::string_view row_key, uint64_t deadline_ms) {
  RemoveDeadline(transaction, row_key);
  AddDeadline(transaction, row_key, deadline_ms);
}

void NoteExpired(storage::Transaction* transaction, std::string_view row_key) {
  transaction->NoteExpiredKey();
  NoteEventOfRow(transaction, storage::KeyEventClass::kExpired, "expired", row_key);
}

namespace {

// A head row's expiry applies to all of the key's collections. A string has its own. Returns how many rows
// the collections had.
uint64_t Purge(storage::Transaction* transaction, const std::string& row_key) {
  const auto parts = storage::SplitRowKey(row_key);
  uint64_t rows = 0;
  if (parts && parts->tag == storage::RowTag::kHead) {
    const KeySummary summary = ReadSummary(transaction, parts->key_prefix);
    if (summary.elements() > 0) NoteExpired(transaction, row_key);
    for (const storage::RowTag tag : storage::kRowTags) {
      if (summary.of(tag).rows == 0 || tag == storage::RowTag::kChunk) continue;
      std::string prefix(parts->key_prefix);
      prefix.push_back(static_cast<char>(tag));
      transaction->RemoveScope(prefix);
      rows += summary.of(tag).rows;
    }
  }
  if (transaction->Get(row_key).HasValue()) NoteExpired(transaction, row_key);
  ClearString(transaction, row_key);
  return rows;
}

// The keys of rows that the index lists as expired, from *from on. Moves *from past them.
std::vector<std::string> NextDueRows(storage::Transaction* transaction, size_t count, std::string* from) {
  std::vector<std::string> due;
  const auto cursor = transaction->ScanDerived(storage::Table::kExpiry, "", *from);
  for (; cursor->Valid() && due.size() < count; cursor->Next()) {
    const auto entry = storage::ParseExpiryKey(cursor->key());
    if (!entry || entry->deadline_ms > transaction->now_ms()) break;
    due.emplace_back(entry->row_key);
    from->assign(cursor->key().substr(storage::kSlotPrefixBytes)).push_back('\0');
  }
  return due;
}

struct Purged {
  size_t rows = 0;
  uint64_t elements = 0;  // that went with their key
};

// The index only supplies candidates. The row itself decides whether it has expired.
Purged PurgeIfExpired(storage::Transaction* transaction, const std::string& row_key, size_t rows_max) {
  const auto parsed = storage::ParseRowKey(row_key);
  if (parsed && parsed->tag == storage::RowTag::kHash)
    return {HashKey(transaction, parsed->db, parsed->key).PurgeFields(rows_max)};
  if (parsed && parsed->tag == storage::RowTag::kChunk) {
    PurgeLeftoverChunks(transaction, row_key);
    return {1};
  }
  const Row& row = transaction->Get(row_key);
  if (!IsExpired(row, transaction->now_ms())) return {};
  const auto parts = storage::SplitRowKey(row_key);
  const bool is_head = parts && parts->tag == storage::RowTag::kHead;
  const causality::HybridTime newest = is_head ? ReadSummary(transaction, parts->key_prefix).newest() : 0;
  if (HasKeyExpired(*transaction, row_key, DeadlineOfKey(*transaction, row, newest)))
    return {1, Purge(transaction, row_key)};
  ORRERY_MARK("outlived deadline is dropped");
  RemoveDeadline(transaction, row_key);
  return {1};
}

}  // namespace

size_t PurgeExpired(storage::Transaction* transaction, size_t rows_max, size_t more_keys) {
  constexpr size_t kRowsAtOnce = 1024;  // the index is read without a break
  constexpr uint64_t kElementsAsCostlyAsARow = 4;
  rows_max += more_keys;
  size_t purged = 0;
  std::string from;
  for (size_t left = rows_max; left > 0;) {
    const size_t wanted = std::min(left, kRowsAtOnce);
    const std::vector<std::string> due = NextDueRows(transaction, wanted, &from);
    for (const std::string& row_key : due) {
      const auto [rows, elements] = PurgeIfExpired(transaction, row_key, rows_max - purged);
      purged += rows + (purged >= more_keys ? elements / kElementsAsCostlyAsARow : 0);
      if (purged >= rows_max) return purged;
    }
    left = due.size() < wanted ? 0 : left - wanted;
  }
  return purged;
}

}  // namespace orrery::types
