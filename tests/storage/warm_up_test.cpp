#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <string>

#include "orrery/base/marks.h"
#include "orrery/storage/resident_store.h"
#include "orrery/storage/stored_row.h"
#include "storage/memory_database.h"
#include "storage/store_harness.h"

namespace orrery::storage {
namespace {

// Each slot has a list of two rows on the disk, with its summary and its root.
class WarmUpTest : public testing::Test {
 protected:
  static constexpr SlotId kSlots = 100;
  static constexpr int kLargeRows = 10'000;

  WarmUpTest() {
    const auto disk = database_.OpenShard();
    for (SlotId slot = 0; slot < kSlots; ++slot) {
      disk->Put(Table::kIndex, Summary(slot), "summary");
      disk->Put(Table::kIndex, Root(slot), "root");
      for (const char element : {'a', 'b'}) {
        disk->Put(Table::kRows, Root(slot) + element, "v");
        Count(Root(slot) + element);
      }
    }
    EXPECT_TRUE(disk->Commit(Durability::kDisk).ok());
  }

  static std::string Summary(SlotId slot) { return WithSlot(slot, KeyPrefix(0, "list")); }
  static std::string Root(SlotId slot) { return Summary(slot) + static_cast<char>(RowTag::kList); }

  // Gives the list of slot 0 this many more rows.
  void Lengthen(int rows) {
    const auto disk = database_.OpenShard();
    for (int i = 0; i < rows; ++i) {
      disk->Put(Table::kRows, Root(0) + std::to_string(i), "v");
      Count(Root(0) + std::to_string(i));
    }
    EXPECT_TRUE(disk->Commit(Durability::kDisk).ok());
  }
  void Count(std::string_view key) {
    totals_[LeadingSlot(key)].Add(RowHash(key.substr(kSlotPrefixBytes), "v"));
  }
  void Start() {
    store_ = std::make_unique<ResidentStore>(database_.OpenShard(), JournalId(), limits_);
    ASSERT_TRUE(store_->Recover().ok());
    store_->BeginWarmUp(
        [this](SlotId slot) { return slot < kSlots ? std::optional(totals_[slot]) : std::nullopt; });
    store_->Tick();
  }
  void TickUntil(const std::function<bool()>& holds) {
    for (int tick = 0; tick < 10'000 && !holds(); ++tick) store_->Tick();
    ASSERT_TRUE(holds());
  }
  void Finish() {
    TickUntil([this] { return Numbers()["row_cache_slots_to_load"] == 0; });
  }
  // Stops when memory has the large slot's last rows, but not its first.
  void StartWithALargeSlot() {
    limits_.warmed_bytes_per_tick = 50'000;
    Lengthen(kLargeRows);
    Start();
    TickUntil([this] { return !store_->Lacks(Table::kRows, Root(0) + "b"); });
    ASSERT_TRUE(store_->Lacks(Table::kRows, Root(0) + "0"));
  }
  std::string ReadRowEvictedBetweenTwoSteps() {
    limits_.memory_bytes = 3'000'000;
    StartWithALargeSlot();
    for (int i = 0; i < 100; ++i) {
      store_->Put(Table::kRows, Root(kSlots) + std::to_string(i), std::string(100'000, 'x'));
      EXPECT_TRUE(store_->Commit(Durability::kMemory).ok());
    }
    Finish();
    return ReadOne(*store_, Table::kRows, Root(0) + "b");
  }
  size_t WarmSlots() const {
    size_t count = 0;
    for (SlotId slot = 0; slot < kSlots; ++slot) count += store_->MayLack(slot) ? 0 : 1;
    return count;
  }
  std::map<std::string, uint64_t> Numbers() {
    std::map<std::string, uint64_t> numbers;
    store_->DoChores();
    store_->AddNumbers(&numbers);
    return numbers;
  }

  std::array<RowTotals, kSlots> totals_;
  ResidentLimits limits_;
  MemoryDatabase database_;
  std::unique_ptr<ResidentStore> store_;
};

TEST_F(WarmUpTest, NeitherStoredNorNewKeysNeedTheDisk) {
  Start();
  EXPECT_EQ(WarmSlots(), kSlots);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Root(3) + "a"), "v");
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Root(3) + "c"), "(none)");
  EXPECT_EQ(ReadOne(*store_, Table::kIndex, Root(3)), "root");
  EXPECT_EQ(Numbers()["row_cache_misses"], 0U);
}

TEST_F(WarmUpTest, SlotsWhoseWalksMissSomethingStayCold) {
  database_.SkipInWalks(Table::kRows, Root(1) + "b");
  database_.SkipInWalks(Table::kIndex, Summary(2));
  database_.SkipInWalks(Table::kIndex, Root(3));
  database_.CorruptValue(Table::kRows, Root(4) + "b");
  Start();
  EXPECT_EQ(WarmSlots(), kSlots - 4U);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Root(1) + "b"), "v");
  EXPECT_EQ(ReadOne(*store_, Table::kIndex, Summary(2)), "summary");
  EXPECT_EQ(ReadOne(*store_, Table::kIndex, Root(3)), "root");
  EXPECT_FALSE(store_->View(Table::kRows, Root(4) + "b").ok());
}

