// A key outlives an expiry if the other side writes it after the deadline (docs/internals/data-model.md).

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

struct LateWrite {
  std::string name;
  char key;
  Command first, second;  ///< without the key, like `read`
  Command read;
  std::string after_both;
};

class LateWriteScenario : public testing::TestWithParam<LateWrite>, protected Scenario {
 protected:
  static Options WithAllTypes() {
    Options options = Sizes();
    options.kinds = "beghlmv";
    return options;
  }

  LateWriteScenario() : Scenario(WithAllTypes()) {}

  std::string Ask(size_t entry, const Command& command) {
    return Do(entry, GetParam().key, command.front(), {command.begin() + 1, command.end()});
  }
  void Write(size_t entry, const Command& command) { EXPECT_FALSE(Ask(entry, command).starts_with('-')); }
  void ExpireOnOneSide(uint64_t seconds) {
    Write(home(0), GetParam().first);
    RunFor(100'000);
    Isolate({home(0), away(0)});
    RunFor(kNoticedUs);
    EXPECT_EQ(Ask(home(0), {"EXPIRE", std::to_string(seconds)}), ":1\r\n");
  }
};

TEST_P(LateWriteScenario, KeyOutlivesTheDeadline) {
  ExpireOnOneSide(1);
  RunFor(3'000'000);
  Write(home(1), GetParam().second);
  const uint64_t dropped = Times("outlived deadline is dropped");
  Settle();
  RunFor(kNoticedUs);
  EXPECT_EQ(Ask(home(0), GetParam().read), GetParam().after_both);
  EXPECT_EQ(Ask(home(0), {"TTL"}), ":-1\r\n");
  EXPECT_EQ(Times("outlived deadline is dropped"), dropped + 1);
}

TEST_P(LateWriteScenario, WriteBeforeTheDeadlineExpires) {
  ExpireOnOneSide(3);
  RunFor(1'000'000);
  Write(home(1), GetParam().second);
  RunFor(3'000'000);
  Settle();
  EXPECT_EQ(Ask(home(1), {"EXISTS"}), ":0\r\n");
}

TEST_P(LateWriteScenario, FastClockCancelsNoDeadline) {
  Write(home(0), GetParam().first);
  EXPECT_EQ(Ask(home(0), {"EXPIRE", "2"}), ":1\r\n");
  cluster().node(home(1)).clock().SetOffset(4000);
  for (int i = 0; i < 2; ++i) {
    Do(home(1), 'b', "INCR");  // brings the fast time to the coordinator
    RunFor(300'000);
  }
  Write(home(0), GetParam().second);
  EXPECT_EQ(Ask(home(0), GetParam().read), GetParam().after_both);
  RunFor(2'000'000);
  EXPECT_EQ(Ask(home(0), {"EXISTS"}), ":0\r\n");
  Settle();
}

INSTANTIATE_TEST_SUITE_P(
    Types, LateWriteScenario,
    testing::Values(
        LateWrite{"Counter", 'e', {"SET", "7"}, {"INCR"}, {"GET"}, "$1\r\n8\r\n"},
        LateWrite{"Hash", 'g', {"HSET", "a", "1"}, {"HSET", "b", "2"}, {"HLEN"}, ":2\r\n"},
        LateWrite{"SortedSet", 'h', {"ZADD", "1", "a"}, {"ZINCRBY", "2", "b"}, {"ZCARD"}, ":2\r\n"},
        LateWrite{"List", 'l', {"RPUSH", "a"}, {"RPUSH", "b"}, {"LLEN"}, ":2\r\n"},
        LateWrite{"Set", 'm', {"SADD", "a"}, {"SADD", "b"}, {"SCARD"}, ":2\r\n"},
        LateWrite{"Stream", 'v', {"XADD", "*", "f", "a"}, {"XADD", "*", "f", "b"}, {"XLEN"}, ":2\r\n"}),
    [](const testing::TestParamInfo<LateWrite>& write) { return write.param.name; });

}  // namespace
}  // namespace orrery::simulation
