// A transaction stages its changes once it has touched many rows. That must not change its event.

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "orrery/storage/row_key.h"
#include "orrery/types/collection_key.h"
#include "orrery/types/derived_index.h"
#include "orrery/types/element.h"
#include "orrery/types/stream_type.h"
#include "orrery/types/string_type.h"
#include "orrery/types/zset_type.h"
#include "storage/batch/buffered_row_store.h"
#include "storage/staged_changes.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using storage::Transaction;

class StagingTypeTest : public testing::Test {
 protected:
  StagingTypeTest() {
    plain_.set_observer(&index_);
    staged_.set_observer(&index_);
  }

  static CollectionKey Hash(Transaction& transaction) { return {&transaction, 0, "key", KeyType::kHash}; }
  static void Stage(Transaction& transaction) {
    for (int i = 0; i < 40; ++i) StringKey(&transaction, 1, std::to_string(i)).exists();
    transaction.NextCommand();
  }
  static void RandomCommand(Transaction& transaction, std::mt19937* random) {
    const std::string field = std::to_string((*random)() % 4), value = std::to_string((*random)() % 100);
    const uint64_t kind = (*random)() % 8;
    if (kind < 3) {
      Hash(transaction).Put(field, value);
    } else if (kind < 6) {
      Hash(transaction).Erase(field);
    } else if (kind == 6) {
      Hash(transaction).Add(field, [&](std::string_view /*old_sum*/) { return std::string(value); });
    } else {
      Hash(transaction).Remove();
    }
  }

  DerivedIndex index_;
  TestSlot plain_, staged_;
};

TEST_F(StagingTypeTest, LeavesTheSameRowsAndTheSameEvent) {
  for (uint32_t seed = 0; seed < 500; ++seed) {
    const auto run = [seed](TestSlot& slot, bool stages) {
      return slot.Run([&](Transaction& transaction) {
        std::mt19937 random(seed);
        Hash(transaction).Put("always", std::to_string(seed));
        for (int i = 0; i < 12; ++i) {
          stages ? Stage(transaction) : transaction.NextCommand();
          RandomCommand(transaction, &random);
        }
      });
    };
    ASSERT_EQ(run(plain_, false), run(staged_, true)) << seed;
    ASSERT_EQ(plain_.Dump(storage::Table::kRows), staged_.Dump(storage::Table::kRows)) << seed;
    ASSERT_EQ(plain_.Dump(storage::Table::kIndex), staged_.Dump(storage::Table::kIndex)) << seed;
  }
}

TEST_F(StagingTypeTest, SparedRowsAreErasedBeforeOrAfterTheirScope) {
  const std::string prefix = storage::TagPrefix(0, "key", storage::RowTag::kHash);
  const auto without_prefix = [&](std::string_view field) {
    return std::string(
        std::string_view(ElementRowKey(prefix, storage::RowTag::kHash, field)).substr(prefix.size()));
  };
  for (TestSlot* slot : {&plain_, &staged_}) {
    slot->Run([](Transaction& transaction) {
      for (const char* field : {"before", "after", "kept", "other"}) Hash(transaction).Put(field, "v");
    });
  }
  plain_.Run([](Transaction& transaction) {
    for (const char* field : {"before", "after", "other"}) Hash(transaction).Erase(field);
  });
  staged_.Run([&](Transaction& transaction) {
    Hash(transaction).Erase("before");
    Stage(transaction);
    transaction.RemoveAllBut(prefix,
                             {without_prefix("before"), without_prefix("after"), without_prefix("kept")});
    Hash(transaction).Erase("after");
    Stage(transaction);
  });
  EXPECT_EQ(staged_.Dump(storage::Table::kRows), plain_.Dump(storage::Table::kRows));
}

// A scope drops the past of the row, so only the stored row shows that its deletion is needed.
TEST_F(StagingTypeTest, StoredRowStaysHiddenAfterAChangeAndAScope) {
  const std::string prefix = storage::TagPrefix(0, "key", storage::RowTag::kHash);
  const std::string row_key(std::string_view(ElementRowKey(prefix, storage::RowTag::kHash, "f")));
  staged_.Run([](Transaction& transaction) { Hash(transaction).Put("f", "old"); });
  staged_.Run([&](Transaction& transaction) {
    Hash(transaction).Put("f", "new");
    Stage(transaction);
    transaction.RemoveScope(row_key);
    Stage(transaction);
    Hash(transaction).Put("other", "v");
    Stage(transaction);
    EXPECT_TRUE(transaction.Get(row_key).empty());
  });
}

