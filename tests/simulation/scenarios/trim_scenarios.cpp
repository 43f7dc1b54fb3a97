// Deep trims, whose events name the elements that stay.

#include <string>

#include "orrery/base/marks.h"
#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

class TrimScenario : public testing::Test, protected Scenario {
 protected:
  static Options WithLists() {
    Options options = Sizes();
    options.kinds = "l";
    options.keys_per_slot = 1;
    options.shard.deep_trim_min = 1;
    return options;
  }

  TrimScenario() : Scenario(WithLists()) {
    EXPECT_EQ(Do(home(0), 'l', "RPUSH", {"a", "b", "c", "d", "e", "f", "g", "h"}), ":8\r\n");
    RunFor(100'000);
    Mark::ResetAll();
  }

  void ExpectAtRest(const std::string& letters) {
    Settle();
    std::string reply = "*" + std::to_string(letters.size()) + "\r\n";
    for (const char letter : letters) reply.append("$1\r\n").append(1, letter).append("\r\n");
    EXPECT_EQ(Do(home(0), 'l', "LRANGE", {"0", "-1"}), reply);
    EXPECT_GT(Times("spared row restored"), 0U);
  }
};

TEST_F(TrimScenario, PushesAndPopsOfTheOtherSideStay) {
  Isolate({home(2), away(0)});
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(0), 'l', "LTRIM", {"0", "2"}), "+OK\r\n");
  EXPECT_EQ(Do(home(2), 'l', "LPOP"), "$1\r\na\r\n");
  EXPECT_EQ(Do(home(2), 'l', "RPUSH", {"z"}), ":8\r\n");
  Isolate({home(2), away(0)}, false);
  ExpectAtRest("bcz");
}

TEST_F(TrimScenario, TwoTrimsShareOneEvent) {
  const std::string key = Key('l');
  const Command batch = Multi({{"LPUSH", key, "x"},
                               {"LTRIM", key, "0", "3"},
                               {"LPUSH", key, "y"},
                               {"LTRIM", key, "1", "2"},
                               {"LINDEX", key, "-1"}});
  EXPECT_EQ(Await(Send(away(0), batch)), "*5\r\n:9\r\n+OK\r\n:5\r\n+OK\r\n$1\r\na\r\n");
  ExpectAtRest("xa");
}

}  // namespace
}  // namespace orrery::simulation
