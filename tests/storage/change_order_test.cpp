#include "storage/batch/change_order.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "orrery/storage/row_key.h"
#include "storage/test_random.h"

namespace orrery::storage {
namespace {

class ChangeOrderTest : public testing::Test {
 protected:
  // The keys of these rows have the same hash, so their tails mislead a search.
  std::string RandomRowKey() {
    std::string key = WithSlot(7, TagPrefix(0, random_.Bytes(2, "ab"), RowTag::kSet));
    key.replace(kSlotPrefixBytes + 1, 5, "hash!");
    return key + random_.Bytes(3, "abc") +
           (random_.OneIn(2) ? "a long element" + random_.Bytes(1, "ab") : "");
  }

  void ChangeAtRandom() {
    const std::string key = RandomRowKey();
    PendingChange& change = changes_[key];
    if (change.key.empty()) change.key = key;
    if (random_.OneIn(200)) {
      const std::string end = random_.OneIn(4) ? "" : std::max(key, RandomRowKey());
      order_.EraseRange(key, end);
      expected_.erase(expected_.lower_bound(key), end.empty() ? expected_.end() : expected_.lower_bound(end));
    } else if (random_.OneIn(4)) {
      order_.Erase(change);
      expected_.erase(key);
    } else {
      order_.Insert(&change);
      expected_.insert(key);
    }
  }

  static std::string KeyAt(const ChangeOrder::Walk& walk) {
    return walk.change() != nullptr ? walk.change()->key : "end";
  }
  std::string KeyAt(std::set<std::string>::const_iterator at) const {
    return at != expected_.end() ? *at : "end";
  }

  TestRandom random_;
  std::map<std::string, PendingChange> changes_;
  std::set<std::string> expected_;
  ChangeOrder order_;
};

TEST_F(ChangeOrderTest, WalksLikeASetEvenWhileItChanges) {
  for (int round = 0; round < 3000; ++round) {
    ChangeAtRandom();
    ASSERT_EQ(order_.size(), expected_.size());
    const std::string from = RandomRowKey();
    ChangeOrder::Walk walk = order_.From(from);
    ASSERT_EQ(KeyAt(walk), KeyAt(expected_.lower_bound(from)));
    for (int step = 0; step < 20 && walk.change() != nullptr; ++step) {
      const std::string passed = KeyAt(walk);
      if (random_.OneIn(8)) ChangeAtRandom();
      walk.Next();
      ASSERT_EQ(KeyAt(walk), KeyAt(expected_.upper_bound(passed)));
    }
  }
}

}  // namespace
}  // namespace orrery::storage
