// Commands across slots that need only a few members of a large key.

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "commands/fake_cluster.h"
#include "commands/reply_bytes.h"

namespace orrery::commands {
namespace {

using Words = std::vector<std::string>;

class NarrowFetchTest : public testing::Test {
 protected:
  NarrowFetchTest() {
    cluster_.on_run = [this](const replication::Request& request) {
      attached_ += request.attachments.size();
    };
  }

  std::string Run(const Words& words) {
    attached_ = 0;
    return cluster_.Run({words.begin(), words.end()});
  }
  void Fill(const std::string& key, size_t members, bool is_sorted = false, size_t step = 1) {
    Words words = {is_sorted ? "zadd" : "sadd", key};
    for (size_t i = 0; i < members; ++i)
      words.insert(words.end(), is_sorted ? 2 : 1, std::to_string(i * step));
    Run({"del", key});
    Run(words);
  }
  void PretendTransaction(bool is_in) { cluster_.dispatcher().environment().is_in_transaction = is_in; }

  FakeCluster cluster_;
  size_t attached_ = 0;  // rows that the last command has brought to its slot
};

TEST_F(NarrowFetchTest, MoveFetchesOneMember) {
  Fill("large", 1000);
  EXPECT_EQ(Run({"smove", "large", "to", "7"}), ":1\r\n");
  EXPECT_EQ(attached_, 1U);
  EXPECT_EQ(Run({"smove", "large", "to", "7"}), ":0\r\n");
  EXPECT_EQ(attached_, 1U);
  EXPECT_EQ(Run({"scard", "large"}), ":999\r\n");
  Fill("ranking", 1000, /*is_sorted=*/true);
  EXPECT_TRUE(Run({"smove", "ranking", "to", "8"}).starts_with("-WRONGTYPE"));
}

TEST_F(NarrowFetchTest, OnlyTheMembersOfTheSmallSetTravel) {
  Fill("large", 1000);
  Fill("small", 5, /*is_sorted=*/false, 400);
  const std::pair<Words, std::string> cases[] = {{{"sintercard", "2", "small", "large"}, ":3\r\n"},
                                                 {{"sintercard", "2", "large", "small"}, ":3\r\n"},
                                                 {{"sinterstore", "to", "large", "small"}, ":3\r\n"},
                                                 {{"zdiffstore", "to", "2", "small", "large"}, ":2\r\n"},
                                                 {{"sinterstore", "to", "large", "missing"}, ":0\r\n"}};
  for (const auto& [command, reply] : cases) {
    EXPECT_EQ(Run(command), reply) << command[0];
    EXPECT_LE(attached_, 11U) << command[0];
  }
}

// Regression: a large source in the command's slot made the next one travel whole.
TEST_F(NarrowFetchTest, OnlyTheMembersOfTheSmallSetTravelFromSeveralLargeOnes) {
  Fill("small", 5, /*is_sorted=*/false, 400);
  for (const std::string key : {"large", "as-large", "{to}large"}) Fill(key, 1000);
  const std::vector<Words> commands = {{"zinter", "3", "small", "large", "as-large"},
                                       {"sinterstore", "to", "small", "{to}large", "large"}};
  for (const Words& command : commands) {
    EXPECT_EQ(Run(command).substr(1, 3), "3\r\n") << command[0];
    EXPECT_LE(attached_, 11U) << command[0];
  }
}

TEST_F(NarrowFetchTest, OnlyASampleTravelsIfItReachesTheLimit) {
  for (const std::string key : {"a", "{a}2", "b", "c"}) Fill(key, 2000);
  const std::vector<Words> commands = {{"sintercard", "2", "a", "b", "limit", "5"},
                                       {"zintercard", "3", "a", "b", "c", "limit", "0", "limit", "5"},
                                       {"sintercard", "3", "a", "b", "{a}2", "limit", "5"},
                                       {"sintercard", "3", "a", "a", "b", "limit", "5"}};
  for (const Words& command : commands) {
    EXPECT_EQ(Run(command), ":5\r\n") << testing::PrintToString(command);
    EXPECT_LT(attached_, 200U) << testing::PrintToString(command);
  }
}

TEST_F(NarrowFetchTest, CountsGoOnIfASampleMissesTheLimit) {
  Fill("all", 11'000);
  Fill("each-50th", 11'000, /*is_sorted=*/false, 50);
  EXPECT_EQ(Run({"sintercard", "2", "all", "each-50th", "limit", "5"}), ":5\r\n");
  EXPECT_EQ(attached_, 84U + 16 * 84) << "two samples";
  EXPECT_EQ(Run({"sintercard", "2", "all", "each-50th", "limit", "220"}), ":220\r\n");
  EXPECT_EQ(Run({"sintercard", "2", "all", "each-50th", "limit", "221"}), ":220\r\n");
  EXPECT_EQ(Run({"sintercard", "2", "all", "each-50th", "limit", "4611686018427387904"}), ":220\r\n");
}

TEST_F(NarrowFetchTest, SamplesShowErrors) {
  Fill("set", 1000);
  Fill("other", 1000);
  Fill("ranking", 1000, /*is_sorted=*/true);
  EXPECT_TRUE(Run({"sintercard", "2", "ranking", "set", "limit", "1"}).starts_with("-WRONGTYPE"));
  EXPECT_TRUE(Run({"sintercard", "3", "set", "ranking", "other", "limit", "1"}).starts_with("-WRONGTYPE"));
  EXPECT_EQ(Run({"sintercard", "2", "set", "other", "count", "1"}), "-ERR syntax error\r\n");
}

TEST_F(NarrowFetchTest, ARepeatedSourceTravelsOnce) {
  Fill("set", 100);
  EXPECT_EQ(Run({"sunionstore", "to", "set", "{set}none", "set"}), ":100\r\n");
  EXPECT_EQ(attached_, 100U);
}

TEST_F(NarrowFetchTest, OnlyARangeTravels) {
  Fill("ranking", 1000, /*is_sorted=*/true);
  EXPECT_EQ(Run({"zrangestore", "top", "ranking", "(900", "0", "byscore", "rev", "limit", "1", "2"}),
            ":2\r\n");
  EXPECT_EQ(attached_, 2U);
  EXPECT_EQ(Run({"zrange", "top", "0", "-1", "withscores"}), Array({"897", "897", "898", "898"}));
  EXPECT_EQ(Run({"zrangestore", "top", "ranking", "0", "1", "withscores"}), "-ERR syntax error\r\n");
  EXPECT_EQ(Run({"zcard", "top"}), ":2\r\n");
  EXPECT_EQ(Run({"zrangestore", "top", "ranking", "5", "4"}), ":0\r\n");
  EXPECT_EQ(Run({"exists", "top"}), ":0\r\n");
  Fill("set", 3);
  EXPECT_TRUE(Run({"zrangestore", "top", "set", "0", "-1"}).starts_with("-WRONGTYPE"));
}

TEST_F(NarrowFetchTest, OnlyThePointsOfAnAreaTravel) {
  for (const std::string key : {"map", "{to}map"}) {
    for (int i = 0; i < 400; ++i)
      Run({"geoadd", key, std::to_string(i % 20), std::to_string(i / 20), std::to_string(i)});
  }
  const std::vector<Words> searches = {
      {"geosearchstore", "to", "?", "fromlonlat", "5", "5", "byradius", "120", "km"},
      {"geosearchstore", "to", "?", "frommember", "105", "bybox", "400", "400", "km", "desc", "count", "2",
       "storedist"},
      {"geosearchstore", "to", "?", "frommember", "0", "frommember", "210", "byradius", "900", "km", "count",
       "3", "any"},
      {"geosearchstore", "to", "?", "frommember", "none", "byradius", "1", "km"},
      {"geosearchstore", "to", "?", "fromlonlat", "-50", "5", "byradius", "1", "km"},
      {"GeoSearchStore", "to", "?", "fromlonlat", "5", "5", "asc", "desc"},
      {"georadius", "?", "5", "5", "120", "km", "storedist", "to"},
      {"georadiusbymember", "?", "105", "120", "km", "store", "other", "store", "to"}};
  for (const Words& search : searches) {
    const auto result_of = [&](const std::string& source) {
      Words words = search;
      std::ranges::replace(words, "?", source);
      const std::string reply = Run(words);
      EXPECT_LE(attached_, 5U);
      return reply + Run({"zpopmin", "to", "100"});
    };
    EXPECT_EQ(result_of("map"), result_of("{to}map")) << testing::PrintToString(search);
  }
}

TEST_F(NarrowFetchTest, AnExpiredMapHasNoPoints) {
  Run({"geoadd", "map", "5", "5", "a"});
  Run({"pexpire", "map", "10"});
  cluster_.Advance(11);
  EXPECT_EQ(Run({"geosearchstore", "to", "map", "fromlonlat", "5", "5", "byradius", "10", "km"}), ":0\r\n");
}

TEST_F(NarrowFetchTest, OnlyTheKeysOfASortedPageTravel) {
  Fill("ranking", 300, /*is_sorted=*/true);
  for (int i = 0; i < 300; ++i) Run({"set", "title:" + std::to_string(i), "t" + std::to_string(i)});
  EXPECT_EQ(Run({"sort", "ranking", "by", "nosort", "desc", "limit", "1", "2", "get", "title:*"}),
            Array({"t298", "t297"}));
  EXPECT_EQ(attached_, 2U);
  EXPECT_EQ(Run({"sort", "ranking", "limit", "7", "2", "store", "to"}), ":2\r\n");
  EXPECT_EQ(attached_, 0U);
  EXPECT_EQ(Run({"lrange", "to", "0", "-1"}), Array({"7", "8"}));
}

TEST_F(NarrowFetchTest, PagesAreThoseOfAWholeSort) {
  std::mt19937 random(1);
  for (int i = 0; i < 30; ++i) {
    const std::string element = std::to_string(i * 7 % 30);
    Run({"rpush", "list", element});
    Run({"sadd", "set", element});
    Run({"zadd", "zset", std::to_string(i), element});
    if (i % 5 != 0) Run({"set", "w" + element, std::to_string(random() % 100)});
    if (i % 3 != 0) Run({"hset", "h" + element, "f", "f" + element});
  }
  const std::vector<Words> options = {{"by", "w*"}, {"by", "nosort"}, {"by", "h*->f"},
                                      {"get", "#"}, {"get", "w*"},    {"get", "h*->f"},
                                      {"desc"},     {"alpha"},        {"store", "to"}};
  for (int round = 0; round < 300; ++round) {
    Words words = {"sort", Words{"list", "set", "zset", "none", "w7"}[random() % 5], "limit",
                   std::to_string(static_cast<int>(random() % 35) - 2), std::to_string(random() % 6)};
    for (int i = 0; i < 4; ++i) {
      const Words& option = options[random() % options.size()];
      words.append_range(option);
    }
    const auto result_at = [&](uint32_t level) {
      cluster_.feature_level = level;
      Run({"rpush", "to", "old"});
      const std::string reply = Run(words);
      return reply + Run({"lpop", "to", "100"});
    };
    ASSERT_EQ(result_at(kLookupsLevel), result_at(kLookupsLevel - 1)) << testing::PrintToString(words);
  }
}

// ZINTER adds the scores in the order of the sizes, and the sum depends on that order.
TEST_F(NarrowFetchTest, ScoresAreRoundedAsInOneSlot) {
  Fill("c", 100, /*is_sorted=*/true);
  Run({"zadd", "a", "0.3", "m", "0", "x"});
  Run({"zadd", "b", "0.2", "m", "0", "x", "0", "y"});
  Run({"zadd", "c", "0.1", "m"});
  EXPECT_EQ(Run({"zinterstore", "to", "3", "c", "b", "a"}), ":1\r\n");
  EXPECT_LT(attached_, 10U);
  EXPECT_EQ(Run({"zcount", "to", "0.6", "0.6"}), ":1\r\n");
}

// Regression: the repeated members counted as rows of the large source, so that it seemed smaller than the
// others.
TEST_F(NarrowFetchTest, ScoresAreRoundedAsInOneSlotIfTheSmallSourceIsRepeated) {
  Fill("c", 200, /*is_sorted=*/true);
  Run({"zadd", "a", "1", "m", "1", "x"});
  Run({"zadd", "c", "1e16", "m"});
  EXPECT_EQ(Run({"zinterstore", "to", "3", "c", "a", "a"}), ":1\r\n");
  EXPECT_LT(attached_, 20U);
  EXPECT_EQ(Run({"zcount", "to", "(1e16", "inf"}), ":1\r\n");
}

// A member that is added after the lookups would seem to be missing from the large set.
TEST_F(NarrowFetchTest, BaseBesideTheDestinationNeedsATransaction) {
  Fill("large", 1000);
  Fill("{to}small", 5, /*is_sorted=*/false, 400);
  for (const bool is_in_transaction : {false, true}) {
    PretendTransaction(is_in_transaction);
    EXPECT_EQ(Run({"sdiffstore", "to", "{to}small", "large"}), ":2\r\n");
    EXPECT_EQ(attached_, is_in_transaction ? 3U : 1000U);
  }
}

TEST_F(NarrowFetchTest, EarlierReleasesAreAskedForWholeKeys) {
  Fill("large", 1000);
  Fill("small", 5);
  cluster_.feature_level = kLookupsLevel - 1;
  cluster_.ClearLog();
  EXPECT_EQ(Run({"sinterstore", "to", "large", "small"}), ":5\r\n");
  EXPECT_EQ(Run({"smove", "large", "to", "7"}), ":1\r\n");
  for (const std::string& request : cluster_.log())
    EXPECT_FALSE(request.starts_with("orrery.count") || request.starts_with("orrery.members")) << request;
}

TEST_F(NarrowFetchTest, ResultsAreThoseOfOneSlot) {
  const Words keys = {"{a}1", "{a}2", "{b}1", "{c}1", "{d}1"};
  constexpr size_t kSizes[] = {0, 1, 4, 90, 300};
  std::mt19937 random(1);
  for (int round = 0; round < 150; ++round) {
    PretendTransaction(round % 2 == 0);
    for (const std::string& key : keys) {
      const size_t members = kSizes[random() % std::size(kSizes)], step = 1 + random() % 3,
                   type = random() % 20;
      for (const std::string& name : {key, "{all}" + key}) {
        Fill(name, members, /*is_sorted=*/type < 4, step);
        if (type == 4) Run({"set", name, "string"});
      }
    }
    const std::string name = Words{"sinter", "sdiff", "zinter", "zdiff"}[random() % 4];
    const bool stores = random() % 2 == 0;
    Words chosen(3 + random() % 2);
    std::ranges::generate(chosen, [&] { return keys[random() % keys.size()]; });
    const auto result_with = [&](const std::string& tag) {
      Words words = {stores ? name + "store" : name};
      if (stores) words.push_back(tag + chosen[0]);
      if (name[0] == 'z') words.push_back(std::to_string(chosen.size() - 1));
      for (size_t i = 1; i < chosen.size(); ++i) words.push_back(tag + chosen[i]);
      const std::string reply = Run(words);
      return reply + Run({"zunion", "1", tag + chosen[0], "withscores"});
    };
    ASSERT_EQ(result_with(""), result_with("{all}")) << round;
  }
}

TEST_F(NarrowFetchTest, SourcesBeyondTheLimitAreRefused) {
  cluster_.dispatcher().environment().request_bytes_max = 2500;
  for (const char* key : {"a", "b", "c"}) Run({"set", key, std::string(1000, 'x')});
  EXPECT_EQ(Run({"bitop", "or", "to", "a", "b"}), ":1000\r\n");
  EXPECT_EQ(Run({"bitop", "or", "other", "a", "b", "c"}), replication::RequestTooLarge(2500).reply);
  EXPECT_EQ(Run({"exists", "other"}), ":0\r\n");
}

// Thirty strings in as many slots. A list has their names.
class FetchLimitTest : public NarrowFetchTest {
 protected:
  static constexpr size_t kLimit = 100'000;

  void Store(size_t first_bytes, size_t other_bytes) {
    cluster_.dispatcher().environment().request_bytes_max = kLimit;
    for (int i = 0; i < 30; ++i) {
      const std::string key = "s" + std::to_string(i);
      Run({"set", key, std::string(sizes_[key] = i == 0 ? first_bytes : other_bytes, 'x')});
      Run({"rpush", "names", key});
      bitop_.push_back(key);
    }
    cluster_.on_run = [this](const replication::Request& request) {
      const auto size = sizes_.find(std::string(request.args[1]));
      if (size != sizes_.end() && (request.reply_share == 0 || size->second < request.reply_share))
        copied_bytes_ += size->second;
    };
  }

  std::vector<std::string> bitop_ = {"bitop", "or", "to"};
  const std::vector<std::string> sort_ = {"sort", "names", "by", "nosort", "get", "*", "store", "to"};
  std::map<std::string, size_t> sizes_;
  size_t copied_bytes_ = 0;
};

TEST_F(FetchLimitTest, RefusalComesBeforeMoreThanTheLimitIsFetched) {
  Store(30'000, 30'000);
  for (const auto& command : {bitop_, sort_}) {
    copied_bytes_ = 0;
    EXPECT_EQ(Run(command), replication::RequestTooLarge(kLimit).reply);
    EXPECT_EQ(copied_bytes_, 90'000U);
  }
}

TEST_F(FetchLimitTest, OneSourceMayTakeNearlyAllOfTheLimit) {
  Store(90'000, 1);
  EXPECT_EQ(Run(bitop_), ":90000\r\n");
  EXPECT_EQ(Run(sort_), ":30\r\n");
  EXPECT_EQ(Run({"lindex", "to", "0"}).size(), 90'010U);
}

}  // namespace
}  // namespace orrery::commands
