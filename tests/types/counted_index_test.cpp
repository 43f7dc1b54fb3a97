#include "orrery/types/counted_index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "orrery/storage/row_key.h"
#include "types/derived/counted_index_writer.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using storage::Table;
using storage::Transaction;

/// An index and a reference set, which must always have the same keys.
class CountedIndexTest : public testing::TestWithParam<uint64_t> {
 protected:
  CountedIndexTest() : random_(seed_) { index_.Reset(&slot_.store()); }

  CountedIndexWriter Writer(std::string_view prefix = kPrefix) { return {&index_, {slot_.slot(), prefix}}; }
  // A turn may end after any change.
  void MaybeClose() {
    if (random_() % changes_per_turn_ == 0) index_.Close();
  }
  void Insert(const std::string& key) {
    ASSERT_TRUE(Writer().Insert(key).ok());
    model_.insert(key);
    MaybeClose();
  }
  void Erase(const std::string& key) {
    ASSERT_TRUE(Writer().Erase(key).ok());
    model_.erase(key);
    MaybeClose();
  }
  size_t Nodes() {
    index_.Close();
    size_t nodes = 0;
    for (auto cursor = slot_.store().Scan(Table::kIndex, ""); cursor->Valid(); cursor->Next()) ++nodes;
    return nodes;
  }
  std::string RandomKey(size_t different) {
    const size_t number = random_() % different;
    return std::string(number % 50, 'x') + std::to_string(number);
  }

