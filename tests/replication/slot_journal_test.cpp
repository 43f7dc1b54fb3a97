#include "replication/replica/slot_journal.h"

#include <gtest/gtest.h>

#include <map>

#include "orrery/base/big_endian.h"
#include "orrery/base/codec.h"
#include "orrery/storage/row_key.h"
#include "replication/test_replica.h"
#include "storage/memory_database.h"

namespace orrery::replication {
namespace {

using storage::Table;

class SlotJournalTest : public testing::Test {
 protected:
  // These two write as version 0.2 does.
  void SaveRecord(const std::map<SlotId, std::string>& states) {
    std::string key("\xff\xff\0\3", 4);
    AppendBigEndian(++sequence_, 8, &key);
    std::string record;
    Encoder out(&record);
    for (const auto& [slot, state] : states) {
      out.PutU16(slot);
      out.PutBytes(state);
    }
    store_->Put(Table::kSlots, key, record);
    ASSERT_TRUE(store_->Commit(storage::Durability::kDisk).ok());
  }
  void SaveOwn(SlotId slot, const std::string& state) {
    store_->Put(Table::kSlots, storage::SlotPrefix(slot), static_cast<char>(sequence_) + state);
    ASSERT_TRUE(store_->Commit(storage::Durability::kDisk).ok());
  }

  std::map<SlotId, std::string> Many(const std::string& state) {
    std::map<SlotId, std::string> states;
    for (SlotId slot = 10; slot < 20; ++slot) states[slot] = state;
    return states;
  }

  std::string Loaded(SlotId slot) {
    const auto bytes = store_->Get(Table::kSlots, storage::SlotPrefix(slot));
    EXPECT_TRUE(bytes.ok());
    if (!bytes.ok() || !*bytes) return "";
    const auto own = ParseOwnEntry(**bytes);
    return own ? std::string(own->state) : "damaged";
  }

  size_t Records() {
    size_t records = 0;
    for (auto cursor = store_->Scan(Table::kSlots, "\xff\xff"); cursor->Valid(); cursor->Next()) ++records;
    return records;
  }

  storage::MemoryDatabase database_;
  std::unique_ptr<storage::RowStore> store_ = database_.OpenShard();
  uint64_t sequence_ = 0;
};

TEST_F(SlotJournalTest, FoldingMovesTheStatesToTheirOwnEntries) {
  SaveRecord(Many("first"));
  EXPECT_EQ(Records(), 1u);
  EXPECT_EQ(Loaded(10), "");
  ASSERT_TRUE(FoldSlotJournals(store_.get()).ok());
  EXPECT_EQ(Records(), 0u);
  EXPECT_EQ(Loaded(10), "first");
  EXPECT_EQ(Loaded(19), "first");
}

TEST_F(SlotJournalTest, NewerOwnValueWinsOverTheJournal) {
  SaveRecord(Many("first"));
  SaveOwn(12, "second");
  ASSERT_TRUE(FoldSlotJournals(store_.get()).ok());
  EXPECT_EQ(Loaded(12), "second");
  EXPECT_EQ(Loaded(13), "first");
}

TEST_F(SlotJournalTest, NewerJournalRecordWinsOverTheOwnValue) {
  SaveOwn(12, "first");
  SaveRecord(Many("second"));
  ASSERT_TRUE(FoldSlotJournals(store_.get()).ok());
  EXPECT_EQ(Loaded(12), "second");
}

TEST_F(SlotJournalTest, AfterASkippedRecordEverySlotIsDamaged) {
  SaveRecord(Many("first"));
  SaveRecord(Many("second"));
  std::string last;
  for (auto cursor = store_->Scan(Table::kSlots, "\xff\xff"); cursor->Valid(); cursor->Next())
    last = cursor->key();
  database_.SkipInWalks(Table::kSlots, last);
  ASSERT_TRUE(FoldSlotJournals(store_.get()).ok());
  EXPECT_EQ(Loaded(10), "damaged");
}

TEST_F(SlotJournalTest, SlotWithKeysIsLoadedAlthoughTheWalkSkipsItsState) {
  constexpr SlotId kSlot = 7;
  NoObserver observer;
  SlotTable before(store_.get(), &observer, size_t{1} << 20);
  causality::Event event;
  event.slot = kSlot;
  event.dot = {{NodeId{1}, 1}, 1};
  ASSERT_TRUE(before.Apply(event, nullptr).ok());
  store_->Put(Table::kCounts, storage::WithSlot(kSlot, storage::DbPrefix(0)), "\1");
  std::vector<SlotId> touched;
  before.SaveTouched(&touched);
  ASSERT_TRUE(store_->Commit(storage::Durability::kDisk).ok());
  database_.SkipInWalks(Table::kSlots, storage::SlotPrefix(kSlot));

  SlotTable after(store_.get(), &observer, size_t{1} << 20);
  std::vector<std::pair<SlotId, Status>> corrupt;
  ASSERT_TRUE(after.LoadAll([](SlotId) { return true; }, &corrupt).ok());
  EXPECT_TRUE(after.At(kSlot).clock().Covers(event.dot));
}

TEST_F(SlotJournalTest, AfterAnUnreadableRecordEverySlotIsDamaged) {
  SaveRecord(Many("first"));
  auto cursor = store_->Scan(Table::kSlots, "\xff\xff");
  const std::string key(cursor->key());
  const std::string value(cursor->value());
  cursor.reset();
  store_->Put(Table::kSlots, key, value.substr(0, value.size() - 2));
  ASSERT_TRUE(store_->Commit(storage::Durability::kDisk).ok());
  ASSERT_TRUE(FoldSlotJournals(store_.get()).ok());
  EXPECT_EQ(Records(), 0u);
  EXPECT_EQ(Loaded(10), "damaged");
  EXPECT_EQ(Loaded(4000), "damaged");
}

}  // namespace
}  // namespace orrery::replication
