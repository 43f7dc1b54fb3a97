// How a ResidentStore loads entries without waiting for the disk.

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/marks.h"
#include "orrery/storage/disk_read.h"
#include "orrery/storage/resident_store.h"
#include "storage/resident/checkpointer.h"
#include "storage/resident/entries.h"
#include "storage/resident/resident_cursor.h"
#include "storage/resident/row_journal.h"
#include "storage/resident/slot_writes.h"
#include "storage/resident/warm_up.h"

namespace orrery::storage {

void ResidentStore::BeginWarmUp(TotalsOf totals_of) {
  const auto write_slot = [this](SlotId slot, const resident::Due& due) {
    return checkpointer_->WriteSlot(slot, due);
  };
  const resident::WarmUp::Parts parts{entries_.get(), disk_.get(), writes_.get(), &limits_, write_slot};
  if (failure_.ok() && warm_up_ == nullptr)
    warm_up_ = std::make_unique<resident::WarmUp>(parts, std::move(totals_of));
}

bool ResidentStore::MayLack(SlotId slot) const {
  return !entries_->IsComplete(Table::kRows, slot) || !entries_->IsComplete(Table::kIndex, slot);
}

bool ResidentStore::MayHaveLargeRows(SlotId slot) const {
  return entries_->HasHadLargeEntry(slot);
}

// A value that is too large for memory would be read twice.
bool ResidentStore::Lacks(Table table, std::string_view key) const {
  const Entry* const entry = entries_->Find(table, key, resident::HashEntry(table, key));
  return entry != nullptr ? entry->state() == Entry::State::kPassed : !IsInEmptyGap(table, key);
}

bool ResidentStore::LacksRun(Table table, std::string_view prefix, std::string_view from,
                             size_t steps) const {
  resident::Order& order = entries_->OrderOf(table, LeadingSlot(prefix));
  auto at = order.Seek(from);
  const auto has_entry = [&] { return at != order.entries.end() && (*at)->key().starts_with(prefix); };
  if (order.GapBefore(at) == resident::Gap::kUnknown && !(has_entry() && (*at)->key() == from)) return true;
  for (size_t i = 0; i < steps && has_entry(); ++i, ++at) {
    if ((*at)->gap == resident::Gap::kUnknown) return true;
  }
  return false;
}

// Memory and the tables together are always right. So a result is good as long as the tables still have it,
// whatever has changed in memory.
void ResidentStore::ReadSoon(std::vector<DiskRead>&& reads, ReadsDone done) {
  auto keep = [this, batch = writes_->batch(), done = std::move(done)](std::vector<DiskRead>&& results) {
    for (const DiskRead& read : results) {
      if (read.outcome == DiskRead::Outcome::kNothing || !failure_.ok()) continue;
      if (writes_->IsWrittenSince(batch, read.key) && !ORRERY_MUTATION("stale-read-kept")) {
        ORRERY_MARK("read ahead overtaken by a write");
      } else {
        Keep(read);
      }
    }
    entries_->MakeRoom(limits_.BytesWithinATurn(entries_->dirty_bytes()));
    done(std::move(results));
  };
  disk_->ReadSoon(std::move(reads), std::move(keep));
}

// A recovery cannot wait for the results. It reads each row itself, and then finds it in the disk's caches.
void ResidentStore::ReadEditedRowsAhead() {
  std::set<std::string, std::less<>> listed;
  std::vector<DiskRead> reads;
  const auto start_reads = [&] {
    disk_->ReadSoon(std::exchange(reads, {}), [](const std::vector<DiskRead>& /*results*/) {});
  };
  journal_->LookAhead([&](const resident::Change& change) {
    if (change.kind != resident::Change::Kind::kEdit || !Lacks(change.table, change.key)) return;
    if (listed.emplace(change.key).second)
      reads.push_back({.table = change.table, .key = std::string(change.key), .only_fills_caches = true});
    if (reads.size() == kReadsPerGroup) start_reads();
  });
  if (!reads.empty()) start_reads();
}

void ResidentStore::Keep(const DiskRead& read) {
  ORRERY_MARK("resident entries read ahead");
  ++misses_;
  if (read.is_walk()) {
    resident::ResidentCursor cursor({entries_.get(), disk_.get(), &limits_, progress_.get(), &read},
                                    read.table, read.key, read.key);
    for (size_t i = 0; i < read.rows_max && cursor.Valid(); ++i) cursor.Next();
    return;
  }
  const uint64_t hash = resident::HashEntry(read.table, read.key);
  Entry* const entry = entries_->Find(read.table, read.key, hash);
  if (entry == nullptr || !entry->is_settled() || ORRERY_MUTATION("read-replaces-a-dirty-entry"))
    Install(read.table, read.key, hash, entry, read.value);
}

}  // namespace orrery::storage