// A walk over the old rows would notice that one is missing.
TEST_F(StagingTypeTest, WalkOfAKeyThatWasMadeAgainReadsNoOldRow) {
  plain_.Run([](Transaction& transaction) {
    for (int i = 0; i < 1000; ++i) Hash(transaction).Put(std::to_string(i), "old");
  });
  const auto prefix = storage::StoredTagPrefix(plain_.slot(), 0, "key", storage::RowTag::kHash);
  ASSERT_TRUE(plain_.store().Commit(storage::Durability::kMemory).ok());
  plain_.database().SkipInWalks(storage::Table::kRows, ElementRowKey(prefix, storage::RowTag::kHash, "500"));
  plain_.Run([](Transaction& transaction) {
    Hash(transaction).Remove();
    transaction.NextCommand();
    Hash(transaction).Put("f", "new");
    transaction.NextCommand();
    int rows = 0;
    transaction.Scan(storage::TagPrefix(0, "key", storage::RowTag::kHash), {},
                     [&](auto, const auto&) { return ++rows > 0; });
    EXPECT_EQ(rows, 1);
    EXPECT_TRUE(transaction.status().ok());
  });
}

TEST_F(StagingTypeTest, RemovalOfManyStagedRowsPauses) {
  constexpr size_t kRows = 10'000;
  const causality::Dot dot{staged_.actor(), 1};
  storage::StagedChanges changes(staged_.store(), &index_, staged_.slot(), dot);
  const std::string prefix = storage::TagPrefix(0, "key", storage::RowTag::kSet);
  causality::Row row;
  row.cells.push_back({causality::CellKind::kValue, dot, dot.counter, 1, {}, {}});
  for (size_t i = 0; i < kRows; ++i) {
    const std::string row_key = prefix + ElementBytes(storage::RowTag::kSet, std::to_string(i));
    ASSERT_TRUE(changes.ChangeRow(row_key, {}, row, /*keeps_old_row=*/true).ok());
  }
  size_t left = kRows;
  const auto expect_a_small_step = [&] {
    const size_t before = std::exchange(left, 0);
    const std::string stored_prefix = storage::WithSlot(staged_.slot(), prefix);
    for (auto rows = changes.view().Scan(storage::Table::kRows, stored_prefix); rows->Valid(); rows->Next())
      ++left;
    EXPECT_LT(before - left, kRows / 2);
  };
  causality::ScopeRemoval scope;
  scope.prefix = prefix;
  ASSERT_TRUE(changes.RemoveScope(scope, expect_a_small_step).ok());
  expect_a_small_step();
  EXPECT_EQ(left, 0U);
}

TEST_F(StagingTypeTest, RowCountsOnceHoweverOftenItChanges) {
  staged_.Run([](Transaction& transaction) {
    const auto bytes_after = [&](const auto& change) {
      change(Hash(transaction));
      Stage(transaction);
      return transaction.ChangedBytes();
    };
    const auto put = [](CollectionKey hash) { hash.Put("f", std::string(1000, 'v')); };
    const size_t without = bytes_after([](CollectionKey hash) { hash.Put("other", "v"); });
    const size_t once = bytes_after(put);
    EXPECT_EQ(bytes_after(put), once);
    EXPECT_EQ(bytes_after([](CollectionKey hash) { hash.Erase("f"); }), without);
    EXPECT_EQ(bytes_after(put), once);
    transaction.RemoveScope(storage::TagPrefix(0, "key", storage::RowTag::kHash));
    EXPECT_LT(bytes_after([](const CollectionKey&) {}), once - 1000);
  });
}

TEST_F(StagingTypeTest, RowsOfARemovedKeyLeaveNothing) {
  constexpr size_t kFields = 100;
  staged_.Run([](Transaction& transaction) {
    for (size_t i = 0; i < 20 * kFields; ++i) {
      if (i % kFields == 0) Hash(transaction).Remove();
      Hash(transaction).Put(std::to_string(i), "v");
      Stage(transaction);
    }
    const auto& view = dynamic_cast<const storage::BufferedRowStore&>(transaction.store_before());
    EXPECT_LT(view.pending().capacity(), 3 * kFields);
  });
}

TEST_F(StagingTypeTest, KeyCountsOnceHoweverOftenItIsRemoved) {
  staged_.Run([](Transaction& transaction) {
    const auto bytes_after_removal = [&] {
      Hash(transaction).Put("f", "v");
      Stage(transaction);
      transaction.RemoveScope(storage::TagPrefix(0, "key", storage::RowTag::kHash));
      Stage(transaction);
      return transaction.ChangedBytes();
    };
    const size_t once = bytes_after_removal();
    EXPECT_EQ(bytes_after_removal(), once);
  });
}

TEST_F(StagingTypeTest, SortedSetsThatCameAndWentLeaveNothing) {
  constexpr size_t kKeys = 4000;  // more than the observer keeps open
  index_.deferred()->DeferFor(&staged_.store());
  staged_.Run([](Transaction& transaction) {
    for (size_t i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i);
      ZsetKey(&transaction, 0, key).Set("m", 1);
      Stage(transaction);
      ZsetKey(&transaction, 0, key).Erase("m");
      Stage(transaction);
    }
    const auto& view = dynamic_cast<const storage::BufferedRowStore&>(transaction.store_before());
    EXPECT_LT(view.pending().capacity(), kKeys / 4);
  });
}

