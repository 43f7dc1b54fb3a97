#include <gtest/gtest.h>

#include <map>
#include <string>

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

  WarmUpTest() {
    const auto disk = database_.OpenShard();
    for (SlotId slot = 0; slot < kSlots; ++slot) {
      disk->Put(Table::kIndex, Summary(slot), "summary");
      disk->Put(Table::kIndex, Root(slot), "root");
      for (const char element : {'a', 'b'}) disk->Put(Table::kRows, Root(slot) + element, "v");
    }
    EXPECT_TRUE(disk->Commit(Durability::kDisk).ok());
  }

  static std::string Summary(SlotId slot) { return WithSlot(slot, KeyPrefix(0, "list")); }
  static std::string Root(SlotId slot) { return Summary(slot) + static_cast<char>(RowTag::kList); }

  void Start() {
    RowTotals totals;
    for (const char element : {'a', 'b'})
      totals.Add(RowHash(Root(0).substr(kSlotPrefixBytes) + element, "v"));
    store_ = std::make_unique<ResidentStore>(database_.OpenShard(), JournalId(), limits_);
    ASSERT_TRUE(store_->Recover().ok());
    store_->BeginWarmUp(
        [totals](SlotId slot) { return slot < kSlots ? std::optional(totals) : std::nullopt; });
    store_->Tick();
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
  limits_.warmed_bytes_per_tick = 1;
  limits_.memory_bytes = 40'000;
  Start();
  const size_t per_tick = WarmSlots();
  EXPECT_EQ(Numbers()["row_cache_slots_to_load"], kSlots - per_tick);
  for (int tick = 0; tick < kSlots; ++tick) store_->Tick();
  EXPECT_GT(WarmSlots(), 3 * per_tick);
  EXPECT_LT(WarmSlots(), kSlots);
  EXPECT_LT(Numbers()["row_cache_bytes"], limits_.memory_bytes);
  EXPECT_EQ(Numbers()["row_cache_slots_to_load"], 0U);
}

}  // namespace
}  // namespace orrery::storage
