// Strings in chunks (docs/internals/data-model.md).

#include <set>
#include <string>

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

class LargeStringScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithTinyChunks() {
    Options options = Sizes();
    options.kinds = "i";
    options.keys_per_slot = 1;
    return WithChunksForKinds(options);
  }

  LargeStringScenario() : Scenario(WithTinyChunks()) {
    RunFor(kNoticedUs);
    EXPECT_EQ(Do(home(0), 'i', "SET", {old_}), "+OK\r\n");
    RunFor(kNoticedUs);
  }
  uint64_t RowsAt(size_t node) { return cluster().node(node).ShardOf(slot()).slots().At(slot()).row_count(); }

  const std::string old_ = std::string(40, '.');
};

TEST_F(LargeStringScenario, ChangeDuringAPartitionSurvivesADeletionOnTheOtherSideWhole) {
  Isolate({home(0), away(0)});
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(0), 'i', "APPEND", {"a"}), ":41\r\n");
  EXPECT_EQ(Do(home(1), 'i', "DEL"), ":1\r\n");
  Settle();
  EXPECT_EQ(Do(home(2), 'i', "GET"), "$41\r\n" + old_ + "a\r\n");
}

TEST_F(LargeStringScenario, HomeThatReturnsCausesNoCopyUntilItIsLostAgain) {
  const auto is_appended_in_place = [&](const std::string& size) {
    const uint64_t before = Times("large string changed in place");
    EXPECT_EQ(Do(home(0), 'i', "APPEND", {"a"}), ":" + size + "\r\n");
    return Times("large string changed in place") > before;
  };
  const auto isolate = [&](const std::set<size_t>& nodes, bool cut) {
    Isolate(nodes, cut);
    RunFor(kNoticedUs);
  };
  // The coordinator has no fallback, as in a cluster of three.
  const std::set<size_t> other_side = {home(1), away(0), away(1)};
  isolate(other_side, true);
  EXPECT_FALSE(is_appended_in_place("41"));
  isolate({home(1)}, false);
  EXPECT_TRUE(is_appended_in_place("42"));
  isolate(other_side, true);
  EXPECT_FALSE(is_appended_in_place("43"));
  EXPECT_EQ(Do(home(1), 'i', "DEL"), ":1\r\n");
  Settle();
  EXPECT_EQ(Do(home(2), 'i', "GET"), "$43\r\n" + old_ + "aaa\r\n");
}

TEST_F(LargeStringScenario, ChunksOfAChangeThatMetADeletionArePurged) {
  // The second home is cut off, but the first has not noticed yet.
  Isolate({home(1), away(0), away(1)});
  EXPECT_EQ(Do(home(0), 'i', "APPEND", {"a"}), ":41\r\n");
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(1), 'i', "DEL"), ":1\r\n");
  Settle();
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(2), 'i', "EXISTS"), ":0\r\n");
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(RowsAt(home(i)), 0u);
}

}  // namespace
}  // namespace orrery::simulation
