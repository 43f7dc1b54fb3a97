#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "orrery/storage/range_removal.h"
#include "orrery/storage/row_key.h"
#include "storage/store_harness.h"

// The contract of RowStore (row_store.h), tested with both implementations.
namespace orrery::storage {
namespace {

using std::string_literals::operator""s;

struct Implementation {
  const char* name;
  std::unique_ptr<StoreHarness> (*make)();
};

class RowStoreContract : public testing::TestWithParam<Implementation> {
 protected:
  RowStoreContract() : harness_(GetParam().make()) {}

  RowStore& store() { return harness_->shard(); }
  void PutCommitted(const Rows& rows, Durability durability = Durability::kMemory) {
    for (const auto& [key, value] : rows) store().Put(Table::kRows, key, value);
    ASSERT_TRUE(store().Commit(durability).ok());
  }

  std::unique_ptr<StoreHarness> harness_;
};

INSTANTIATE_TEST_SUITE_P(Stores, RowStoreContract,
                         testing::Values(Implementation{"Memory", MakeMemoryHarness},
                                         Implementation{"RocksDb", MakeRocksHarness}),
                         [](const auto& instance) { return instance.param.name; });

// Pending changes

TEST_P(RowStoreContract, OnlyTheirOwnStoreShowsPendingChanges) {
  store().Put(Table::kSlots, "a", "1");
  EXPECT_TRUE(store().HasPending());
  EXPECT_EQ(ReadOne(store(), Table::kSlots, "a"), "1");
  EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "(none)");
  EXPECT_EQ(ReadOne(harness_->shard(1), Table::kSlots, "a"), "(none)");

  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  EXPECT_FALSE(store().HasPending());
  EXPECT_EQ(ReadOne(store(), Table::kSlots, "a"), "1");
  EXPECT_EQ(ReadOne(harness_->shard(1), Table::kSlots, "a"), "1");
}

TEST_P(RowStoreContract, LastChangeOfAKeyWins) {
  PutCommitted({{"a", "old"}, {"b", "old"}});
  store().Delete(Table::kRows, "a");
  EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "(none)");
  store().Put(Table::kRows, "a", "new");
  store().Put(Table::kRows, "b", "new");
  store().Delete(Table::kRows, "b");
  store().Delete(Table::kRows, "never there");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "new");
    EXPECT_EQ(ReadOne(store(), Table::kRows, "b"), "(none)");
    ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  }
}

TEST_P(RowStoreContract, KeepsAnyBytes) {
  const Rows rows = {
      {"", "empty key"}, {"\0"s, ""}, {"\0\xff"s, "\0\0"s}, {"\xff\xff"s, std::string(300000, 'x')}};
  PutCommitted(rows);
  EXPECT_EQ(ReadAll(store(), Table::kRows), rows);
  EXPECT_EQ(ReadOne(store(), Table::kRows, "\0"s), "");
  harness_->Restart();
  EXPECT_EQ(ReadAll(store(), Table::kRows), rows);
}

