#include "orrery/storage/resident_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/disk_read.h"
#include "orrery/storage/row_key.h"
#include "storage/memory_database.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

class ResidentStoreTest : public testing::Test {
 protected:
  static constexpr SlotId kSlot = 7;

  ResidentStoreTest() { EXPECT_TRUE(Start().ok()); }

  Status Start() {
    store_ = std::make_unique<ResidentStore>(database_.OpenShard(), JournalId{1, 2}, limits_);
    return store_->Recover();
  }
  static std::string Key(uint64_t i) { return WithSlot(kSlot, NumberedKey(i)); }
  void Commit() { ASSERT_TRUE(store_->Commit(Durability::kMemory).ok()); }
  void PutRows(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      store_->Put(Table::kRows, Key(i), "v");
      Commit();
    }
  }
  Rows OnDisk(Table table) { return ReadAll(*database_.OpenShard(), table); }
  uint64_t Number(const std::string& name) {
    store_->DoChores();
    std::map<std::string, uint64_t> numbers;
    store_->AddNumbers(&numbers);
    return numbers.at(name);
  }

  ResidentLimits limits_;
  MemoryDatabase database_;
  std::unique_ptr<ResidentStore> store_;
};

TEST_F(ResidentStoreTest, CommitWritesOneRecordAndNoRows) {
  store_->Put(Table::kRows, Key(1), "v");
  store_->Delete(Table::kExpiry, Key(2));
  store_->Put(Table::kNode, "node", "n");
  Commit();
  using std::string_literals::operator""s;
  const std::string record = "\x10\x0b" + Key(1) + "\x01v" + "\x35\x0b" + Key(2);
  EXPECT_EQ(OnDisk(Table::kJournal), (Rows{{"\1\0\2\0\1\0\0\0\0\0\0\0\0"s, record}}));
  EXPECT_EQ(OnDisk(Table::kRows), Rows());
  EXPECT_EQ(OnDisk(Table::kNode), (Rows{{"node", "n"}}));
  std::vector<JournalId> journals;
  ASSERT_TRUE(ListJournals(*store_, &journals).ok());
  ASSERT_EQ(journals.size(), 1U);
  EXPECT_EQ(std::pair(journals[0].loop, journals[0].loops), std::pair(size_t{1}, size_t{2}));
}

TEST_F(ResidentStoreTest, IdleStoreEmptiesItsJournalInSlices) {
  limits_.slice_bytes = 100;
  limits_.idle_slices_per_tick = 5;
  ASSERT_TRUE(Start().ok());
  PutRows(50);
  for (size_t i = 0; i < limits_.record_ticks; ++i) store_->Tick();
  EXPECT_FALSE(store_->has_chores());
  int ticks = 0;
  for (store_->Tick(); store_->has_chores(); store_->Tick(), ++ticks) {
    for (size_t turns = 0; store_->has_chores(); ++turns) {
      ASSERT_LT(turns, limits_.idle_slices_per_tick);
      store_->DoChores();
      Commit();
    }
  }
  EXPECT_GE(ticks, 10);
  EXPECT_EQ(OnDisk(Table::kJournal), Rows());
  EXPECT_EQ(OnDisk(Table::kRows).size(), 50U);
}

// Regression: each tick began a sweep over all dirty slots, which took a tenth of a quiet node's time.
TEST_F(ResidentStoreTest, SlowWriterCausesFewSweeps) {
  ASSERT_TRUE(Start().ok());
  size_t ticks_with_chores = 0;
  for (size_t tick = 0; tick < 3 * limits_.record_ticks; ++tick) {
    store_->Put(Table::kRows, Key(tick), "v");
    Commit();
    store_->Tick();
    ticks_with_chores += store_->has_chores() ? 1 : 0;
    for (; store_->has_chores(); Commit()) store_->DoChores();
  }
  EXPECT_LE(ticks_with_chores, limits_.record_ticks / 10);
  EXPECT_GE(OnDisk(Table::kRows).size(), 2 * limits_.record_ticks - 1);
}