  void ExpectSame() {
    index_.Close();
    const std::vector<std::string> keys(model_.begin(), model_.end());
    slot_.Run([&](Transaction& transaction) {
      CountedIndexReader reader(&transaction, kPrefix);
      EXPECT_EQ(keys.size(), reader.Count());
      std::vector<std::string> up, down;
      reader.Ascend(0, [&](std::string_view key) { return up.emplace_back(key), true; });
      EXPECT_EQ(keys, up);
      if (!keys.empty()) {
        reader.Descend(keys.size() - 1, [&](std::string_view key) { return down.emplace_back(key), true; });
      }
      std::reverse(down.begin(), down.end());
      EXPECT_EQ(keys, down);
      EXPECT_EQ(std::nullopt, reader.At(keys.size()));
      for (int i = 0; i < 20 && !keys.empty(); ++i) {
        const size_t rank = random_() % keys.size();
        EXPECT_EQ(keys[rank], reader.At(rank));
        EXPECT_EQ(rank, reader.CountBefore(keys[rank]));
        const std::string other = RandomKey(100'000);
        const auto bound = std::lower_bound(keys.begin(), keys.end(), other);
        EXPECT_EQ(static_cast<uint64_t>(bound - keys.begin()), reader.CountBefore(other));
      }
    });
  }

  static constexpr char kPrefix[] = "prefix";
  const uint64_t seed_ = std::random_device()();
  std::mt19937_64 random_;
  TestSlot slot_;
  OpenIndex index_;
  const uint64_t changes_per_turn_ = GetParam();
  std::set<std::string> model_;
};

TEST_P(CountedIndexTest, AnAbsentIndexIsEmpty) {
  ExpectSame();
  Erase("nothing");
  EXPECT_EQ(0u, Nodes());
}

TEST_P(CountedIndexTest, AKeyIsThereOnce) {
  Insert("a");
  Insert("a");
  ExpectSame();
}

TEST_P(CountedIndexTest, AnEmptiedIndexLeavesNothing) {
  for (int i = 0; i < 5000; ++i) Insert(std::to_string(i));
  ExpectSame();
  EXPECT_GT(Nodes(), 5000 / kIndexNodeEntriesMax);
  for (int i = 0; i < 5000; ++i) Erase(std::to_string(i));
  ExpectSame();
  EXPECT_EQ(0u, Nodes());
}

TEST_P(CountedIndexTest, AscendingKeysFillNodes) {
  for (int i = 10'000; i < 20'000; ++i) Insert(std::to_string(i));
  ExpectSame();
  EXPECT_LT(Nodes(), 10'000 / (kIndexNodeEntriesMax * 2 / 3));
}

TEST_P(CountedIndexTest, DescendingKeysFillNodes) {
  for (int i = 19'999; i >= 10'000; --i) Insert(std::to_string(i));
  ExpectSame();
  EXPECT_LT(Nodes(), 10'000 / (kIndexNodeEntriesMax * 2 / 3));
}

TEST_P(CountedIndexTest, AQueueStaysSmall) {
  for (int i = 10'000; i < 20'000; ++i) {
    Insert(std::to_string(i));
    if (i >= 10'100) Erase(std::to_string(i - 100));
  }
  ExpectSame();
  EXPECT_LT(Nodes(), 12u);
}

TEST_P(CountedIndexTest, HoldsKeysLargerThanANode) {
  for (char c = 'a'; c <= 'z'; ++c) Insert(std::string(5000, c));
  ExpectSame();
  for (char c = 'a'; c <= 'z'; c = static_cast<char>(c + 2)) Erase(std::string(5000, c));
  ExpectSame();
}

// Regression: nodes had several long keys or separators each, and merged until they had a megabyte.
TEST_P(CountedIndexTest, AQueueOfLongKeysHasSmallNodes) {
  constexpr size_t kKeyBytes = 10'000;
  const auto key = [](int number) { return std::to_string(number) + std::string(kKeyBytes, 'x'); };
  for (int i = 1000; i < 1600; ++i) {
    Insert(key(i));
    if (i % 2 == 1) Erase(key(500 + i / 2));
  }
  ExpectSame();
  for (auto node = slot_.store().Scan(Table::kIndex, ""); node->Valid(); node->Next())
    EXPECT_LT(node->key().size() + node->value().size(), 2 * kKeyBytes);
}

TEST_P(CountedIndexTest, HoldsKeysOfAllLengthsThatBeginWithEachOther) {
  SCOPED_TRACE("seed " + std::to_string(seed_));
  for (int i = 0; i < 2000; ++i) {
    const size_t number = random_() % 150;
    const std::string key(number * number, 'x');
    random_() % 2 == 0 ? Insert(key) : Erase(key);
    if (i % 250 == 0) ExpectSame();
  }
  for (const std::string& key : std::set(model_)) Erase(key);
  EXPECT_EQ(0u, Nodes());
}

TEST_P(CountedIndexTest, RandomChangesKeepItTrue) {
  SCOPED_TRACE("seed " + std::to_string(seed_));
  for (int phase = 0; phase < 6; ++phase) {
    const bool grows = phase % 2 == 0;
    for (int i = 0; i < 4000; ++i) {
      const std::string key = RandomKey(3000);
      random_() % 4 == 0 ? (grows ? Erase(key) : Insert(key)) : (grows ? Insert(key) : Erase(key));
    }
    ExpectSame();
  }
  while (!model_.empty()) Erase(*std::next(model_.begin(), static_cast<int64_t>(random_() % model_.size())));
  ExpectSame();
  EXPECT_EQ(0u, Nodes());
}

TEST_P(CountedIndexTest, DamageIsAnErrorAndNotAnAbsence) {
  for (int i = 0; i < 200; ++i) Insert(std::to_string(i));
  index_.Close();
  slot_.store().Put(Table::kIndex, storage::WithSlot(slot_.slot(), kPrefix), "\x01\xff");
  EXPECT_EQ(StatusCode::kCorruption, Writer().Insert("x").code());
  const causality::SlotClock clock;
  Transaction transaction(slot_.store(), {slot_.slot(), &clock, {}, 0, 0, 0});
  CountedIndexReader(&transaction, kPrefix).CountBefore("x");
  EXPECT_EQ(StatusCode::kCorruption, transaction.status().code());
}

// An inner node cannot merge with a well-filled neighbor, so its last leaf becomes empty.
TEST_P(CountedIndexTest, InsertsIntoAnEmptiedSubtree) {
  for (int i = 0; i < 2900; ++i) Insert(std::to_string(10'000 + i));
  for (int i = 0; i < 1100; ++i) Erase(std::to_string(10'000 + i));
  ExpectSame();
  Insert("0");
  ExpectSame();
  for (const std::string& key : std::set(model_)) Erase(key);
  EXPECT_EQ(0u, Nodes());
}

TEST_P(CountedIndexTest, SetsAreSeparate) {
  Insert("a");
  ASSERT_TRUE(Writer("other").Insert("b").ok());
  ExpectSame();
  EXPECT_EQ(2u, Nodes());
}

INSTANTIATE_TEST_SUITE_P(ChangesPerTurn, CountedIndexTest, testing::Values(1, 10, 1000));

}  // namespace
}  // namespace orrery::types
