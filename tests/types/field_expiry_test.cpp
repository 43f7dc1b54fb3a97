#include "orrery/types/expiry.h"
#include "orrery/types/hash_type.h"
#include "types/two_replicas.h"

namespace orrery::types {
namespace {

class FieldExpiryTest : public TwoReplicas<HashKey, 'h'> {
 protected:
  FieldExpiryTest() {
    RunEverywhere([](HashKey& key) { key.Set("f", "1"); });
    b_.Advance(1);  // so that b's writes are the later ones
  }

  KeyCommand ExpireIn(uint64_t ms) const {
    return [deadline_ms = start_ms_ + ms](HashKey& key) { key.ExpireFieldAt("f", deadline_ms); };
  }
  std::optional<std::string> ValueAfter(uint64_t ms) {
    a_.set_now_ms(start_ms_ + ms);
    std::optional<std::string> value;
    Run(a_, [&](HashKey& key) { value = key.Get("f"); });
    return value;
  }
  std::optional<causality::Event> PurgeRows(size_t rows_max) {
    return a_.Run([&](storage::Transaction& transaction) { PurgeExpired(&transaction, rows_max); });
  }

  const uint64_t start_ms_ = a_.now_ms();
};

TEST_F(FieldExpiryTest, TheLaterOfTwoExpiriesApplies) {
  RunApart(ExpireIn(200), ExpireIn(100));
  EXPECT_EQ("1", ValueAfter(99));
  EXPECT_EQ(std::nullopt, ValueAfter(100));
}

TEST_F(FieldExpiryTest, ALaterWriteClearsAConcurrentExpiry) {
  RunApart(ExpireIn(100), [](HashKey& key) { key.Set("f", "2"); });
  EXPECT_EQ("2", ValueAfter(100));
}

TEST_F(FieldExpiryTest, AConcurrentIncrementExpiresWithTheField) {
  RunApart(ExpireIn(100), [](HashKey& key) { key.Increment("f", 2); });
  EXPECT_EQ("3", ValueAfter(99));
  EXPECT_EQ(std::nullopt, ValueAfter(100));
}

TEST_F(FieldExpiryTest, TheExpiryOfADeletedFieldIsPurged) {
  RunApart([](HashKey& key) { key.Erase("f"); }, ExpireIn(100));
  EXPECT_EQ(std::nullopt, ValueAfter(100));
  EXPECT_TRUE(PurgeRows(10));
  for (const auto table : {storage::Table::kRows, storage::Table::kExpiry, storage::Table::kIndex})
    EXPECT_EQ("", a_.Dump(table));
}

TEST_F(FieldExpiryTest, ANewFieldDoesNotInheritTheExpiryOfADeletedOne) {
  RunApart([](HashKey& key) { key.Erase("f"); }, ExpireIn(100));
  Run(a_, [](HashKey& key) { key.Increment("f", 5); });
  EXPECT_EQ("5", ValueAfter(100));
}

TEST_F(FieldExpiryTest, PurgesInBatchesUnlessAllFieldsHaveExpired) {
  Run(a_, ExpireIn(1000));
  Run(a_, [&](HashKey& key) {
    for (uint64_t i = 1; i <= 300; ++i) {
      key.Set(std::to_string(i), "v");
      key.ExpireFieldAt(std::to_string(i), start_ms_ + i);
    }
  });
  a_.Advance(150);
  for (const size_t rows : {size_t{100}, size_t{50}}) {
    Run(a_, [](HashKey& key) { EXPECT_EQ(151u, key.Count()); });
    EXPECT_EQ(rows, PurgeRows(100)->changes.size());
  }
  EXPECT_FALSE(PurgeRows(100));
  a_.Advance(1000);
  EXPECT_TRUE(PurgeRows(100)->changes.empty());
  for (const auto table : {storage::Table::kRows, storage::Table::kExpiry, storage::Table::kIndex})
    EXPECT_EQ("", a_.Dump(table));
}

}  // namespace
}  // namespace orrery::types
