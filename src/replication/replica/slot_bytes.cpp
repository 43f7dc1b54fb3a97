#include "replication/replica/slot_bytes.h"

#include <algorithm>

#include "orrery/base/marks.h"
#include "orrery/storage/logical_bytes.h"
#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

// What a walk costs, in bytes that could be read in the same time.
constexpr uint64_t kCostOfWalk = 4096;
constexpr uint64_t kCostOfRow = 512;
constexpr uint64_t kCostOfErasingMax = uint64_t{2} << 20;

}  // namespace

SlotBytes::SlotBytes(SlotId slot, const storage::RowStore* store, ByteTotals* totals, uint64_t bytes,
                     bool is_exact)
    : slot_(slot), store_(*store), totals_(*totals) {
  Set(bytes);
  if (!is_exact) BeginWalk();
}

void SlotBytes::Set(uint64_t bytes) {
  totals_.bytes += bytes - bytes_;
  bytes_ = bytes;
}

void SlotBytes::SetByWalk(uint64_t bytes) {
  totals_.counted += bytes - bytes_;
  Set(bytes);
}

void SlotBytes::BeginWalk() {
  walk_ = Walk();
  totals_.uncounted.insert(slot_);
}

void SlotBytes::OnRowChange(std::string_view row_key, uint64_t before, uint64_t after) {
  Set(std::max(bytes_ + after, before) - before);
  totals_.grown += std::max(after, before) - before;
  if (!walk_ || row_key >= walk_->next) return;
  walk_->bytes += after - before;
  walk_->rows = walk_->rows + (after > 0 ? 1 : 0) - (before > 0 ? 1 : 0);
}

void SlotBytes::BeforeErasing(std::string_view prefix, uint64_t rows) {
  uint64_t seen_rows = 0, seen_bytes = 0;
  for (auto cursor = store_.Scan(storage::Table::kRows, storage::WithSlot(slot_, prefix));
       cursor->Valid() && seen_bytes + seen_rows * kCostOfRow < kCostOfErasingMax; cursor->Next()) {
    const std::string_view row_key = cursor->key().substr(storage::kSlotPrefixBytes);
    const uint64_t bytes = storage::LogicalBytes(row_key, cursor->value());
    if (!ORRERY_MUTATION("bytes-of-erased-collections-stay")) OnRowChange(row_key, bytes, 0);
    ++seen_rows;
    seen_bytes += bytes;
  }
  if (seen_rows >= rows) return;
  ORRERY_MARK("bytes of an erased collection estimated");
  const uint64_t row_bytes = seen_bytes / std::max<uint64_t>(seen_rows, 1);
  Set(bytes_ - std::min(bytes_, row_bytes * (rows - seen_rows)));
  BeginWalk();
}

void SlotBytes::OnAllErased() {
  Set(0);
  walk_.reset();
  totals_.uncounted.erase(slot_);
}

void SlotBytes::CountOn(uint64_t rows, uint64_t* budget_bytes) {
  const auto spend = [budget_bytes](uint64_t cost) { *budget_bytes -= std::min(*budget_bytes, cost); };
  const auto cursor =
      store_.Scan(storage::Table::kRows, storage::SlotPrefix(slot_), storage::WithSlot(slot_, walk_->next));
  for (; cursor->Valid(); cursor->Next()) {
    const std::string_view row_key = cursor->key().substr(storage::kSlotPrefixBytes);
    if (*budget_bytes == 0) {
      walk_->next = row_key;
      return SetByWalk(std::max(bytes_, walk_->bytes));
    }
    walk_->bytes += storage::LogicalBytes(row_key, cursor->value());
    ++walk_->rows;
    spend(kCostOfRow + cursor->value().size());
  }
  spend(kCostOfWalk);
  totals_.uncounted.erase(slot_);
  // A slot that cannot be read whole keeps its estimate until its repair, or until the next start.
  if (!cursor->status().ok() || (walk_->rows != rows && !ORRERY_MUTATION("counting-walks-believed"))) return;
  SetByWalk(walk_->bytes);
  walk_.reset();
}

}  // namespace orrery::replication
