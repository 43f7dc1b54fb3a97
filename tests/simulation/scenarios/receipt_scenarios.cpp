// Writes whose coordinator dies before their replies arrive (docs/internals/replication.md#receipts).

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

class ReceiptScenario : public testing::Test, protected Scenario {
 protected:
  ReceiptScenario() {
    EXPECT_EQ(Do(home(0), 'b', "INCR"), ":1\r\n");
    RunFor(3'000'000);
  }

  /// Sends an increment. The coordinator runs it, but dies before the `deaf` nodes learn of that.
  const Call* LoseIncrement(size_t entry, const std::vector<size_t>& deaf) {
    for (const size_t node : deaf) cluster().SetBlocked(home(0), node, true);
    const Call* call = Send(entry, 'b', "INCR");
    RunFor(250'000);  // its first probe may get no answer
    EXPECT_FALSE(call->reply);
    cluster().CrashNode(home(0), 0, 1000);
    return call;
  }
};

TEST_F(ReceiptScenario, BothOtherHomesHaveTheEvent) {
  EXPECT_EQ(Await(LoseIncrement(away(0), {away(0)})), ":2\r\n");
  EXPECT_EQ(Do(away(1), 'b', "INCR"), ":3\r\n");
  Settle();
}

TEST_F(ReceiptScenario, EntryNodeFetchesTheEventToMakeTheSecondCopy) {
  EXPECT_EQ(Await(LoseIncrement(home(1), {home(1)})), ":2\r\n");
  Settle();
}

TEST_F(ReceiptScenario, OneCopyIsNotEnough) {
  cluster().SetBlocked(home(1), home(2), true);
  EXPECT_TRUE(Await(LoseIncrement(away(0), {away(0), home(2)})).starts_with("-UNKNOWN"));
  Settle();
}

TEST_F(ReceiptScenario, WriteBehindARepeatedOneStaysUnknown) {
  cluster().SetBlocked(home(0), away(0), true);
  const Call* set = Send(away(0), 'a', "SET", {"1"});
  RunFor(20'000);
  EXPECT_TRUE(Await(LoseIncrement(away(0), {})).starts_with("-UNKNOWN"));
  EXPECT_EQ(Await(set), "+OK\r\n");
  Settle();
}

TEST_F(ReceiptScenario, NoOtherHomeHasTheEvent) {
  EXPECT_EQ(Do(away(0), 'b', "INCR"), ":2\r\n");
  EXPECT_TRUE(Await(LoseIncrement(away(0), {away(0), home(1), home(2)})).starts_with("-UNKNOWN"));
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
