#include "storage/resident/checkpointer.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/slot_row_key.h"

namespace orrery::storage::resident {
namespace {

// If a record becomes unreadable, its rows may fall back to what their table has. That must not be too old.
constexpr uint8_t kCarriesMax = 7;

bool IsWorthCarrying(const Entry& entry) {
  if (entry.state() != Entry::State::kPresent || WeightOf(entry) > 1) return false;
  return entry.table() == Table::kCounts || (entry.is_hot && entry.times_carried < kCarriesMax);
}

}  // namespace

void Checkpointer::CloseRecord(bool may_lag) {
  tick_bytes_ += journal_.open_bytes();
  unpaced_bytes_ += journal_.open_bytes();
  if (is_lagging()) {
    const size_t lag_max = may_lag && sweep_ ? limits_.journal_bytes / 64 : 0;
    const size_t due = unpaced_bytes_ - std::min(unpaced_bytes_, lag_max);
    KeepPace(std::max(due, limits_.slice_bytes));
  }
  journal_.Close();
  while (entries_.dirty_bytes() > limits_.memory_bytes / 2 && !journal_.needed().empty())
    SweepOn(SliceEntries());
  while (journal_.bytes() > limits_.journal_bytes)
    journal_.has_released() ? journal_.DeleteReleased(limits_.slice_bytes) : SweepOn(SliceEntries());
}

// A sweep begins when three quarters of the journal are needed, and ends shortly before it is full. One
// that began earlier frees less, so it must end sooner. Otherwise the next one would have no room.
void Checkpointer::KeepPace(size_t logged_bytes) {
  unpaced_bytes_ -= logged_bytes;
  journal_.DeleteReleased(2 * logged_bytes);
  const size_t sixteenth = limits_.journal_bytes / 16;
  if (journal_.needed_bytes() <= 12 * sixteenth) return;
  if (!sweep_) BeginSweep(UINT64_MAX);
  const size_t room =
      std::min(15 * sixteenth - std::min(15 * sixteenth, journal_.needed_bytes()), sweep_->room_bytes_left);
  sweep_->room_bytes_left = room - std::min(room, logged_bytes);
  const size_t on_time = sweep_->entries_left * logged_bytes / (1 + room + logged_bytes);
  // A sweep can be late, because what it carries uses room, too. At this pace, all of it would take a sixth
  // of the bytes that it frees. That is about the last sixteenth.
  const size_t hurried = 6 * sweep_->entries * logged_bytes / (1 + sweep_->bytes);
  if (on_time <= hurried && sweep_->entries_left > 0) return SweepOn(1 + on_time, Carry::kWhatIsHot);
  SweepOn(1 + hurried);
}

// Sweeps usually begin at twelve sixteenths. Then they free little more than is logged meanwhile, and the
// journal would hardly shrink.
size_t Checkpointer::CalmLimit() const {
  return std::max(journal_.bytes(), journal_.needed_bytes() / 13 * 16);
}

size_t Checkpointer::SliceEntries() const {
  constexpr size_t kUsualChangeBytes = 128;
  return 1 + limits_.slice_bytes / kUsualChangeBytes;
}

// ---- sweeps ----

// Takes the oldest third of the needed records. REQUIRES: the oldest is before records_end_max.
void Checkpointer::BeginSweep(uint64_t records_end_max) {
  sweep_ = Sweep();
  size_t& bytes = sweep_->bytes;
  for (const RowJournal::Record& record : journal_.needed()) {
    if (record.number >= records_end_max || bytes > journal_.needed_bytes() / 3) break;
    sweep_->records_end = record.number + 1;
    sweep_->entries += record.entries;
    bytes += record.bytes;
  }
  sweep_->entries_left = sweep_->entries;
  sweep_->carry_bytes_left = bytes / 4;
  sweep_->room_bytes_left = bytes / 4 * 3;
}

// REQUIRES: a record is needed.
void Checkpointer::SweepOn(size_t entries, Carry carry) {
  if (!sweep_) BeginSweep(UINT64_MAX);
  sweep_->entries_left -= std::min(sweep_->entries_left, entries);
  size_t& slot = sweep_->slot;
  for (slot = NextDirtySlot(slot); slot < kSlotCount; slot = NextDirtySlot(slot + 1)) {
    entries_.PrefetchDirtyAfter(slot);
    entries -= WriteSlot(static_cast<SlotId>(slot),
                         {.before_record = sweep_->records_end, .count_max = entries}, carry);
    if (entries == 0 && !ORRERY_MUTATION("record-deleted-early")) return;
  }
  ORRERY_MARK("journal record checkpointed");
  journal_.ReleaseBefore(sweep_->records_end);
  sweep_.reset();
}

// ---- old records ----

void Checkpointer::Tick(bool needs_space) {
  last_tick_bytes_ = std::exchange(tick_bytes_, 0);
  const uint64_t rows = progress_.rows() - std::exchange(rows_counted_, progress_.rows());
  idle_slices_left_ = needs_space || rows < limits_.busy_tick_rows ? limits_.idle_slices_per_tick : 1;
  ticks_.push_back(journal_.open().number);
  if (ticks_.size() <= limits_.record_ticks) return;
  old_records_end_ = ticks_.front();
  ticks_.pop_front();
}

bool Checkpointer::has_old_records() const {
  return !journal_.needed().empty() && journal_.needed().front().number < old_records_end_;
}

bool Checkpointer::has_idle_work() const {
  return std::max(tick_bytes_, last_tick_bytes_) < limits_.busy_tick_bytes && idle_slices_left_ > 0 &&
         (journal_.has_released() || has_old_records());
}

// A sweep visits all dirty slots, however little it writes. So it also takes the records that will soon be
// old.
void Checkpointer::DoSlice() {
  if (is_lagging()) return KeepPace(limits_.slice_bytes);
  if (!has_idle_work()) return;
  --idle_slices_left_;
  if (journal_.has_released()) return journal_.DeleteReleased(4 * limits_.slice_bytes);
  if (!sweep_)
    BeginSweep(ORRERY_MUTATION("each-tick-has-its-sweep") ? old_records_end_ : ticks_[ticks_.size() / 4]);
  const uint64_t rows_before = progress_.rows();
  SweepOn(SliceEntries());
  rows_counted_ += progress_.rows() - rows_before;
}

// ---- writing ----

size_t Checkpointer::NextDirtySlot(size_t from) const {
  return std::min(entries_.dirty_slots().FirstFrom(from), states_.slots().FirstFrom(from));
}

size_t Checkpointer::WriteSlot(SlotId slot, const Due& due, Carry carry) {
  const size_t count = due.table == Table::kSlots ? 0 : WriteEntries(slot, due, carry);
  if (count == due.count_max || !due.Covers(Table::kSlots) || !states_.slots().Has(slot) ||
      !due.IsOldEnough(states_.DirtySince(slot)))
    return count;
  if (TryCarry({Change::Kind::kPut, Table::kSlots, SlotRowKey(slot, {}).view(), states_.Get(slot)}, carry)) {
    states_.SetDirtySince(slot, journal_.open().number);
  } else {
    disk_.PutSlotState(slot, states_.Get(slot));
    states_.MarkClean(slot);
  }
  return count + 1;
}

size_t Checkpointer::WriteEntries(SlotId slot, const Due& due, Carry carry) {
  Due rest = due;
  if (const auto walk = walks_.find(slot); walk != walks_.end()) {
    walk->second.Next(&entries_, slot, &rest, &found_);
    WriteFound(carry);
  }
  rest.count_max -= entries_.CollectDirty(slot, rest, &found_);
  WriteFound(carry);
  if (rest.count_max == 0) {
    walks_.try_emplace(slot);
  } else {
    walks_.erase(slot);
  }
  return due.count_max - rest.count_max;
}

void Checkpointer::WriteFound(Carry carry) {
  for (Entry* const entry : found_) {
    if (IsWorthCarrying(*entry) &&
        TryCarry({Change::Kind::kPut, entry->table(), entry->key(), entry->value()}, carry)) {
      entry->is_hot = false;
      if (entry->times_carried < kCarriesMax) ++entry->times_carried;
      entries_.MarkClean(entry);
      entries_.MarkDirty(entry, journal_.open().number);
    } else {
      Write(entry);
    }
  }
}

bool Checkpointer::TryCarry(const Change& change, Carry carry) {
  const size_t bytes = change.key.size() + change.value.size();
  if (carry == Carry::kNothing || bytes > sweep_->carry_bytes_left) return false;
  ORRERY_MARK("change carried to the open record");
  sweep_->carry_bytes_left -= bytes;
  if (!ORRERY_MUTATION("carried-change-not-journaled")) journal_.Add(change);
  ++journal_.open().entries;
  return true;
}

void Checkpointer::WriteAllSlots(const Due& due) {
  for (size_t slot = NextDirtySlot(0); slot < kSlotCount; slot = NextDirtySlot(slot + 1))
    WriteSlot(static_cast<SlotId>(slot), due);
}

void Checkpointer::EmptyJournal() {
  WriteAllSlots({});
  sweep_.reset();
  journal_.ReleaseBefore(UINT64_MAX);
  journal_.DeleteReleased(SIZE_MAX);
}

void Checkpointer::Write(Entry* entry) {
  writes_.OnWrite(entry->key());
  if (entry->state() == Entry::State::kPresent) {
    disk_.Put(entry->table(), entry->key(), entry->value());
  } else if (!ORRERY_MUTATION("checkpoint-omits-deletions")) {
    disk_.DeleteOfSize(entry->table(), entry->key(), entry->value_size());
  }
  entries_.MarkClean(entry);
  progress_.CountRow();
}

}  // namespace orrery::storage::resident