// Regression: a dozen slices in a row made reads queue up for 10 ms.
TEST_F(ResidentStoreTest, StoreThatIsBusyWithReadsDoesOneSlicePerTick) {
  limits_.slice_bytes = 100;
  ASSERT_TRUE(Start().ok());
  PutRows(50);
  for (size_t i = 0; i < limits_.record_ticks; ++i) store_->Tick();
  const auto slices_after = [this](size_t reads, bool needs_space = false) {
    for (size_t i = 0; i < reads; ++i) ReadOne(*store_, Table::kRows, Key(1));
    size_t slices = 0;
    for (store_->Tick(needs_space); store_->has_chores(); ++slices) store_->DoChores();
    return slices;
  };
  EXPECT_EQ(slices_after(limits_.busy_tick_rows), 1U);
  EXPECT_EQ(slices_after(limits_.busy_tick_rows, /*needs_space=*/true), limits_.idle_slices_per_tick);
  EXPECT_EQ(slices_after(0), limits_.idle_slices_per_tick);
  EXPECT_EQ(slices_after(limits_.busy_tick_rows - 1), limits_.idle_slices_per_tick);
}

TEST_F(ResidentStoreTest, BusyStoreCheckpointsALittleWithEachCommit) {
  limits_.journal_bytes = 40'000;
  limits_.slice_bytes = 100;
  ASSERT_TRUE(Start().ok());
  size_t stored = 0;
  for (uint64_t i = 0; i < 1'000; ++i) {
    store_->Put(Table::kRows, WithSlot(static_cast<SlotId>(i * 7 % 50), NumberedKey(i)),
                std::string(100, 'v'));
    Commit();
    const size_t before = std::exchange(stored, OnDisk(Table::kRows).size());
    ASSERT_LE(stored - before, 4U) << i;
    ASSERT_LE(Number("row_journal_bytes"), limits_.journal_bytes);
  }
  EXPECT_GT(stored, 600U);
}