TEST_F(StagingTypeTest, TemporaryKeysLeaveNothing) {
  constexpr size_t kKeys = 1000;
  staged_.Run([](Transaction& transaction) {
    for (size_t i = 0; i < kKeys; ++i) {
      const std::string key = std::to_string(i);
      ZsetKey(&transaction, 0, key).Set("staged", 1);
      ZsetKey(&transaction, 0, key).ExpireAt(transaction.now_ms() + 1000);
      if (i % 2 == 0) Stage(transaction);
      ZsetKey(&transaction, 0, key).Set("touched", 2);
      ZsetKey(&transaction, 0, key).Remove();
      ASSERT_FALSE(ZsetKey(&transaction, 0, key).exists());
      transaction.NextCommand();
    }
    Stage(transaction);
    EXPECT_EQ(transaction.ChangedBytes(), 0U);
    const auto& view = dynamic_cast<const storage::BufferedRowStore&>(transaction.store_before());
    EXPECT_LT(view.pending().capacity(), kKeys / 4);
  });
  EXPECT_EQ(staged_.Dump(storage::Table::kRows), "");
}

TEST_F(StagingTypeTest, LargeTemporaryKeyLeavesNoScope) {
  for (const bool stages : {false, true}) {
    const auto event = staged_.Run([stages](Transaction& transaction) {
      transaction.NextCommand();
      for (int i = 0; i < (stages ? 1000 : 1); ++i)
        Hash(transaction).Put(std::to_string(i), std::string(100'000, 'v'));
      transaction.NextCommand();
      Hash(transaction).Remove();
      StringKey(&transaction, 0, "result").Set("v", {});
    });
    ASSERT_TRUE(event);
    EXPECT_TRUE(event->scopes.empty());
    EXPECT_EQ(event->changes.size(), 1U);
  }
}

// A key that the store has keeps its scope, and the transaction then takes its own rows back in the same way.
TEST_F(StagingTypeTest, RowsOfAStoredKeyThatIsRemovedLeaveNothing) {
  constexpr size_t kFields = 1000;
  staged_.Run([](Transaction& transaction) { Hash(transaction).Put("old", "v"); });
  staged_.Run([](Transaction& transaction) {
    for (size_t i = 0; i < kFields; ++i) Hash(transaction).Put(std::to_string(i), "v");
    Stage(transaction);
    Hash(transaction).Remove();
    Stage(transaction);
    const auto& view = dynamic_cast<const storage::BufferedRowStore&>(transaction.store_before());
    size_t changes = 0;
    view.pending().ForEachChange([&changes](const auto& /*change*/) { ++changes; });
    EXPECT_LT(changes, 10U);
  });
  EXPECT_EQ(staged_.Dump(storage::Table::kRows), "");
}

TEST_F(StagingTypeTest, TrimmedRowsLeaveNothing) {
  constexpr size_t kEntries = 2000;
  staged_.Run([](Transaction& transaction) {
    StreamKey(&transaction, 0, "key").Create();
    for (size_t i = 1; i <= kEntries; ++i) {
      StreamKey(&transaction, 0, "key").Append(i, 0, "fields");
      if (i % 200 == 0) StreamKey(&transaction, 0, "key").Trim({.keep = 100, .min_id = {}});
      Stage(transaction);
    }
    const auto& view = dynamic_cast<const storage::BufferedRowStore&>(transaction.store_before());
    EXPECT_LT(view.pending().capacity(), kEntries / 4);
  });
}

TEST_F(StagingTypeTest, NotificationsCountLikeChanges) {
  staged_.set_wanted_key_events(static_cast<storage::KeyEventClasses>(storage::KeyEventClass::kKeyMiss));
  staged_.Run([](Transaction& transaction) {
    const std::string key(1000, 'k');
    for (int i = 0; i < 100; ++i)
      transaction.NoteKeyEvent(storage::KeyEventClass::kKeyMiss, "keymiss", 0, key);
    EXPECT_GT(transaction.ChangedBytes(), 100 * key.size());
    transaction.Discard();
    EXPECT_EQ(transaction.ChangedBytes(), 0U);
  });
}

TEST_F(StagingTypeTest, DeadlinesAreListedOnlyAtTheCommit) {
  staged_.Run([](Transaction& transaction) {
    Hash(transaction).Put("f", "v");
    Hash(transaction).ExpireAt(transaction.now_ms() + 1000);
    Stage(transaction);
    EXPECT_FALSE(transaction.ScanDerived(storage::Table::kExpiry, "", "")->Valid());
  });
  EXPECT_NE(staged_.Dump(storage::Table::kExpiry), "");
}

TEST_F(StagingTypeTest, KeysThatCameAndWentLeaveNothing) {
  staged_.Run([](Transaction& transaction) {
    for (int i = 0; i < 100; ++i) {
      const std::string key = std::to_string(i);
      StringKey(&transaction, 0, key).Set("v", {});
      Stage(transaction);
      ASSERT_TRUE(transaction.store_before().HasPending());
      StringKey(&transaction, 0, key).Remove();
      Stage(transaction);
    }
    EXPECT_EQ(transaction.ChangedBytes(), 0u);
    EXPECT_FALSE(transaction.store_before().HasPending());
  });
}

}  // namespace
}  // namespace orrery::types
