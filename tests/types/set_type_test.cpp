#include "orrery/types/set_type.h"

#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <map>
#include <random>
#include <set>

#include "orrery/types/derived_index.h"
#include "types/test_slot.h"

namespace orrery::types {
namespace {

using causality::Event;
using storage::Table;
using storage::Transaction;
using Members = std::set<std::string>;

class SetTypeTest : public testing::Test {
 protected:
  SetTypeTest() {
    for (TestSlot& side : sides_) side.set_observer(&index_);
  }

  template <typename Change>
  Event Run(size_t side, const Change& change) {
    auto event = sides_[side].Run([&](Transaction& transaction) {
      SetKey key(&transaction, 0, "key");
      change(key);
    });
    EXPECT_TRUE(event.has_value());
    return event.value_or(Event());
  }
  Event Add(size_t side, std::string_view member) {
    return Run(side, [&](SetKey& key) { EXPECT_TRUE(key.Insert(member)); });
  }
  Event Remove(size_t side, std::string_view member) {
    return Run(side, [&](SetKey& key) { EXPECT_TRUE(key.Erase(member)); });
  }
  Members Show(size_t side) {
    Members members;
    sides_[side].Run([&](Transaction& transaction) {
      const SetKey key(&transaction, 0, "key");
      key.Visit(
          {}, [&](std::string_view member, const causality::Row&) { return members.emplace(member).second; });
      EXPECT_EQ(key.Count(), members.size());
    });
    return members;
  }
  void ExpectBoth(const Members& members) {
    EXPECT_EQ(Show(0), members);
    EXPECT_EQ(Show(1), members);
    EXPECT_EQ(sides_[0].replica().digest(), sides_[1].replica().digest());
    for (Table table : {Table::kRows, Table::kCounts}) {
      EXPECT_EQ(sides_[0].Dump(table), sides_[1].Dump(table));
    }
  }
  void Exchange(const Event& made_here, const Event& made_there) {
    sides_[1].Apply(made_here);
    sides_[0].Apply(made_there);
  }