TEST_P(RowStoreContract, TakesOverValuesOfAnySize) {
  std::map<std::string, std::string> rows;
  for (const size_t size : {0, 1, 512, 513, 100'000, 3'000'000, 10}) {
    const std::string value(size, 'x');
    store().PutOwned(Table::kRows, std::to_string(size), value);
    rows[std::to_string(size)] = value;
    EXPECT_TRUE(ReadOne(store(), Table::kRows, std::to_string(size)) == value);
    if (size != 100'000) continue;
    ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  }
  store().PutOwned(Table::kRows, "1", std::string(5000, 'y'));
  rows["1"] = std::string(5000, 'y');
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  store().PutOwned(Table::kRows, "3000000", "short");
  rows["3000000"] = "short";
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  const Rows expected(rows.begin(), rows.end());
  EXPECT_TRUE(ReadAll(store(), Table::kRows) == expected);
  harness_->Restart();
  EXPECT_TRUE(ReadAll(store(), Table::kRows) == expected);
}

TEST_P(RowStoreContract, TablesAreSeparate) {
  for (size_t i = 0; i < kTableCount; ++i) store().Put(static_cast<Table>(i), "key", std::to_string(i));
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  store().DeletePrefix(Table::kIndex, "");
  for (size_t i = 0; i < kTableCount; ++i) {
    const auto table = static_cast<Table>(i);
    EXPECT_EQ(ReadOne(store(), table, "key"), table == Table::kIndex ? "(none)" : std::to_string(i));
  }
}

// Walks

TEST_P(RowStoreContract, WalkFindsAKeyPutAmongManyPendingDeletions) {
  PutCommitted({{"aa900", "1"}});
  for (int i = 100; i < 200; ++i) store().Delete(Table::kRows, "aa" + std::to_string(i));
  for (int walk = 0; walk < 2; ++walk)
    EXPECT_EQ(ReadAll(store(), Table::kRows, "aa"), (Rows{{"aa900", "1"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, "aa1"), Rows());
  store().Put(Table::kRows, "aa150", "2");
  EXPECT_EQ(ReadAll(store(), Table::kRows, "aa"), (Rows{{"aa150", "2"}, {"aa900", "1"}}));
}

TEST_P(RowStoreContract, WalkMergesPendingWithCommitted) {
  PutCommitted({{"a", "1"}, {"c", "1"}, {"e", "1"}, {"g", "1"}});
  store().Put(Table::kRows, "b", "2");
  store().Put(Table::kRows, "c", "2");
  store().Delete(Table::kRows, "e");
  store().Delete(Table::kRows, "f");
  store().Put(Table::kRows, "h", "2");
  const Rows expected = {{"a", "1"}, {"b", "2"}, {"c", "2"}, {"g", "1"}, {"h", "2"}};
  EXPECT_EQ(ReadAll(store(), Table::kRows), expected);
  // The next walk includes a change that was made after the first one.
  store().Put(Table::kRows, "a", "3");
  EXPECT_EQ(ReadAll(store(), Table::kRows, "a"), (Rows{{"a", "3"}}));
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  EXPECT_EQ(ReadAll(store(), Table::kRows).size(), 5u);
}

TEST_P(RowStoreContract, WalkKeepsToItsPrefixAndStartsAtFrom) {
  PutCommitted({{"a", "0"}, {"ab", "1"}, {"ab1", "2"}, {"ac", "3"}});
  store().Put(Table::kRows, "ab0", "4");
  store().Put(Table::kRows, "b", "5");
  EXPECT_EQ(ReadAll(store(), Table::kRows, "ab"), (Rows{{"ab", "1"}, {"ab0", "4"}, {"ab1", "2"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, "ab", "ab0"), (Rows{{"ab0", "4"}, {"ab1", "2"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, "ab", "ab01"), (Rows{{"ab1", "2"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, "ab", "ab2"), Rows{});
  EXPECT_EQ(ReadAll(store(), Table::kRows, "x"), Rows{});
}

TEST_P(RowStoreContract, WalkHandlesPrefixesWithoutAnEnd) {
  PutCommitted({{"\xfe", "1"}, {"\xff", "2"}, {"\xff\xff", "3"}, {"\xff\xff\x01", "4"}});
  EXPECT_EQ(ReadAll(store(), Table::kRows, "\xff\xff"), (Rows{{"\xff\xff", "3"}, {"\xff\xff\x01", "4"}}));
  store().DeletePrefix(Table::kRows, "\xff\xff");
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"\xfe", "1"}, {"\xff", "2"}}));
}

TEST_P(RowStoreContract, WalkOfLongPrefixesFindsWhatIsInFilesAndInMemory) {
  const std::string group = "123456789";  // as long as the prefixes in the filters
  PutCommitted({{group + "a", "1"}, {group + "b", "1"}, {"12345678", "short"}});
  harness_->Restart();
  PutCommitted({{group + "c", "2"}});
  EXPECT_EQ(ReadAll(store(), Table::kRows, group),
            (Rows{{group + "a", "1"}, {group + "b", "1"}, {group + "c", "2"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, group + "b"), (Rows{{group + "b", "1"}}));
  EXPECT_EQ(ReadAll(store(), Table::kRows, "123456780"), Rows{});
  EXPECT_EQ(ReadAll(store(), Table::kRows, "12345678").size(), 4u);
}

TEST_P(RowStoreContract, ReadsDoNotDisturbAWalk) {
  PutCommitted({{"a", "1"}, {"b", "2"}, {"c", "3"}});
  store().Put(Table::kRows, "bb", "pending");
  const auto cursor = store().Scan(Table::kRows, "");
  Rows seen;
  for (; cursor->Valid(); cursor->Next()) {
    EXPECT_EQ(ReadOne(store(), Table::kRows, "c"), "3");
    EXPECT_EQ(ReadAll(store(), Table::kRows).size(), 4u);
    seen.emplace_back(cursor->key(), cursor->value());
  }
  EXPECT_EQ(seen, (Rows{{"a", "1"}, {"b", "2"}, {"bb", "pending"}, {"c", "3"}}));
}

// Deleted prefixes

TEST_P(RowStoreContract, DeletePrefixDeletesCommittedAndPendingButNotLaterKeys) {
  PutCommitted({{"k", "1"}, {"k1", "1"}, {"k2", "1"}, {"l", "1"}});
  store().Put(Table::kRows, "k3", "2");
  store().DeletePrefix(Table::kRows, "k");
  store().Put(Table::kRows, "k2", "3");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"k2", "3"}, {"l", "1"}}));
    EXPECT_EQ(ReadOne(store(), Table::kRows, "k1"), "(none)");
    EXPECT_EQ(ReadOne(store(), Table::kRows, "k2"), "3");
    EXPECT_EQ(ReadOne(store(), Table::kRows, "k3"), "(none)");
    ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  }
}

TEST_P(RowStoreContract, DeletedPrefixesMayContainEachOther) {
  PutCommitted({{"a", "1"}, {"ab", "1"}, {"abc", "1"}, {"b", "1"}});
  store().DeletePrefix(Table::kRows, "ab");
  store().Put(Table::kRows, "abc", "2");
  store().DeletePrefix(Table::kRows, "abc");
  store().Put(Table::kRows, "abx", "3");
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}, {"abx", "3"}, {"b", "1"}}));
  store().DeletePrefix(Table::kRows, "a");
  store().Put(Table::kRows, "abcd", "4");
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"abcd", "4"}, {"b", "1"}}));
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"abcd", "4"}, {"b", "1"}}));
}