TEST_F(ResidentStoreTest, BusyStoreCarriesStatesAndCountsInItsJournal) {
  limits_.journal_bytes = 4'000;
  limits_.slice_bytes = 100;
  ASSERT_TRUE(Start().ok());
  store_->PutSlotState(kSlot, "state");
  store_->Put(Table::kCounts, Key(0), "count");
  PutRows(1'000);
  EXPECT_GT(OnDisk(Table::kRows).size(), 600U);
  EXPECT_EQ(OnDisk(Table::kCounts), Rows());
  EXPECT_EQ(*database_.OpenShard()->Get(Table::kSlots, SlotPrefix(kSlot)), std::nullopt);
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(*store_->Get(Table::kCounts, Key(0)), "count");
  EXPECT_EQ(*store_->Get(Table::kSlots, SlotPrefix(kSlot)), "state");
}

TEST_F(ResidentStoreTest, BusyStoreWritesAHotRowOnlyInEveryEighthSweep) {
  limits_.journal_bytes = 4'000;
  limits_.slice_bytes = 100;
  ASSERT_TRUE(Start().ok());
  const std::string hot = WithSlot(kSlot, "hot");
  const auto stored = [&] { return *database_.OpenShard()->Get(Table::kRows, hot); };
  uint64_t rounds = 0;
  for (; !stored() && rounds < 5'000; ++rounds) {
    store_->Put(Table::kRows, hot, std::to_string(rounds));
    store_->Put(Table::kRows, Key(rounds), "v");
    Commit();
  }
  constexpr uint64_t kRoundsPerJournal = 4'000 / 27;
  EXPECT_GT(rounds, 4 * kRoundsPerJournal);
  EXPECT_LT(rounds, 8 * kRoundsPerJournal);

  // A row that has cooled down does not wait as long.
  for (const char* const value : {"warm", "last"}) {
    store_->Put(Table::kRows, hot, value);
    Commit();
  }
  for (uint64_t i = 0; i < 4 * kRoundsPerJournal; ++i) {
    store_->Put(Table::kRows, Key(rounds + i), "v");
    Commit();
  }
  EXPECT_EQ(stored(), "last");
}

TEST_F(ResidentStoreTest, SnapshotCanBePreparedInSlices) {
  PutRows(25);
  for (const size_t stored : {10U, 20U, 25U}) {
    EXPECT_EQ(store_->PrepareSnapshot(kSlot, 10), stored == 25);
    Commit();
    EXPECT_EQ(OnDisk(Table::kRows).size(), stored);
  }
}

TEST_F(ResidentStoreTest, SlotThatNeedsManySlicesIsWrittenInKeyOrder) {
  constexpr uint64_t kSlice = 1'000, kRows = 8 * kSlice;
  for (const Table table : {Table::kRows, Table::kIndex}) {
    for (uint64_t i = kRows; i > 0; --i) store_->Put(table, Key(i), "v");
  }
  const auto finishes_within = [this](int slices) {
    bool is_done = false;
    for (; slices > 0; --slices) is_done = store_->PrepareSnapshot(kSlot, kSlice);
    Commit();
    return is_done;
  };
  const auto rows = [](uint64_t last_of_walk, uint64_t oldest) {
    Rows expected;
    for (uint64_t i = 1; i <= kRows; ++i) {
      if (i <= last_of_walk || i > kRows - oldest) expected.emplace_back(Key(i), "v");
    }
    return expected;
  };
  ASSERT_FALSE(finishes_within(6));
  EXPECT_TRUE(OnDisk(Table::kRows) == rows(4 * kSlice, 2 * kSlice));
  ASSERT_FALSE(finishes_within(3));
  EXPECT_TRUE(OnDisk(Table::kIndex) == rows(kSlice, 0));

  // The walk has passed one key, and loses the one at which it would go on.
  store_->Put(Table::kIndex, Key(0), "v");
  store_->Delete(Table::kIndex, Key(kSlice + 1));
  EXPECT_TRUE(finishes_within(8));
  EXPECT_TRUE(OnDisk(Table::kIndex) == ReadAll(*store_, Table::kIndex));
}

TEST_F(ResidentStoreTest, CheckpointDoesNotWalkFarThroughCleanEntries) {
  constexpr uint64_t kRows = 10'000;
  for (uint64_t i = 0; i < kRows; ++i) store_->Put(Table::kRows, Key(i), "v");
  store_->PrepareSnapshot(kSlot, SIZE_MAX);
  for (uint64_t i = 1; i <= 5; ++i) store_->Put(Table::kRows, Key(kRows - i), "new");
  for (int i = 0; i < 3; ++i) ASSERT_FALSE(store_->PrepareSnapshot(kSlot, 1));
  Commit();
  EXPECT_EQ(*database_.OpenShard()->Get(Table::kRows, Key(kRows - 3)), "new");
  EXPECT_EQ(*database_.OpenShard()->Get(Table::kRows, Key(kRows - 5)), "v");
}

TEST_F(ResidentStoreTest, CappedJournalShrinksInStepsAndMayGrowAgain) {
  limits_.slice_bytes = 100;
  ASSERT_TRUE(Start().ok());
  PutRows(1'000);
  const uint64_t full = Number("row_journal_bytes");
  const auto bytes_with_cap = [&](size_t cap, uint64_t rows) {
    store_->CapJournal(cap);
    PutRows(rows);
    return Number("row_journal_bytes");
  };
  for (int i = 0; i < 10; ++i) EXPECT_GT(bytes_with_cap(full / 10, 1), full / 10 * 9);
  EXPECT_LE(bytes_with_cap(full / 10, 2'000), full / 10);
  EXPECT_GE(bytes_with_cap(SIZE_MAX, 1'000), full);
}

class SweepPaceTest : public ResidentStoreTest {
 protected:
  static constexpr size_t kJournalBytes = 20'000;

  SweepPaceTest() {
    limits_.slice_bytes = 100;
    limits_.idle_slices_per_tick = 1;
    EXPECT_TRUE(Start().ok());
    store_->CapJournal(kJournalBytes);
    usual_ = MostWrittenAtOnce(300);
    store_->CheckpointAll();
  }
  /// Commits new rows. Returns the most dirty bytes that one commit has written to the tables.
  uint64_t MostWrittenAtOnce(int commits) {
    uint64_t most = 0;
    for (int commit = 0; commit < commits; ++commit) {
      for (int i = 0; i < 15; ++i) store_->Put(Table::kRows, Key(rows_++), "v");
      const uint64_t before = Number("row_cache_dirty_bytes");
      Commit();
      most = std::max(most, before - Number("row_cache_dirty_bytes"));
    }
    return most;
  }

  uint64_t usual_ = 0;

 private:
  uint64_t rows_ = 0;
};

TEST_F(SweepPaceTest, ShrinkingJournalMakesNoCommitMuchLarger) {
  store_->CapJournal(SIZE_MAX);
  EXPECT_EQ(MostWrittenAtOnce(300), 0U);
  store_->CapJournal(kJournalBytes);
  EXPECT_LE(MostWrittenAtOnce(1'000), 2 * usual_);
  EXPECT_LE(Number("row_journal_bytes"), kJournalBytes);
}

// Regression: the short sweep took all the room, so the next one had to be done in a few commits.
TEST_F(SweepPaceTest, LoadThatInterruptsAnIdleSweepMakesNoCommitMuchLarger) {
  MostWrittenAtOnce(6);
  for (size_t i = 0; i <= limits_.record_ticks; ++i) store_->Tick();
  ASSERT_TRUE(store_->has_chores());
  store_->DoChores();
  EXPECT_LE(MostWrittenAtOnce(300), 2 * usual_);
}

class LongJournalTest : public ResidentStoreTest {
 protected:
  LongJournalTest() {
    limits_.journal_bytes = 256'000;
    limits_.slice_bytes = 100;
    EXPECT_TRUE(Start().ok());
  }
  void AddRows(SlotId slot, int count) {
    for (int i = 0; i < count; ++i)
      store_->Put(Table::kRows, WithSlot(slot, NumberedKey(slots_[slot].added++)), "v");
  }
  /// Ends a turn. Returns how many of the added rows it has written to their table, which it does in order.
  uint64_t EndTurn(Durability durability = Durability::kMemory) {
    store_->DoChores();
    EXPECT_TRUE(store_->Commit(durability).ok());
    const auto disk = database_.OpenShard();
    uint64_t written = 0;
    for (auto& [slot, rows] : slots_) {
      for (; *disk->Get(Table::kRows, WithSlot(slot, NumberedKey(rows.stored))); ++rows.stored) ++written;
    }
    return written;
  }

 private:
  struct RowCounts {
    uint64_t added = 0;
    uint64_t stored = 0;
  };
  std::map<SlotId, RowCounts> slots_;
};

// Regression: near the end of a sweep, the hot rows took its room. The rest then went into one commit.
TEST_F(LongJournalTest, SweepThatHasCarriedMuchEndsInSmallSteps) {
  constexpr uint64_t kHotRows = 20;
  uint64_t most = 0;
  for (uint64_t i = 0; i < 6'000; ++i) {
    AddRows(kSlot, 6);
    if (i % 10 == 0)
      store_->Put(Table::kRows, WithSlot(kSlot + 1, NumberedKey(i / 10 % kHotRows)), std::string(700, 'v'));
    AddRows(kSlot + 2, 1);
    most = std::max(most, EndTurn());
  }
  EXPECT_GT(most, 0U);
  EXPECT_LT(most, 100U);
}

TEST_F(LongJournalTest, CheckpointsForALargeRecordFollowInSmallSteps) {
  while (EndTurn(Durability::kDisk) == 0) AddRows(kSlot, 10);
  AddRows(kSlot, 200);
  const uint64_t all_at_once = EndTurn(Durability::kDisk);
  EXPECT_FALSE(store_->has_chores());
  AddRows(kSlot, 200);
  std::vector<uint64_t> steps = {EndTurn()};
  while (store_->has_chores()) steps.push_back(EndTurn());
  EXPECT_LT(std::ranges::max(steps), all_at_once / 10);
  EXPECT_GT(std::reduce(steps.begin(), steps.end()), all_at_once / 2);
}

TEST_F(ResidentStoreTest, OldRecordsWaitWhileTheStoreIsBusy) {
  limits_.busy_tick_bytes = 100;
  ASSERT_TRUE(Start().ok());
  for (size_t i = 0; i < 2 * limits_.record_ticks; ++i) {
    PutRows(10);
    store_->Tick();
    EXPECT_FALSE(store_->has_chores());
  }
  store_->Tick();
  EXPECT_TRUE(store_->has_chores());
}

TEST_F(ResidentStoreTest, DeletedRangeIsGoneAtOnceAndFreedInSlices) {
  limits_.single_deletions = limits_.freed_per_turn = 10;
  ASSERT_TRUE(Start().ok());
  PutRows(100);
  store_->DeletePrefix(Table::kRows, WithSlot(kSlot, "row"));
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(1)), "(none)");
  store_->Put(Table::kRows, Key(2), "new");
  Commit();
  int turns = 0;
  for (; store_->has_chores(); ++turns) store_->DoChores();
  EXPECT_EQ(turns, 10);
  EXPECT_EQ(Number("row_cache_rows"), 2U);
  store_->CheckpointAll();
  EXPECT_EQ(OnDisk(Table::kRows), (Rows{{Key(2), "new"}}));
}

TEST_F(ResidentStoreTest, WhatWasReadAheadNeedsNoDisk) {
  PutRows(5);
  store_->ForgetCachedRows();
  const std::string prefix = WithSlot(kSlot, "row");
  const auto lacks_run = [&](const std::string& from, size_t steps) {
    return store_->LacksRun(Table::kRows, prefix, from, steps);
  };
  EXPECT_TRUE(store_->Lacks(Table::kRows, Key(4)) && lacks_run(prefix, 5));
  store_->ReadSoon({{Table::kRows, Key(4)}, {Table::kRows, prefix, 2}}, [](const auto& /*results*/) {});
  EXPECT_FALSE(store_->Lacks(Table::kRows, Key(4)) || store_->Lacks(Table::kRows, Key(1)));
  EXPECT_TRUE(store_->Lacks(Table::kRows, Key(2)) && lacks_run(prefix, 5));
  EXPECT_FALSE(lacks_run(Key(0), 1));
  EXPECT_TRUE(lacks_run(Key(3), 1));
  store_->ReadSoon({{Table::kRows, prefix, 10}}, [](const auto& /*results*/) {});
  EXPECT_FALSE(lacks_run(prefix, 5));
  for (uint64_t i = 0; i < 5; ++i) database_.CorruptValue(Table::kRows, Key(i));
  EXPECT_EQ(ReadAll(*store_, Table::kRows, prefix).size(), 5U);
}

TEST_F(ResidentStoreTest, RecoversOnAFullDisk) {
  PutRows(3);
  database_.FailWrites(Status::Full("simulated"));
  ASSERT_TRUE(Start().ok());
  EXPECT_FALSE(store_->HasPending());
  EXPECT_EQ(ReadAll(*store_, Table::kRows, SlotPrefix(kSlot)).size(), 3U);
}

TEST_F(ResidentStoreTest, RecoveryReportsAnyRecordThatIsUnreadableOrSkipped) {
  PutRows(3);
  ASSERT_TRUE(store_->Commit(Durability::kDisk).ok());
  const Rows records = OnDisk(Table::kJournal);
  ASSERT_EQ(records.size(), 3U);
  for (const auto& [key, record] : records) {
    database_.SkipInWalks(Table::kJournal, key);
    EXPECT_EQ(Start().code(), StatusCode::kCorruption);
    database_.StopSkipping();
  }
  EXPECT_TRUE(Start().ok());
  database_.CorruptValue(Table::kJournal, records[1].first);
  EXPECT_EQ(Start().code(), StatusCode::kCorruption);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(0)), "v");
}

/// A long row is in its table, and then gets three small changes.
class EditedRowTest : public ResidentStoreTest {
 protected:
  static std::string Version(char number) {
    return number + std::string(100'000, 'v') + std::string(number, 'x');
  }
  void SetUp() override {
    for (char number = 0; number <= 3; ++number) {
      store_->PutOwned(Table::kRows, Key(0), Version(number));
      ASSERT_TRUE(store_->Commit(Durability::kDisk).ok());
    }
  }
  bool HasVersion(char number) { return ReadOne(*store_, Table::kRows, Key(0)) == Version(number); }
};

TEST_F(EditedRowTest, ChangesAreSmallButCountAsOneWriteOfTheRow) {
  EXPECT_TRUE(OnDisk(Table::kRows) == (Rows{{Key(0), Version(0)}}));
  EXPECT_LT(OnDisk(Table::kJournal).back().second.size(), 100U);
  const uint64_t journal_bytes = Number("row_journal_bytes");
  EXPECT_GT(journal_bytes, 100'000U);
  EXPECT_LT(journal_bytes, 110'000U);
  ASSERT_TRUE(Start().ok());
  EXPECT_TRUE(HasVersion(3));
  EXPECT_EQ(Number("row_journal_bytes"), journal_bytes);
}

TEST_F(EditedRowTest, LostRecordLeavesAnEarlierVersion) {
  const Rows records = OnDisk(Table::kJournal);
  database_.SkipInWalks(Table::kJournal, records[records.size() - 2].first);
  EXPECT_EQ(Start().code(), StatusCode::kCorruption);
  EXPECT_TRUE(HasVersion(1));
}

TEST_F(EditedRowTest, UnreadableRowIsReportedOnce) {
  database_.CorruptValue(Table::kRows, Key(0));
  EXPECT_TRUE(Start().ok());
  EXPECT_EQ(store_->TakeRowsLostInRecovery(), (std::vector<LostRange>{{Table::kRows, Key(0), Key(0)}}));
}

TEST_F(ResidentStoreTest, RecoveryReadsEditedRowsAheadInGroups) {
  const std::string before(10'000, 'v');
  for (uint64_t i = 0; i < 40; ++i) store_->Put(Table::kRows, Key(i), before);
  Commit();
  store_->CheckpointAll();
  for (const char* suffix : {"1", "2"}) {
    for (uint64_t i = 0; i < 40; ++i) store_->Put(Table::kRows, Key(i), before + suffix);
    Commit();
  }
  int groups = 0;
  const auto count_and_never_report = [&groups](const auto& /*report*/) { ++groups; };
  ResidentStore recovered(database_.OpenShard(count_and_never_report), JournalId{1, 2}, limits_);
  ASSERT_TRUE(recovered.Recover().ok());
  EXPECT_EQ(groups, 3);
  EXPECT_TRUE(ReadOne(recovered, Table::kRows, Key(39)) == before + "2");
}

TEST_F(ResidentStoreTest, SliceOfACheckpointHasFewLongRows) {
  for (uint64_t i = 0; i < 40; ++i) store_->Put(Table::kRows, Key(i), std::string(60'000, 'v'));
  Commit();
  for (const size_t rows : {2U, 4U, 6U}) {
    EXPECT_FALSE(store_->PrepareSnapshot(kSlot, 16));
    Commit();
    EXPECT_EQ(OnDisk(Table::kRows).size(), rows);
  }
}

TEST_F(ResidentStoreTest, RecoveryIgnoresADeletedRecordThatHasComeBack) {
  PutRows(1);
  const auto [key, record] = OnDisk(Table::kJournal).at(0);
  store_->Put(Table::kRows, Key(0), "later");
  Commit();
  store_->CheckpointAll();
  store_->Put(Table::kJournal, key, record);
  Commit();
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(0)), "later");
}

TEST_F(ResidentStoreTest, RecoveryOfGarbledRecordsDoesNotCrash) {
  limits_.edited_bytes_min = 0;
  ASSERT_TRUE(Start().ok());
  store_->Put(Table::kIndex, Key(1), std::string(64, 'a'));
  store_->Put(Table::kIndex, Key(1), std::string(32, 'a') + 'b' + std::string(32, 'a'));
  store_->DeletePrefix(Table::kRows, Key(2));
  store_->Put(Table::kRows, Key(3), std::string(64, 'a'));
  store_->Put(Table::kRows, Key(3), std::string(65, 'a'));
  Commit();
  const auto [key, record] = OnDisk(Table::kJournal).at(0);
  int refused = 0;
  for (size_t bit = 0; bit < 8 * record.size(); ++bit) {
    std::string garbled = record;
    garbled[bit / 8] = static_cast<char>(garbled[bit / 8] ^ (1 << (bit % 8)));
    const auto disk = database_.OpenShard();
    disk->Put(Table::kJournal, key, garbled);
    ASSERT_TRUE(disk->Commit(Durability::kDisk).ok());
    refused += Start().code() == StatusCode::kCorruption ? 1 : 0;
  }
  EXPECT_GT(refused, 20);
}

TEST_F(ResidentStoreTest, WalkMeetsDamageOnlyWhenItGetsThere) {
  PutRows(5);
  store_->ForgetCachedRows();
  database_.CorruptValue(Table::kRows, Key(3));
  const auto cursor = store_->Scan(Table::kRows, SlotPrefix(kSlot));
  for (uint64_t i = 0; i < 3; ++i, cursor->Next()) ASSERT_TRUE(cursor->Valid() && cursor->key() == Key(i));
  EXPECT_EQ(cursor->status().code(), StatusCode::kCorruption);
  EXPECT_EQ(store_->View(Table::kRows, Key(3)).status().code(), StatusCode::kCorruption);
}

TEST_F(ResidentStoreTest, ReadDoesNotTrustAWalkThatHasSkippedItsKey) {
  PutRows(3);
  store_->ForgetCachedRows();
  database_.SkipInWalks(Table::kRows, Key(1));
  EXPECT_EQ(ReadAll(*store_, Table::kRows, SlotPrefix(kSlot)).size(), 2U);
  EXPECT_EQ(ReadAll(*store_, Table::kRows, SlotPrefix(kSlot), Key(1)).size(), 1U);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(1)), "v");
}

TEST_F(ResidentStoreTest, NewSlotNeedsNoDiskAndItsQueueLeavesNothingThere) {
  store_->NoteEmptySlot(kSlot);
  for (uint64_t i = 0; i < 100; ++i) {
    EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(i)), "(none)");
    store_->Put(Table::kRows, Key(i), "v");
    store_->Delete(Table::kRows, Key(i));
    Commit();
  }
  EXPECT_EQ(Number("row_cache_misses"), 0U);
  EXPECT_EQ(Number("row_cache_bytes"), 0U);
}

TEST_F(ResidentStoreTest, QueueOnDiskLeavesNoTrailForLaterWalks) {
  PutRows(200);
  store_->ForgetCachedRows();
  for (uint64_t i = 0; i < 200; ++i) {
    ASSERT_EQ(store_->Scan(Table::kRows, SlotPrefix(kSlot))->key(), Key(i));
    store_->Delete(Table::kRows, Key(i));
    Commit();
  }
  EXPECT_EQ(ReadAll(*store_, Table::kRows, SlotPrefix(kSlot)), Rows());
  store_->CheckpointAll();
  EXPECT_EQ(OnDisk(Table::kRows), Rows());
}

TEST_F(ResidentStoreTest, FailedStoreShowsNoLostChangeAndRecoversAtTheNextStart) {
  PutRows(1);
  database_.FailWrites(Status::IoError("simulated"));
  store_->Put(Table::kRows, Key(0), "lost");
  EXPECT_FALSE(store_->Commit(Durability::kMemory).ok());
  EXPECT_EQ(store_->View(Table::kRows, Key(0)).status().code(), StatusCode::kIoError);
  database_.FailWrites(Status::Ok());
  ASSERT_TRUE(Start().ok());
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Key(0)), "v");
}

}  // namespace
}  // namespace orrery::storage
