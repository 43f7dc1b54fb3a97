#include <gtest/gtest.h>

#include "server/console/json.h"
#include "server/http/request.h"
#include "server/metrics/top_keys.h"
#include "server/metrics/traffic_history.h"

namespace orrery::server {
namespace {

TEST(JsonTest, KeepsAnyBytesInsideTheirQuotes) {
  const std::vector<std::string> texts = {"\"}]\\\n\xff", ""};
  const Json json =
      Json::Object({{"a", Json::Array(texts, std::identity())}, {"b", -1}, {"c", true}, {"d", Json()}});
  EXPECT_EQ(json.text(), "{\"a\":[\"\\\"}]\\\\\\u000a\uFFFD\",\"\"],\"b\":-1,\"c\":true,\"d\":null}");
}

TEST(QueryTest, DecodesTheParameterOfThatName) {
  EXPECT_EQ(QueryValue("xname=no&name=a+%2B%00%fF&db=1", "name"), std::string("a +\0\xff", 5));
  EXPECT_EQ(QueryValue("name=", "name"), "");
  for (const char* bad : {"", "name", "name=%", "name=%1&", "name=%1g", "name=%-1"})
    EXPECT_EQ(QueryValue(bad, "name"), std::nullopt) << bad;
}

TEST(TopKeysTest, FindsAKeyThatComesLateAmongMany) {
  TopKeys top;
  for (int i = 0; i < 20'000; ++i) {
    top.Add(std::to_string(i), 10);
    if (i >= 10'000) top.Add("hot", 1);
  }
  TopKeys::Weights weights;
  top.AddTo(&weights);
  EXPECT_LT(weights.size(), 2 * TopKeys::kKeysKept);
  EXPECT_LE(weights["hot"], 10'000U);
  EXPECT_GE(weights["hot"], 10'000 - 210'000 / TopKeys::kKeysKept);
}

TEST(TrafficHistoryTest, DescribesEachSecondByItself) {
  TrafficHistory history;
  Histogram latency;
  latency.Add(1000);
  history.Add(5000, 1, latency);
  latency.Add(7);
  history.Add(5002, 21, latency);
  latency.Clear();
  latency.Add(3);
  history.Add(5003, 4, latency);  // after CONFIG RESETSTAT
  const auto seconds = history.Latest().seconds;
  ASSERT_EQ(seconds.size(), 3U);
  EXPECT_EQ(std::tie(seconds[1].commands, seconds[1].p99_us), std::tuple(10U, 7U));
  EXPECT_EQ(std::tie(seconds[2].commands, seconds[2].p50_us), std::tuple(4U, 3U));
  history.Add(5003 + TrafficHistory::kSeconds, 4, latency);
  EXPECT_EQ(history.Latest().seconds.size(), TrafficHistory::kSeconds);
}

}  // namespace
}  // namespace orrery::server