TEST_P(RowStoreContract, DeletePrefixStopsAtItsEnd) {
  for (uint64_t i = 0; i < 20'000; ++i) store().Put(Table::kRows, NumberedKey(i), "old");
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  store().Put(Table::kRows, NumberedKey(7), "pending");
  store().DeletePrefix(Table::kRows, "row", NumberedKey(19'999));
  store().Put(Table::kRows, NumberedKey(7), "later");
  const Rows left = {{NumberedKey(7), "later"}, {NumberedKey(19'999), "old"}};
  EXPECT_EQ(ReadAll(store(), Table::kRows), left);
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  EXPECT_EQ(ReadOne(store(), Table::kRows, NumberedKey(19'998)), "(none)");
  harness_->Restart();
  EXPECT_EQ(ReadAll(store(), Table::kRows), left);
}

TEST_P(RowStoreContract, DeletePrefixDeletesManyRowsAtOnce) {
  Rows rows;
  for (int i = 0; i < 3000; ++i) rows.emplace_back("slot 1, row " + std::to_string(10000 + i), "value");
  rows.emplace_back("slot 2, row 1", "value");
  PutCommitted(rows);
  EXPECT_EQ(ReadOne(store(), Table::kRows, rows[7].first), "value");
  store().DeletePrefix(Table::kRows, "slot 1");
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"slot 2, row 1", "value"}}));
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  EXPECT_EQ(ReadOne(store(), Table::kRows, rows[7].first), "(none)");
  harness_->CutPower();
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"slot 2, row 1", "value"}}));
}

// One long run of deletions, then many short ones. The second walk meets them after their commit.
TEST_P(RowStoreContract, WalkInPartsStopsAmongDeletedKeys) {
  Rows rows, left;
  for (uint64_t i = 0; i < 10'000; ++i) rows.emplace_back(NumberedKey(i), "value");
  PutCommitted(rows);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i >= 5'000 && i % 50 == 0) {
      left.push_back(rows[i]);
    } else {
      store().Delete(Table::kRows, rows[i].first);
    }
  }
  const bool keeps_deleted_keys = GetParam().make == MakeRocksHarness;
  for (const bool is_pending : {true, false}) {
    size_t stops = 0;
    EXPECT_EQ(ReadInParts(store(), Table::kRows, "row", 100, &stops), left);
    EXPECT_GT(stops, is_pending || keeps_deleted_keys ? 60U : 0U);
    EXPECT_EQ(ReadAll(store(), Table::kRows, "row"), left);
    ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  }
}

