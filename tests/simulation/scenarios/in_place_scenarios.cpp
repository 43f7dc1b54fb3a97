// Transactions on a node without peers, which need no holds (docs/internals/features.md).

#include "simulation/scenarios/long_work_scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

class InPlaceScenario : public testing::Test, protected Scenario {
 protected:
  static Options Alone() {
    Options options = Sizes();
    options.nodes = 1;
    options.loops = 1;
    options.slots = 2;
    options.kinds = "r";
    options.keys_per_slot = 1;
    return options;
  }

  InPlaceScenario() : Scenario(Alone()) { RunFor(kNoticedUs); }
  Command Transfer() const { return Multi({{"DECRBY", from_, "5"}, {"INCRBY", to_, "5"}}); }
  std::string Balances() { return Await(Send(0, Multi({{"INCRBY", from_, "0"}, {"INCRBY", to_, "0"}}))); }
  static uint64_t InPlace() { return Times("transaction committed in place"); }

  const std::string from_ = cluster().KeysOf(cluster().slots()[0])[0];
  const std::string to_ = cluster().KeysOf(cluster().slots()[1])[0];
};

TEST_F(InPlaceScenario, TransferSurvivesACrashWhole) {
  const uint64_t before = InPlace();
  EXPECT_EQ(Await(Send(0, Transfer())), "*2\r\n:-5\r\n:5\r\n");
  EXPECT_EQ(InPlace(), before + 1);
  cluster().CrashNode(0, SIZE_MAX, 1000);
  cluster().StartNode(0);
  RunFor(kNoticedUs);
  EXPECT_EQ(Balances(), "*2\r\n:-5\r\n:5\r\n");
  Settle();
}

TEST_F(InPlaceScenario, OnlyFastCommandsRunInPlaceOnALargeKey) {
  Await(Send(0, WithMembers("RPUSH", from_, 3000)));
  const uint64_t before = InPlace();
  EXPECT_EQ(Await(Send(0, Multi({{"LLEN", from_}, {"GET", to_}}))), "*2\r\n:3000\r\n$-1\r\n");
  EXPECT_EQ(InPlace(), before + 1);
  EXPECT_EQ(Await(Send(0, Multi({{"LPOS", from_, "2999"}, {"GET", to_}}))), "*2\r\n:2999\r\n$-1\r\n");
  EXPECT_EQ(InPlace(), before + 1);
}

TEST_F(InPlaceScenario, LargeReplyGoesTheOrdinaryWay) {
  EXPECT_EQ(Await(Send(0, {"SETRANGE", from_, "1999999", "x"})), ":2000000\r\n");
  const uint64_t before = InPlace();
  const std::string reply = Await(Send(0, Multi({{"GET", from_}, {"GET", to_}})));
  EXPECT_TRUE(reply.starts_with("*2\r\n$2000000\r\n")) << reply.substr(0, 100);
  EXPECT_EQ(InPlace(), before);
}

}  // namespace
}  // namespace orrery::simulation