  DerivedIndex index_;
  std::array<TestSlot, 2> sides_{TestSlot(1), TestSlot(2)};
};

TEST_F(SetTypeTest, AddsOnBothSidesOfAPartitionAllSurvive) {
  Exchange(Add(0, "a"), Add(1, "b"));
  ExpectBoth({"a", "b"});
}

TEST_F(SetTypeTest, AnAddWinsOverAConcurrentRemove) {
  sides_[1].Apply(Add(0, "a"));
  const Event removed = Remove(0, "a");
  const Event again = Run(1, [](SetKey& key) { EXPECT_FALSE(key.Insert("a")); });
  Exchange(removed, again);
  ExpectBoth({"a"});
}

TEST_F(SetTypeTest, WhatWasRemovedStaysRemoved) {
  const Event added = Add(0, "a");
  sides_[1].Apply(added);
  const Event removed = Remove(1, "a");
  sides_[0].Apply(removed);
  sides_[0].Apply(added);  // a late duplicate
  ExpectBoth({});
}

TEST_F(SetTypeTest, DeletingTheKeyKeepsWhatItHadNotSeen) {
  sides_[1].Apply(Add(0, "seen"));
  const Event deleted = Run(0, [](SetKey& key) { key.Remove(); });
  Exchange(deleted, Add(1, "unseen"));
  ExpectBoth({"unseen"});
}

TEST_F(SetTypeTest, ExistingMemberIsWrittenOnlyIfTheSlotHasOtherCopies) {
  Add(0, "a");
  const auto add_again = [](Transaction& transaction) {
    EXPECT_FALSE(SetKey(&transaction, 0, "key").Insert("a"));
  };
  EXPECT_TRUE(sides_[0].Run(add_again).has_value());
  sides_[0].set_is_only_copy(true);
  EXPECT_FALSE(sides_[0].Run(add_again).has_value());
  Add(0, "b");
  EXPECT_EQ(Show(0), (Members{"a", "b"}));
}

TEST_F(SetTypeTest, MembersOfALargeSetHaveNearlyEqualChances) {
  constexpr int kMembers = 600, kPicksEach = 100;
  Run(0, [](SetKey& key) {
    for (int i = 0; i < kMembers; ++i) key.Insert(std::to_string(i));
  });
  std::map<std::string, int> picks;
  sides_[0].Run([&](Transaction& transaction) {
    const SetKey key(&transaction, 0, "key");
    Chance chance(1);
    for (int i = 0; i < kMembers * kPicksEach; ++i) ++picks[key.Sample(1, &chance).front()];
  });
  EXPECT_EQ(std::ssize(picks), kMembers);
  double squares = 0;
  for (const auto& [member, times] : picks) squares += (times - kPicksEach) * (times - kPicksEach);
  // Chance alone deviates by a tenth.
  EXPECT_LT(std::sqrt(squares / kMembers), 0.17 * kPicksEach);
}

TEST_F(SetTypeTest, DrawsInOneTransactionFollowItsChanges) {
  constexpr int kMembers = 600;
  Members left;
  Run(0, [&](SetKey& key) {
    for (int i = 0; i < kMembers; ++i) key.Insert(*left.insert(std::to_string(i)).first);
  });
  sides_[0].Run([&](Transaction& transaction) {
    Chance chance(1);
    const auto next_command = [&] {
      transaction.NextCommand();
      return SetKey(&transaction, 0, "key");
    };
    while (left.size() > 3) {
      SetKey key = next_command();
      const std::string member = key.Sample(1, &chance).front();
      ASSERT_EQ(left.erase(member), 1U) << member;
      key.Erase(member);
    }
    next_command().Insert(*left.insert("new").first);
    Members drawn;
    for (int i = 0; i < 200; ++i) drawn.insert(next_command().Sample(1, &chance).front());
    EXPECT_EQ(drawn, left);
  });
  EXPECT_EQ(Show(0), left);
}

TEST_F(SetTypeTest, DeckGivesTheSameElementsAsTheRows) {
  const auto insert = [](SetKey* key, int first, int count) {
    for (int i = first; i < first + count; ++i) key->Insert(std::to_string(i));
  };
  std::array<std::vector<std::string>, 2> drawn;
  for (size_t side = 0; side < 2; ++side) {
    Run(side, [&](SetKey& key) { insert(&key, 0, 3000); });
    sides_[side].Run([&](Transaction& transaction) {
      Chance chance(1);
      for (int round = 1; round < 8000; ++round) {
        transaction.NextCommand();
        if (side == 1) transaction.DeckOf("ends the deck of the set");
        if (round == 1000) transaction.RemoveScope(storage::KeyPrefix(0, "key"));
        SetKey key(&transaction, 0, "key");
        if (key.empty() || round % 7 == 0) insert(&key, round, key.empty() ? 200 : 1);
        if (round == 2000) insert(&key, 10'000, 2000);
        drawn[side].push_back(key.Sample(1, &chance).front());
        if (round % 5 != 0) key.Erase(drawn[side].back());
      }
      EXPECT_EQ(transaction.DeckOf(storage::TagPrefix(0, "key", storage::RowTag::kSet))->pages.empty(),
                side == 1);
    });
  }
  EXPECT_TRUE(drawn[0] == drawn[1]);
}

TEST_F(SetTypeTest, RandomCommandsOnBothSidesConverge) {
  const auto seed = std::random_device()();
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937 random(seed);
  for (int round = 0; round < 200; ++round) {
    std::array<std::vector<Event>, 2> made;
    for (size_t side = 0; side < 2; ++side) {
      for (auto n = random() % 5; n > 0; --n) {
        auto event = sides_[side].Run([&](Transaction& transaction) {
          SetKey key(&transaction, 0, "key");
          const std::string member = std::to_string(random() % 6);
          const auto choice = random() % 12;
          choice == 0 ? key.Remove() : static_cast<void>(choice < 7 ? key.Insert(member) : key.Erase(member));
        });
        if (event) made[side].push_back(std::move(*event));
      }
    }
    for (size_t side = 0; side < 2; ++side) {
      for (const Event& event : made[1 - side]) sides_[side].Apply(event);
    }
    ExpectBoth(Show(0));
  }
}

}  // namespace
}  // namespace orrery::types