// RocksDB's walks need a guard once it has a range deletion.
TEST_P(RowStoreContract, WalkInPartsFindsAllKeysBesideADeletedRange) {
  Rows rows, left;
  for (uint64_t i = 0; i < 15'000; ++i) rows.emplace_back(NumberedKey(i), "value");
  PutCommitted(rows);
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i % 3'000 == 0 || (i > 12'000 && i % 50 == 0)) {
      left.push_back(rows[i]);
    } else {
      store().Delete(Table::kRows, rows[i].first);
    }
  }
  for (auto& [key, value] : rows) key.insert(0, "other ");
  PutCommitted(rows);
  store().DeletePrefix(Table::kRows, "other ");
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  size_t stops = 0;
  EXPECT_EQ(ReadInParts(store(), Table::kRows, "row", 100, &stops), left);
  EXPECT_GE(stops, GetParam().make == MakeRocksHarness ? 100U : 0U);
  EXPECT_EQ(ReadInParts(store(), Table::kRows, "other ", 100), Rows());
}

// A store remembers the deleted keys that it has passed, and would not stop among them again.
TEST_P(RowStoreContract, RemovalOfARangeDoesNotPassAllDeletedKeysBehindIt) {
  constexpr SlotId kOwnSlot = 1;
  Rows rows;
  for (uint64_t i = 0; i < 30'000; ++i) rows.emplace_back(WithSlot(kOwnSlot, NumberedKey(i)), "value");
  PutCommitted(rows);
  for (const auto& [key, value] : rows) store().Delete(Table::kRows, key);
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  const auto on_removal = [](std::string_view, const StoredRow&) {
    return Status::Invalid("no row is left");
  };
  EXPECT_TRUE(RemoveRange(kOwnSlot, {"row", {}, NumberedKey(10)}, &store(), on_removal).ok());
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  size_t stops = 0;
  EXPECT_EQ(ReadInParts(store(), Table::kRows, WithSlot(kOwnSlot, "row"), 100, &stops), Rows());
  EXPECT_GE(stops, GetParam().make == MakeRocksHarness ? 100U : 0U);
}

// Snapshots

TEST_P(RowStoreContract, SnapshotStaysAsItWas) {
  PutCommitted({{"a", "1"}, {"b", "1"}, {"d", "1"}});
  const auto first = store().TakeSnapshot();
  store().Put(Table::kRows, "a", "2");
  store().Delete(Table::kRows, "b");
  store().Put(Table::kRows, "c", "2");
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  const auto second = store().TakeSnapshot();
  harness_->shard(1).DeletePrefix(Table::kRows, "");
  ASSERT_TRUE(harness_->shard(1).Commit(Durability::kDisk).ok());

  EXPECT_EQ(ReadAll(first->Scan(Table::kRows, "")), (Rows{{"a", "1"}, {"b", "1"}, {"d", "1"}}));
  EXPECT_EQ(ReadAll(first->Scan(Table::kRows, "", "b")), (Rows{{"b", "1"}, {"d", "1"}}));
  EXPECT_EQ(*first->Get(Table::kRows, "b"), "1");
  EXPECT_EQ(*first->Get(Table::kRows, "c"), std::nullopt);
  EXPECT_EQ(ReadAll(second->Scan(Table::kRows, "")), (Rows{{"a", "2"}, {"c", "2"}, {"d", "1"}}));
  EXPECT_EQ(ReadAll(harness_->shard(1), Table::kRows), Rows{});
}

TEST_P(RowStoreContract, WalkOfASnapshotContinuesDuringCommits) {
  PutCommitted({{"a", "1"}, {"b", "1"}, {"c", "1"}});
  const auto snapshot = store().TakeSnapshot();
  const auto cursor = snapshot->Scan(Table::kRows, "");
  for (const char* key : {"a", "b", "c"}) {
    // This must change neither the cursor's current row nor the rows that follow.
    PutCommitted({{"a", "2"}, {"b", "2"}, {"bb", "2"}}, Durability::kDisk);
    store().DeletePrefix(Table::kRows, "");
    ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
    ASSERT_TRUE(cursor->Valid());
    EXPECT_EQ(cursor->key(), key);
    EXPECT_EQ(cursor->value(), "1");
    cursor->Next();
  }
  EXPECT_FALSE(cursor->Valid());
  EXPECT_TRUE(cursor->status().ok());
}

// Durability

TEST_P(RowStoreContract, RestartKeepsWhatIsCommitted) {
  PutCommitted({{"a", "1"}});
  store().Put(Table::kRows, "b", "pending");
  harness_->Restart();
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}}));
}

