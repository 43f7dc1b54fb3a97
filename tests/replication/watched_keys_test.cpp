#include "replication/coordinator/watched_keys.h"

#include <gtest/gtest.h>

#include <string>

#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

class WatchedKeysTest : public testing::Test {
 protected:
  causality::HybridTime Watch(const std::string& key) { return keys_.Watch(storage::KeyPrefix(0, key)); }
  void WatchOthers(size_t count) {
    for (size_t i = 0; i < count; ++i) Watch(std::to_string(others_++));
  }
  /// A row has one cell of this time, or none for 0.
  void Change(const std::string& key, causality::HybridTime before, causality::HybridTime after) {
    const auto row_of = [](causality::HybridTime time) {
      causality::Row row;
      if (time != 0) row.cells.emplace_back().hlc = time;
      return row;
    };
    keys_.OnRowChange(
        {0, storage::TagPrefix(0, key, storage::RowTag::kList) + "element", row_of(before), row_of(after)});
  }

  WatchedKeys keys_;
  size_t others_ = 0;
};

TEST_F(WatchedKeysTest, NotesOnlyTheNewCellsOfWatchedKeys) {
  Watch("a");
  Change("b", 0, 5);
  Change("a", 7, 0);
  Change("a", 7, 6);
  EXPECT_EQ(Watch("a"), 0U);
  EXPECT_EQ(Watch("b"), 0U);
  Change("a", 0, 9);
  Change("a", 0, 8);
  Change("a", 9, 0);
  EXPECT_EQ(Watch("a"), 9U);
}

TEST_F(WatchedKeysTest, ForgetsAKeyOnlyAfterManyOthers) {
  Watch("a");
  for (causality::HybridTime time = 1; time <= 3; ++time) {
    WatchOthers(WatchedKeys::kKeysMin);
    Change("a", 0, time);
    EXPECT_EQ(Watch("a"), time);
  }
  WatchOthers(2 * WatchedKeys::kKeysMin);
  EXPECT_EQ(Watch("a"), 0U);
}

}  // namespace
}  // namespace orrery::replication
