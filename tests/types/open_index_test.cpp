#include <gtest/gtest.h>

#include <random>
#include <string>

#include "orrery/types/hash_type.h"
#include "orrery/types/list_type.h"
#include "orrery/types/zset_type.h"
#include "types/two_replicas.h"

namespace orrery::types {
namespace {

using storage::Table;
using storage::Transaction;

/// The same commands run on a slot whose derived writes wait for the end of the turn, and on one whose do
/// not.
class OpenIndexTypeTest : public TwoReplicas<ZsetKey, 'z'> {
 protected:
  using Reader = std::function<std::string(Transaction& transaction)>;

  OpenIndexTypeTest() {
    deferring_.set_observer(&deferred_index_);
    deferred_index_.deferred()->DeferFor(&deferring_.store());
  }

  void RunOnBoth(const Reader& command) {
    std::string wanted, got;
    a_.Run([&](Transaction& transaction) { wanted = command(transaction); });
    deferring_.Run([&](Transaction& transaction) { got = command(transaction); });
    ASSERT_EQ(wanted, got);
  }
  void AddMember(const std::string& key, int number) {
    RunOnBoth([&](Transaction& transaction) {
      return std::to_string(ZsetKey(&transaction, 0, key).Set(std::to_string(number), number));
    });
  }
  void EndTurn() {
    deferred_index_.deferred()->Write();
    for (const Table table : {Table::kRows, Table::kCounts, Table::kExpiry, Table::kIndex})
      ASSERT_TRUE(a_.Dump(table) == deferring_.Dump(table)) << "table " << static_cast<int>(table);
  }

  static std::string ChangeAndRead(Transaction& transaction, uint64_t seed) {
    std::mt19937_64 random(seed);
    const std::string number = std::to_string(random() % 3000);
    ZsetKey zset(&transaction, 0, "z");
    ListKey list(&transaction, 0, "l");
    HashKey hash(&transaction, 0, "h" + std::to_string(random() % 200));
    const auto end = random() % 2 == 0 ? ListKey::End::kHead : ListKey::End::kTail;
    const std::string_view values[] = {number, number};
    switch (random() % 8) {
      case 0:
        return std::to_string(zset.Erase(number));
      case 1:
        return std::to_string(zset.Rank(number).value_or(0));
      case 2:
        return list.Push(end, values), list.At(static_cast<int64_t>(random() % list.Count())).value();
      case 3:
        return testing::PrintToString(list.Pop(end, 1));
      case 4:
        hash.Set(std::to_string(random() % 3), number);
        hash.Set(number, number);
        return hash.ExpireFieldAt(number, transaction.now_ms() + 1 + random() % 50), "";
      case 5:
        return random() % 4 == 0 ? hash.Remove() : void(hash.Erase(number)), std::to_string(hash.Count());
      default:
        return std::to_string(zset.Set(number, static_cast<double>(random() % 1000)));
    }
  }

  DerivedIndex deferred_index_;
  TestSlot deferring_{1};
};

TEST_F(OpenIndexTypeTest, TheStoreGetsChangesAtTheEndOfTheTurn) {
  for (int i = 0; i < 100; ++i) AddMember("z", i);
  EXPECT_EQ("", deferring_.Dump(Table::kIndex));
  EndTurn();
}

TEST_F(OpenIndexTypeTest, ManyKeysInOneTurn) {
  for (int i = 0; i < 600; ++i) AddMember(std::to_string(i), i);
  EndTurn();
}

TEST_F(OpenIndexTypeTest, KeyIsDeletedAndMadeAgainInOneTurn) {
  for (int i = 0; i < 100; ++i) AddMember("z", i);
  RunOnBoth([](Transaction& transaction) { return ZsetKey(&transaction, 0, "z").Remove(), ""; });
  AddMember("z", 7);
  EndTurn();
}

TEST_F(OpenIndexTypeTest, FlushLeavesNothingOpen) {
  AddMember("z", 1);
  RunOnBoth([](Transaction& transaction) { return transaction.RemoveScope(""), ""; });
  EndTurn();
  EXPECT_EQ("", deferring_.Dump(Table::kIndex));
}

TEST_F(OpenIndexTypeTest, StagedChangesBuildOnThoseOfTheTurn) {
  AddMember("z", 1);
  RunOnBoth([](Transaction& transaction) {
    ZsetKey(&transaction, 0, "z").Set("2", 2);
    transaction.NextCommand();
    return std::to_string(ZsetKey(&transaction, 0, "z").Rank("2").value());
  });
  EndTurn();
}

TEST_F(OpenIndexTypeTest, StagedKeyIsDeletedAndMadeAgain) {
  AddMember("z", 1);
  RunOnBoth([](Transaction& transaction) {
    ZsetKey(&transaction, 0, "z").Set("2", 2);
    transaction.NextCommand();
    ZsetKey(&transaction, 0, "z").Remove();
    ZsetKey(&transaction, 0, "z").Set("3", 3);
    transaction.NextCommand();
    const ZsetKey key(&transaction, 0, "z");
    return std::to_string(key.Count()) + " " + std::to_string(key.Rank("3").value_or(9));
  });
  EndTurn();
}

TEST_F(OpenIndexTypeTest, StagedKeyIsFlushedAndMadeAgain) {
  AddMember("z", 1);
  RunOnBoth([](Transaction& transaction) {
    ZsetKey(&transaction, 0, "z").Set("2", 2);
    transaction.NextCommand();
    transaction.RemoveScope(storage::DbPrefix(0));
    ZsetKey(&transaction, 0, "z").Set("3", 3);
    transaction.NextCommand();
    return std::to_string(ZsetKey(&transaction, 0, "z").Count());
  });
  EndTurn();
}

TEST_F(OpenIndexTypeTest, DiscardedChangesLeaveNothingOpen) {
  AddMember("z", 1);
  RunOnBoth([](Transaction& transaction) {
    std::string ranks;
    for (const char* member : {"2", "3", "4"}) {
      transaction.Discard();
      ZsetKey(&transaction, 0, "z").Set(member, 2);
      transaction.NextCommand();
      ranks += std::to_string(ZsetKey(&transaction, 0, "z").Rank(member).value_or(9));
    }
    return ranks;
  });
  EndTurn();
}

TEST_F(OpenIndexTypeTest, RandomCommandsGiveTheSameResults) {
  const auto seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  for (int i = 0; i < 12'000 && !HasFailure(); ++i) {
    const uint64_t first = random(), commands = random() % 50 == 0 ? random() % 100 : 1;
    RunOnBoth([&](Transaction& transaction) {
      std::string replies;
      for (uint64_t k = 0; k < commands; ++k, transaction.NextCommand())
        replies += ChangeAndRead(transaction, first + k) + ",";
      return replies;
    });
    if (random() % 1000 == 0) EndTurn();
  }
  EndTurn();
}

}  // namespace
}  // namespace orrery::types
