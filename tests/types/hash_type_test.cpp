// Hashes on both sides of a partition. Each test exchanges the events and checks both sides.

#include "orrery/types/hash_type.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>

#include "orrery/types/derived_index.h"
#include "orrery/types/element.h"
#include "types/two_replicas.h"

namespace orrery::types {
namespace {

using storage::Table;
using Fields = std::map<std::string, std::string>;

class HashTypeTest : public TwoReplicas<HashKey, 'h'> {
 protected:
  static Fields Of(TestSlot& slot) {
    Fields fields;
    Run(slot, [&](HashKey& hash) {
      hash.VisitFields([&](const Field& field) { fields.emplace(field.name, field.value); });
      EXPECT_EQ(fields.size(), hash.Count());
    });
    return fields;
  }

  static std::string OrderOf(TestSlot& slot, HashKey::Order order = HashKey::Order::kShown) {
    std::string names;
    Run(slot,
        [&](HashKey& hash) { hash.VisitFields([&](const Field& field) { names += field.name; }, order); });
    return names;
  }
  /// Sets one field for each letter.
  static KeyCommand SetEach(std::string letters) {
    return [letters](HashKey& hash) {
      for (const char letter : letters) hash.Set(std::string(1, letter), "1");
    };
  }
  causality::Place PlaceOf(std::string_view field) {
    causality::Place place;
    Run(a_, [&](HashKey& hash) { place = hash.Find(field)->FirstPlace(); });
    return place;
  }
};

TEST_F(HashTypeTest, FieldsOfBothSidesAreThere) {
  RunApart([](HashKey& hash) { hash.Set("f", "1"); }, [](HashKey& hash) { hash.Set("g", "2"); });
  EXPECT_EQ((Fields{{"f", "1"}, {"g", "2"}}), Of(a_));
  EXPECT_EQ(Of(a_), Of(b_));
}

TEST_F(HashTypeTest, OfTwoValuesOfOneFieldTheNewerShows) {
  b_.Advance(1);
  RunApart([](HashKey& hash) { hash.Set("f", "older"); }, [](HashKey& hash) { hash.Set("f", "newer"); });
  EXPECT_EQ((Fields{{"f", "newer"}}), Of(a_));
  EXPECT_EQ(Of(a_), Of(b_));
}

TEST_F(HashTypeTest, IncrementsOfBothSidesAddUp) {
  RunEverywhere([](HashKey& hash) { hash.Set("n", "10"); });
  RunApart([](HashKey& hash) { hash.Increment("n", 5); }, [](HashKey& hash) { hash.Increment("n", -2); });
  EXPECT_EQ((Fields{{"n", "13"}}), Of(a_));
  RunApart([](HashKey& hash) { hash.Increment("n", 1); }, [](HashKey& hash) { hash.Increment("new", 1); });
  EXPECT_EQ((Fields{{"n", "14"}, {"new", "1"}}), Of(b_));
}

TEST_F(HashTypeTest, RemovingAFieldLeavesTheOthersWrite) {
  RunEverywhere([](HashKey& hash) { hash.Set("f", "1"); });
  RunApart([](HashKey& hash) { hash.Erase("f"); }, [](HashKey& hash) { hash.Set("f", "2"); });
  EXPECT_EQ((Fields{{"f", "2"}}), Of(a_));
}

TEST_F(HashTypeTest, DeletingLeavesWhatTheDeleterHadNotSeen) {
  RunEverywhere([](HashKey& hash) { hash.Set("f", "1"); });
  RunApart([](HashKey& hash) { hash.Remove(); }, [](HashKey& hash) { hash.Set("g", "2"); });
  EXPECT_EQ((Fields{{"g", "2"}}), Of(a_));
}

TEST_F(HashTypeTest, WhatBothRemovedStaysRemoved) {
  RunEverywhere([](HashKey& hash) { hash.Set("f", "1"); });
  RunApart([](HashKey& hash) { hash.Erase("f"); }, [](HashKey& hash) { hash.Remove(); });
  EXPECT_EQ(Fields(), Of(a_));
  EXPECT_EQ(0u, a_.replica().row_count());
}

TEST_F(HashTypeTest, FieldsOfBothSidesComeInTheOrderOfTheirFirstWrites) {
  RunEverywhere(SetEach("zy"));
  b_.Advance(1);
  RunApart(SetEach("xwy"), SetEach("vwuz"));
  EXPECT_EQ("zyxwvu", OrderOf(a_));
  EXPECT_EQ("zyxwvu", OrderOf(b_));
  RunEverywhere(SetEach("tw"));
  EXPECT_EQ("zyxwvut", OrderOf(b_));
}

TEST_F(HashTypeTest, AWriteThatOutlivesARemovalKeepsThePlace) {
  RunEverywhere(SetEach("zyxw"));
  RunApart([](HashKey& hash) { hash.Remove(); },
           [](HashKey& hash) {
             hash.Set("v", "1");
             hash.Increment("w", 1);
             hash.Set("x", "2");
             hash.Increment("z", 1);
           });
  EXPECT_EQ("zxwv", OrderOf(a_));
}

TEST_F(HashTypeTest, ANewFieldComesLastEvenIfItsWritersClockIsBehind) {
  a_.Advance(1000);
  RunEverywhere(SetEach("zy"));
  a_.Apply(*Run(b_, SetEach("xw")));
  EXPECT_EQ("zyxw", OrderOf(a_));
}

TEST_F(HashTypeTest, FieldsFromBeforeAnUpgradeKeepTheirOrderAndComeFirst) {
  a_.set_feature_level(kPlacesLevel - 1);
  Run(a_, SetEach("zyxwvu"));
  Run(a_, [](HashKey& hash) { hash.Increment("t", 1); });
  for (const char* field : {"z", "t"}) EXPECT_TRUE(PlaceOf(field).empty());
  const std::string before = OrderOf(a_, HashKey::Order::kStored);
  EXPECT_EQ(before, OrderOf(a_));
  a_.set_feature_level(kPlacesLevel);
  Run(a_, SetEach("czbxat"));
  EXPECT_EQ(before + "cba", OrderOf(a_));
}

TEST_F(HashTypeTest, ALargeHashGivesNoPlacesAndComesInRowOrder) {
  Run(a_, [](HashKey& hash) {
    for (uint64_t i = 1; i <= kOrderedFieldsMax + 1; ++i) hash.Set(std::to_string(i), "v");
  });
  EXPECT_FALSE(PlaceOf(std::to_string(kOrderedFieldsMax)).empty());
  EXPECT_TRUE(PlaceOf(std::to_string(kOrderedFieldsMax + 1)).empty());
  EXPECT_EQ(OrderOf(a_, HashKey::Order::kStored), OrderOf(a_));
}

TEST_F(HashTypeTest, PartitionedRandomCommandsConvergeWithCorrectDerivedTables) {
  const uint64_t seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  const auto command = [&](HashKey& hash) {
    const std::string field = std::to_string(random() % 20);
    int64_t value = 0;
    switch (random() % 8) {
      case 0:
        return random() % 10 == 0 ? hash.Remove() : void(hash.Erase(field));
      case 1:
      case 2:
        return void(hash.Erase(field));
      case 3:
        return hash.exists() ? hash.ExpireAt(a_.now_ms() + random() % 200) : void();
      case 4:
        return hash.GetInteger(field, &value) ? hash.Increment(field, 3) : void();
      default:
        hash.Set(field, std::to_string(random() % 100));
    }
  };
  for (int i = 0; i < 2000; ++i) {
    RunApart(command, command);
    a_.Advance(random() % 20);
    b_.set_now_ms(a_.now_ms());
    ASSERT_EQ(Of(a_), Of(b_));
    ASSERT_EQ(OrderOf(a_), OrderOf(b_));
  }
  const std::string counts = a_.Dump(Table::kCounts), expiry = a_.Dump(Table::kExpiry);
  ASSERT_TRUE(index_.Rebuild(a_.slot(), &a_.store()).ok());
  EXPECT_EQ(counts, a_.Dump(Table::kCounts));
  EXPECT_EQ(expiry, a_.Dump(Table::kExpiry));
}

TEST_F(HashTypeTest, ChoosesDifferentFields) {
  for (const int fields : {10, 2000}) {
    Run(a_, [&](HashKey& hash) {
      for (int i = 0; i < fields; ++i) hash.Set(std::to_string(i), "v");
    });
    Run(a_, [&](HashKey& hash) {
      Chance chance(0);
      const auto some = hash.SampleDistinct(5, &chance);
      EXPECT_EQ(5u, std::set<std::string>(some.begin(), some.end()).size());
      EXPECT_EQ(static_cast<size_t>(fields), hash.SampleDistinct(1 << 20, &chance).size());
      EXPECT_EQ(7u, hash.Sample(7, &chance).size());
      std::map<std::string, int> often;
      for (const std::string& field : hash.Sample(1000, &chance)) ++often[field];
      EXPECT_GT(often.size(), static_cast<size_t>(fields) / 4);
      for (const auto& [field, times] : often) EXPECT_TRUE(hash.Contains(field)) << times;
    });
  }
}

}  // namespace
}  // namespace orrery::types
