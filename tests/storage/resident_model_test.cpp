// Compares a ResidentStore with std::map under random changes, walks, checkpoints and crashes. Each seed
// draws its own limits, most of them tiny.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <map>
#include <string>

#include "orrery/base/marks.h"
#include "orrery/runtime/random.h"
#include "orrery/storage/disk_read.h"
#include "orrery/storage/resident_store.h"
#include "orrery/storage/row_key.h"
#include "orrery/storage/stored_row.h"
#include "storage/memory_database.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

class ResidentModel {
 public:
  explicit ResidentModel(uint64_t seed)
      : tables_{Table::kRows, seed % 3 == 0 ? Table::kExpiry : Table::kIndex}, random_(seed), states_(1) {
    if (!OneIn(4)) limits_.memory_bytes = random_.Below(8'000);
    if (!OneIn(4)) limits_.journal_bytes = random_.Below(4'000);
    if (OneIn(2)) limits_.large_value_bytes = 20 + random_.Below(150);
    if (OneIn(4)) limits_.large_record_bytes = random_.Below(600);
    limits_.load_bytes = random_.Below(OneIn(2) ? 100 : 2'000);
    limits_.single_deletions = random_.Below(8);
    limits_.freed_per_turn = 1 + random_.Below(4);
    limits_.record_ticks = 1 + random_.Below(5);
    limits_.slice_bytes = 1 + random_.Below(500);
    if (OneIn(2)) limits_.busy_tick_bytes = random_.Below(2'000);
    if (OneIn(2)) limits_.warmed_bytes_per_tick = 1 + random_.Below(20'000);
    if (OneIn(2)) limits_.small_slot_rows = random_.Below(8);
    if (!OneIn(4)) limits_.edited_bytes_min = 0;
    Open();
    if (OneIn(2)) store_->NoteEmptySlot(0);
  }

  /// Returns the first difference, or nothing.
  std::string Run(int steps) {
    for (int i = 0; i < steps && difference_.empty(); ++i) Step();
    return difference_;
  }

 private:
  static constexpr size_t kTables = 2;
  static constexpr SlotId kSlots = 2;
  using Map = std::map<std::string, std::string>;
  using State = std::array<Map, kTables + 1>;  // the last has the states of the slots

  bool OneIn(uint64_t n) { return random_.Below(n) == 0; }
  void Expect(bool holds, const std::string& what) {
    if (!holds && difference_.empty()) difference_ = what;
  }
  void Open() {
    const auto delay = [this](std::function<void()> task) { reads_.push_back(std::move(task)); };
    store_ = std::make_unique<ResidentStore>(database_.OpenShard(delay), JournalId(), limits_);
    Expect(store_->Recover().ok(), "recovery");
  }
  // It begins at any time, so that it meets all kinds of entries.
  void WarmUp() {
    store_->BeginWarmUp([this](SlotId slot) -> std::optional<RowTotals> {
      if (slot >= kSlots) return std::nullopt;
      RowTotals totals;
      for (const auto& [key, value] : Range(now_[0], SlotPrefix(slot), SlotPrefix(slot)))
        totals.Add(RowHash(key.substr(kSlotPrefixBytes), value));
      return totals;
    });
    store_->Tick();
  }

  std::string DrawKey() {
    std::string key = SlotPrefix(static_cast<SlotId>(random_.Below(kSlots)));
    // Rows of two keys with the same hash, whose ranks may contradict their order.
    if (OneIn(2)) key += std::string(7, 'h') + (OneIn(2) ? 'a' : 'b') + std::string("\0\1", 2);
    for (uint64_t n = random_.Below(4); n > 0; --n) key += std::string_view("\0a\xff", 3)[random_.Below(3)];
    return key;
  }
  std::string DrawPrefixOf(const std::string& key) {
    return key.substr(0, kSlotPrefixBytes + random_.Below(key.size() - 1));
  }
  // Often a small change of the old value, like that of a tree node.
  std::string DrawValue(std::string old) {
    std::string piece(random_.Below(OneIn(3) ? 200 : 20), static_cast<char>('a' + random_.Below(26)));
    if (OneIn(3) || old.size() > 600) return piece;
    if (old.size() > 150 && OneIn(2)) {
      // Some of these changes undo earlier ones.
      for (uint64_t n = random_.Below(5); n > 0; --n) old[random_.Below(OneIn(2) ? old.size() : 1)] ^= 1;
      if (OneIn(2)) return old;
    }
    return old.replace(random_.Below(old.size() + 1), random_.Below(10), piece);
  }
  static Rows Range(const Map& map, const std::string& prefix, const std::string& from) {
    Rows rows;
    for (auto it = map.lower_bound(from); it != map.end() && it->first.starts_with(prefix); ++it)
      rows.emplace_back(*it);
    return rows;
  }

  void Change(size_t t) {
    Map& map = now_[t];
    const std::string key = DrawKey();
    if (OneIn(30)) {
      const std::string prefix = DrawPrefixOf(key);
      const std::string end = OneIn(2) ? key : "";
      store_->DeletePrefix(tables_[t], prefix, end);
      std::erase_if(
          map, [&](auto& row) { return row.first.starts_with(prefix) && (end.empty() || row.first < end); });
    } else if (OneIn(3)) {
      store_->Delete(tables_[t], key);
      map.erase(key);
    } else {
      map[key] = DrawValue(map[key]);
      OneIn(2) ? store_->Put(tables_[t], key, map[key]) : store_->PutOwned(tables_[t], key, map[key]);
    }
  }

  void ChangeSlotState() {
    const auto slot = static_cast<SlotId>(random_.Below(kSlots));
    std::string& state = now_.back()[SlotPrefix(slot)];
    state = DrawValue(state);
    store_->PutSlotState(slot, state);
    if (OneIn(5)) Expect(ReadOne(*store_, Table::kSlots, SlotPrefix(slot)) == state, "the state of a slot");
  }

  void Read(size_t t) {
    const std::string key = DrawKey();
    const auto found = now_[t].find(key);
    Expect(ReadOne(*store_, tables_[t], key) == (found == now_[t].end() ? "(none)" : found->second),
           "a read");
  }

  // Reads end in any order, and often much later.
  void ReadAhead(size_t t) {
    if (reads_.size() > random_.Below(8)) {
      std::swap(reads_[random_.Below(reads_.size())], reads_.back());
      const std::function<void()> end_read = std::move(reads_.back());  // it may start another one
      reads_.pop_back();
      return end_read();
    }
    const std::string key = DrawKey();
    const DiskRead read =
        OneIn(2) ? DiskRead{tables_[t], key} : DiskRead{tables_[t], DrawPrefixOf(key), 1 + random_.Below(8)};
    const bool lacks = read.is_walk() ? store_->LacksRun(read.table, read.key, key, read.rows_max)
                                      : store_->Lacks(read.table, key);
    Expect(!lacks || read.table == Table::kExpiry || store_->MayLack(LeadingSlot(key)),
           "what a slot may lack");
    store_->ReadSoon({read}, [](const auto& /*results*/) {});
  }

  // Other reads and walks come in between, and may load and evict entries.
  void Walk(size_t t, bool is_outer) {
    const std::string from = DrawKey();
    const std::string prefix = DrawPrefixOf(from);
    const auto cursor = store_->Scan(tables_[t], prefix, from);
    const Rows rows = Range(now_[t], prefix, from);
    const size_t skipped = OneIn(3) ? random_.Below(rows.size() + 2) : 0;
    if (skipped > 0) cursor->Skip(skipped);
    for (const auto& [key, value] : std::span(rows).subspan(std::min(skipped, rows.size()))) {
      if (OneIn(4)) Read(t);
      if (is_outer && OneIn(8)) Walk(t, false);
      Expect(cursor->Valid() && cursor->key() == key && cursor->value() == value, "a step of a walk");
      if (!difference_.empty() || OneIn(12)) return;
      cursor->Next();
    }
    Expect(!cursor->Valid() && cursor->status().ok(), "the end of a walk");
  }

  void WalkInRuns(size_t t) {
    const std::string prefix = DrawPrefixOf(DrawKey());
    if (OneIn(2)) {
      return Expect(
          ReadInParts(*store_, tables_[t], prefix, 1 + random_.Below(4)) == Range(now_[t], prefix, prefix),
          "a walk in parts");
    }
    const auto cursor = store_->Scan(tables_[t], prefix);
    Rows passed;
    while (cursor->Valid()) {
      std::string end = DrawKey();
      if (end <= cursor->key()) end.clear();
      const size_t before = passed.size();
      const uint64_t count = cursor->VisitRun(end, [&](std::string_view key, std::string_view value) {
        Expect(end.empty() || key < end, "the end of a run");
        if (OneIn(4)) Read(t);
        if (OneIn(8)) return false;
        passed.emplace_back(key, value);
        return true;
      });
      Expect(count == passed.size() - before, "the length of a run");
    }
    Expect(cursor->status().ok() && passed == Range(now_[t], prefix, prefix), "a walk in runs");
  }

  void Commit() {
    if (OneIn(3)) store_->Tick();
    store_->DoChores();
    const bool syncs = OneIn(8);
    Expect(store_->Commit(syncs ? Durability::kDisk : Durability::kMemory).ok(), "a commit");
    Expect(!store_->HasPending(), "what is left after a commit");
    if (syncs) states_.clear();
    states_.push_back(now_);
    std::map<std::string, uint64_t> numbers;
    store_->AddNumbers(&numbers);
    Expect(numbers["row_journal_bytes"] <= limits_.journal_bytes, "the size of the journal");
    Expect(numbers["row_cache_bytes"] <= limits_.memory_bytes + 1'500, "the memory");  // one entry is pinned
  }

  void CompareSnapshot(size_t t) {
    Commit();
    const auto slot = static_cast<SlotId>(random_.Below(kSlots));
    const std::string prefix = SlotPrefix(slot);
    const auto snapshot = store_->TakeSnapshot({&slot, 1});
    Expect(ReadAll(snapshot->Scan(tables_[t], prefix)) == Range(now_[t], prefix, prefix), "a snapshot");
  }

  void Crash() {
    store_.reset();
    const size_t unsynced = database_.unsynced_commits();
    const size_t kept = OneIn(2) ? unsynced : random_.Below(unsynced + 1);
    database_.Crash(kept);
    // A second store finds out what has survived, so that the first one starts with only its journal in
    // memory.
    Open();
    now_ = {};
    for (size_t t = 0; t < kTables; ++t) {
      for (SlotId slot = 0; slot < kSlots; ++slot) {
        for (auto& row : ReadAll(*store_, tables_[t], SlotPrefix(slot))) now_[t].insert(std::move(row));
      }
    }
    for (auto& row : ReadAll(*store_, Table::kSlots, std::string(1, '\0')))
      now_.back().insert(std::move(row));
    Expect(kept == unsynced ? now_ == states_.back() : std::ranges::contains(states_, now_), "a recovery");
    states_ = {now_};
    Open();
  }

  void Step() {
    const size_t t = random_.Below(kTables);
    const uint64_t dice = random_.Below(1000);
    if (dice < 10) return WarmUp();
    if (dice < 50) return ChangeSlotState();
    if (dice < 130) return ReadAhead(t);
    if (dice < 550) return Change(t);
    if (dice < 700) return Read(t);
    if (dice < 790) return Walk(t, true);
    if (dice < 820) return WalkInRuns(t);
    if (dice < 970) return Commit();
    if (dice < 980) return CompareSnapshot(t);
    if (dice < 983) return store_->ForgetCachedRows();
    if (dice < 986)
      return Expect(ReadAll(*store_, tables_[t]) == Range(now_[t], "", ""), "a walk of all slots");
    Crash();
  }

  const std::array<Table, kTables> tables_;
  runtime::SeededRandom random_;
  ResidentLimits limits_;
  MemoryDatabase database_;
  std::unique_ptr<ResidentStore> store_;
  std::vector<std::function<void()>> reads_;
  State now_;
  std::deque<State> states_;  // that a power failure may leave
  std::string difference_;
};

std::string FirstDifference(uint64_t seeds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    if (const std::string difference = ResidentModel(seed).Run(1'500); !difference.empty())
      return "seed " + std::to_string(seed) + ": " + difference;
  }
  return "";
}

TEST(ResidentModelTest, BehavesLikeAMapThatCanLoseUnsyncedCommits) {
  const char* const seeds = std::getenv("ORRERY_TEST_SEEDS");
  EXPECT_EQ(FirstDifference(seeds != nullptr ? std::stoull(seeds) : 150), "");
}

#ifdef ORRERY_MUTATIONS
class ResidentMutationDeathTest : public testing::TestWithParam<const char*> {};

// A mutation stays on, so each needs a process of its own.
TEST_P(ResidentMutationDeathTest, ModelCatchesIt) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [] {
    EnableMutation(GetParam());
    std::cerr << FirstDifference(300) << std::endl;
    std::_Exit(1);
  };
  EXPECT_DEATH(run(), "seed ");
}

INSTANTIATE_TEST_SUITE_P(All, ResidentMutationDeathTest,
                         testing::Values("carried-change-not-journaled", "checkpoint-omits-deletions",
                                         "doomed-entry-checkpointed", "edit-of-another-value",
                                         "gap-stays-known-after-eviction", "late-entry-never-ordered",
                                         "delayed-changes-overtaken", "delayed-changes-miss-their-commit",
                                         "image-before-checkpoint", "journal-overrides-a-stored-value",
                                         "patch-without-a-base", "range-deletion-not-journaled",
                                         "record-deleted-early", "read-replaces-a-dirty-entry",
                                         "slot-state-not-journaled", "runs-jump-over-gaps", "stale-read-kept",
                                         "stale-slot-warmed", "walk-loads-deleted-keys"));
#endif

}  // namespace
}  // namespace orrery::storage