TEST_P(RowStoreContract, PowerFailureLosesOnlyUnsyncedCommits) {
  PutCommitted({{"a", "1"}}, Durability::kMemory);
  harness_->shard(1).Put(Table::kRows, "b", "1");
  ASSERT_TRUE(harness_->shard(1).Commit(Durability::kMemory).ok());
  PutCommitted({{"c", "1"}}, Durability::kDisk);  // also syncs all earlier commits, even of the other shard
  PutCommitted({{"a", "2"}, {"d", "2"}}, Durability::kMemory);
  harness_->CutPower();
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}, {"b", "1"}, {"c", "1"}}));
}

TEST_P(RowStoreContract, PowerFailureNeverLosesPartOfACommit) {
  const auto put_everywhere = [&](const std::string& value) {
    for (size_t i = 0; i < kTableCount; ++i) store().Put(static_cast<Table>(i), "key", value);
  };
  put_everywhere("synced");
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  put_everywhere("not synced");
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  harness_->CutPower();
  for (size_t i = 0; i < kTableCount; ++i)
    EXPECT_EQ(ReadOne(store(), static_cast<Table>(i), "key"), "synced");
}

TEST_P(RowStoreContract, EmptyCommitToDiskSyncsEarlierCommits) {
  EXPECT_TRUE(store().Commit(Durability::kMemory).ok());
  EXPECT_TRUE(store().Commit(Durability::kDisk).ok());
  PutCommitted({{"a", "1"}}, Durability::kMemory);
  ASSERT_TRUE(store().Commit(Durability::kDisk).ok());
  harness_->CutPower();
  EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "1");
}

TEST_P(RowStoreContract, SyncedCommitsSurviveAPowerFailure) {
  PutCommitted({{"a", "1"}}, Durability::kMemory);
  std::vector<std::string> outcomes;
  harness_->SyncSoon(0, [&](const Status& s) { outcomes.push_back(s.ok() ? "first" : s.message()); });
  harness_->SyncSoon(0, [&](const Status& s) { outcomes.push_back(s.ok() ? "second" : s.message()); });
  harness_->FinishSyncs();
  EXPECT_EQ(outcomes, (std::vector<std::string>{"first", "second"}));
  PutCommitted({{"b", "1"}}, Durability::kMemory);
  harness_->CutPower();
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}}));
}

TEST_P(RowStoreContract, SyncWithNothingToSyncReports) {
  int reports = 0;
  harness_->SyncSoon(0, [&](const Status& s) { reports += s.ok(); });
  harness_->FinishSyncs();
  EXPECT_EQ(reports, 1);
}

TEST_P(RowStoreContract, SyncNeverReportsToADestroyedStore) {
  PutCommitted({{"a", "1"}}, Durability::kMemory);
  bool reported = false;
  store().SyncSoon([&](const Status&) { reported = true; });
  harness_->Restart();
  EXPECT_FALSE(reported);
  EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "1");
}

// Reading ahead

TEST_P(RowStoreContract, RunsShowWhatStepsShow) {
  const std::string prefix = SlotPrefix(1) + "rows";
  for (int i = 100; i < 300; i += 2) store().Put(Table::kRows, prefix + std::to_string(i), "old");
  ASSERT_TRUE(store().Commit(Durability::kMemory).ok());
  store().Put(Table::kRows, prefix + "111", "new");
  store().Put(Table::kRows, prefix + "120", "new");
  store().Delete(Table::kRows, prefix + "130");
  store().DeletePrefix(Table::kRows, prefix + "15");
  Rows passed;
  for (const auto cursor = store().Scan(Table::kRows, prefix); cursor->Valid();) {
    cursor->VisitRun({}, [&](std::string_view key, std::string_view value) {
      passed.emplace_back(key, value);
      return true;
    });
  }
  EXPECT_EQ(passed.size(), 95U);
  EXPECT_EQ(passed, ReadAll(store(), Table::kRows, prefix));
}

TEST_P(RowStoreContract, ReadSoonFindsCommittedKeysAndTheStartsOfRanges) {
  const Rows rows = {{"a1", "1"}, {"a2", "2"}, {"b", ""}};
  PutCommitted(rows, Durability::kMemory);
  const auto results = harness_->ReadAhead(
      {{Table::kRows, "b"}, {Table::kRows, "c"}, {Table::kRows, "a", 1}, {Table::kRows, "a", 2}});
  using Outcome = DiskRead::Outcome;
  EXPECT_TRUE(results[0].outcome == Outcome::kAll && results[0].value == "");
  EXPECT_TRUE(results[1].outcome == Outcome::kAll && !results[1].value);
  EXPECT_TRUE(results[2].outcome == Outcome::kPart && results[2].rows == Rows{rows[0]});
  EXPECT_TRUE(results[3].outcome == Outcome::kAll && results[3].rows == (Rows{rows[0], rows[1]}));
}