TEST_F(WarmUpTest, KeepsItsPaceAndLeavesRoom) {
  limits_.warmed_bytes_per_tick = 100'000;
  limits_.memory_bytes = 40'000;
  Start();
  const size_t per_tick = WarmSlots();
  EXPECT_GT(per_tick, 0U);
  EXPECT_EQ(Numbers()["row_cache_slots_to_load"], kSlots - per_tick);
  Finish();
  EXPECT_GT(WarmSlots(), 3 * per_tick);
  EXPECT_LT(WarmSlots(), kSlots);
  EXPECT_LT(Numbers()["row_cache_bytes"], limits_.memory_bytes);
}

TEST_F(WarmUpTest, ALargeSlotComesLastAndInSteps) {
  StartWithALargeSlot();
  EXPECT_EQ(WarmSlots(), kSlots - 1U);
  Finish();
  EXPECT_EQ(WarmSlots(), kSlots);
  for (int i = 0; i < kLargeRows; ++i)
    ASSERT_EQ(ReadOne(*store_, Table::kRows, Root(0) + std::to_string(i)), "v");
  EXPECT_EQ(Numbers()["row_cache_misses"], 0U);
}

TEST_F(WarmUpTest, ALargeSlotIsLoadedUnderSteadyWrites) {
  limits_.record_ticks = 1;
  StartWithALargeSlot();
  TickUntil([this] {
    store_->Put(Table::kRows, Root(0) + "b", "v");
    store_->DoChores();
    EXPECT_TRUE(store_->Commit(Durability::kMemory).ok());
    return Numbers()["row_cache_slots_to_load"] == 0;
  });
  EXPECT_EQ(WarmSlots(), kSlots);
}

TEST_F(WarmUpTest, ASlotWithManyRecoveredRowsIsLoaded) {
  limits_.record_ticks = SIZE_MAX;  // no other checkpoint helps
  Start();
  for (int i = 0; i < 2 * kLargeRows; ++i) {
    store_->Put(Table::kRows, Root(0) + std::to_string(i), "v");
    Count(Root(0) + std::to_string(i));
  }
  ASSERT_TRUE(store_->Commit(Durability::kDisk).ok());
  Start();
  TickUntil([this] {
    EXPECT_TRUE(store_->Commit(Durability::kMemory).ok());
    return Numbers()["row_cache_slots_to_load"] == 0;
  });
  EXPECT_EQ(WarmSlots(), kSlots);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Root(0) + "0"), "v");
}

TEST_F(WarmUpTest, ARowDeletedBetweenTwoStepsStaysDeleted) {
  StartWithALargeSlot();
  store_->Delete(Table::kRows, Root(0) + "0");
  --totals_[0].rows;
  totals_[0].digest -= RowHash(Root(0).substr(kSlotPrefixBytes) + "0", "v");
  ASSERT_TRUE(store_->Commit(Durability::kMemory).ok());
  store_->CheckpointAll();
  Finish();
  EXPECT_EQ(WarmSlots(), kSlots);
  EXPECT_EQ(ReadOne(*store_, Table::kRows, Root(0) + "0"), "(none)");
}

TEST_F(WarmUpTest, ARowEvictedBetweenTwoStepsIsStillFound) {
  EXPECT_EQ(ReadRowEvictedBetweenTwoSteps(), "v");
}

#ifdef ORRERY_MUTATIONS
using WarmUpDeathTest = WarmUpTest;

TEST_F(WarmUpDeathTest, ARowIsLostIfEvictionsAreIgnored) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto run = [this] {
    EnableMutation("slot-complete-despite-evictions");
    std::cerr << ReadRowEvictedBetweenTwoSteps() << std::endl;
    std::_Exit(1);
  };
  EXPECT_DEATH(run(), "none");
}
#endif

}  // namespace
}  // namespace orrery::storage