TEST_P(RowStoreContract, ReadSoonSkipsWhatAMissingParentRulesOut) {
  PutCommitted({{"a", ""}, {"a1", "1"}, {"c1", "2"}}, Durability::kMemory);
  const auto parent = [](const char* key) { return DiskRead{.key = key, .children = key}; };
  const auto results = harness_->ReadAhead(
      {parent("a"), {.key = "a1"}, parent("b"), {.key = "b1"}, {.key = "b2"}, {.key = "c1"}});
  EXPECT_EQ(results[1].value, "1");
  for (const size_t skipped : {3, 4}) EXPECT_EQ(results[skipped].outcome, DiskRead::Outcome::kNothing);
  EXPECT_EQ(results[5].value, "2");
}

TEST_P(RowStoreContract, ReadSoonNeverReportsToADestroyedStore) {
  int reports = 0;
  store().ReadSoon({{Table::kRows, "a", 1}}, [&](const auto& /*results*/) { ++reports; });
  const int reports_at_once = reports;
  harness_->Restart();
  EXPECT_EQ(reports, reports_at_once);
}

// Failures

TEST_P(RowStoreContract, FailedCommitDropsItsBatchAndRefusesUntilARestart) {
  for (const StatusCode code : {StatusCode::kFull, StatusCode::kIoError}) {
    PutCommitted({{"a", "1"}, {"b", "1"}}, Durability::kDisk);
    EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "1");
    harness_->BreakDisk(code);
    store().Put(Table::kRows, "a", "lost");
    store().DeletePrefix(Table::kRows, "b");
    EXPECT_EQ(store().Commit(Durability::kDisk).code(), code);
    EXPECT_FALSE(store().HasPending());
    EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}, {"b", "1"}}));
    EXPECT_EQ(ReadOne(store(), Table::kRows, "a"), "1");

    harness_->MendDisk();
    store().Put(Table::kRows, "a", "still refused");
    EXPECT_EQ(store().Commit(Durability::kMemory).code(), code);
    EXPECT_EQ(store().Commit(Durability::kDisk).code(), code);

    harness_->Restart();
    EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}, {"b", "1"}}));
    PutCommitted({{"a", "2"}}, Durability::kDisk);
    harness_->CutPower();
    EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "2"}, {"b", "1"}}));
  }
}

TEST_P(RowStoreContract, FailedSyncFailsTheStore) {
  PutCommitted({{"a", "1"}}, Durability::kMemory);
  harness_->BreakDisk(StatusCode::kIoError);
  std::vector<StatusCode> outcomes;
  harness_->SyncSoon(0, [&](const Status& s) { outcomes.push_back(s.code()); });
  harness_->FinishSyncs();
  EXPECT_EQ(outcomes, (std::vector<StatusCode>{StatusCode::kIoError}));
  harness_->MendDisk();
  store().Put(Table::kRows, "b", "1");
  EXPECT_EQ(store().Commit(Durability::kMemory).code(), StatusCode::kIoError);
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"a", "1"}}));
}

TEST_P(RowStoreContract, FailureOfOneShardFailsAllShards) {
  harness_->shard(1).Put(Table::kRows, "b", "1");
  ASSERT_TRUE(harness_->shard(1).Commit(Durability::kMemory).ok());
  harness_->BreakDisk(StatusCode::kFull);
  store().Put(Table::kRows, "a", "1");
  EXPECT_EQ(store().Commit(Durability::kDisk).code(), StatusCode::kFull);
  std::vector<StatusCode> outcomes;
  harness_->SyncSoon(1, [&](const Status& s) { outcomes.push_back(s.code()); });
  harness_->FinishSyncs();
  EXPECT_EQ(outcomes, (std::vector<StatusCode>{StatusCode::kFull}));
  EXPECT_EQ(harness_->shard(1).Commit(Durability::kMemory).code(), StatusCode::kFull);

  harness_->MendDisk();
  harness_->Restart();
  for (size_t i = 0; i < StoreHarness::kShards; ++i) {
    harness_->shard(i).Put(Table::kRows, std::to_string(i), "after");
    ASSERT_TRUE(harness_->shard(i).Commit(Durability::kDisk).ok());
  }
  harness_->CutPower();
  EXPECT_EQ(ReadAll(store(), Table::kRows), (Rows{{"0", "after"}, {"1", "after"}, {"b", "1"}}));
}

}  // namespace
}  // namespace orrery::storage
