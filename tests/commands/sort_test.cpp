// SORT with patterns and destinations in other slots. The transcripts cover a single slot.

#include <gtest/gtest.h>

#include <algorithm>

#include "commands/fake_cluster.h"
#include "commands/table/sort_arguments.h"

namespace orrery::commands {
namespace {

using replication::Outcome;

std::string Bulks(const std::vector<std::string>& texts) {
  std::string reply = "*" + std::to_string(texts.size()) + "\r\n";
  for (const std::string& text : texts) {
    reply += text == "(nil)" ? "$-1\r\n" : "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
  }
  return reply;
}

class SortTest : public testing::Test {
 protected:
  std::string Run(const std::vector<std::string_view>& args) { return cluster_.Run(args); }

  FakeCluster cluster_;
};

TEST_F(SortTest, PatternsFindKeysOfAllSlots) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    FakeCluster cluster(seed);
    std::vector<std::string> expected;
    for (int i = 0; i < 300; ++i) {
      const std::string name = std::to_string(i);
      cluster.Run({"sadd", "source", name});
      cluster.Run({"set", "weight_" + name, std::to_string(1000 - i)});
      if (i % 3 == 0) cluster.Run({"hset", "h_" + name, "name", "n" + name, "other", "x"});
      expected.insert(expected.begin(), {name, i % 3 == 0 ? "n" + name : "(nil)"});
    }
    EXPECT_EQ(cluster.Run({"sort", "source", "by", "weight_*", "get", "#", "get", "h_*->name"}),
              Bulks(expected));
    EXPECT_EQ(cluster.Run({"sort_ro", "source", "by", "weight_*", "get", "#", "get", "h_*->name"}),
              Bulks(expected));
  }
}

TEST_F(SortTest, LargeSourceTakesSeveralTurnsAndLosesNoPatternKey) {
  constexpr int kMembers = 2500;
  const std::string padding(500, '.');
  for (int i = 0; i < kMembers; ++i) {
    Run({"sadd", "source", std::to_string(i) + padding});
    Run({"set", "name_" + std::to_string(i) + padding, "x"});
  }
  EXPECT_EQ(Run({"sort", "source", "by", "nosort", "get", "name_*"}),
            Bulks(std::vector<std::string>(kMembers, "x")));
}

TEST_F(SortTest, TurnsMayEndBetweenThePatternsOfAnElement) {
  const std::string padding(400'000, '.');
  std::vector<std::string> expected;
  for (const std::string element : {"1", "2"}) {
    Run({"rpush", "list", element});
    for (const std::string pattern : {"a", "b", "c", "d", "e"})
      Run({"set", padding + pattern + element, expected.emplace_back(pattern + element)});
  }
  const std::string a = padding + "a*", b = padding + "b*", c = padding + "c*", d = padding + "d*",
                    e = padding + "e*";
  for (const std::string_view count : {"2", "-1"}) {  // a page, and no page
    EXPECT_EQ(Run({"sort", "list", "limit", "0", count, "get", a, "get", b, "get", c, "get", d, "get", e}),
              Bulks(expected));
  }
}

TEST_F(SortTest, FirstPagesOfALongListAreThoseOfTheWholeSort) {
  std::vector<std::string> elements;
  for (int i = 0; i < 200; ++i) {
    const std::string& element = elements.emplace_back(std::to_string(i * 37 % 200));
    Run({"rpush", "list", element});
    Run({"set", "weight_" + element, element.substr(element.size() - 1)});
  }
  for (const bool descends : {false, true}) {
    std::vector<std::string> sorted = elements;
    std::ranges::stable_sort(sorted, [&](const std::string& a, const std::string& b) {
      return descends ? b.back() < a.back() : a.back() < b.back();
    });
    EXPECT_EQ(Run({"sort", "list", "by", "weight_*", "alpha", descends ? "desc" : "asc", "limit", "3", "20"}),
              Bulks({sorted.begin() + 3, sorted.begin() + 23}));
  }
  EXPECT_EQ(Run({"sort", "list", "limit", "0", "0"}), Bulks({}));
}

TEST_F(SortTest, NamesOfPatternKeysCountTowardTheLimitOfARequest) {
  for (int i = 0; i < 100; ++i) Run({"sadd", "source", std::to_string(i)});
  cluster_.dispatcher().environment().request_bytes_max = 50'000;
  const std::string pattern = std::string(1000, 'p') + "*";
  const std::string refusal = "-ERR what the command needs is larger than 50000 bytes\r\n";
  EXPECT_EQ(Run({"sort", "source", "by", pattern}), refusal);
  EXPECT_EQ(Run({"sort", "source", "limit", "0", "100", "get", pattern}), refusal);
  EXPECT_EQ(Run({"sort", "source", "limit", "0", "1", "get", pattern}), Bulks({"(nil)"}));
}

TEST_F(SortTest, OneSlotAnswersAloneWhatItCan) {
  Run({"sadd", "{t}s", "2", "1"});
  Run({"set", "{t}w1", "9"});
  cluster_.ClearLog();
  EXPECT_EQ(Run({"sort", "{t}s"}), Bulks({"1", "2"}));
  EXPECT_EQ(Run({"sort", "{t}s", "by", "{t}w*", "get", "#"}), Bulks({"2", "1"}));
  EXPECT_EQ(Run({"sort", "{t}s", "by", "none", "get", "{t}w*"}).substr(0, 4), "*2\r\n");
  EXPECT_EQ(Run({"sort", "s", "get"}), "-ERR syntax error\r\n");
  EXPECT_EQ(cluster_.log().size(), 4u);
}

TEST_F(SortTest, KeysThatDoNotFitThePatternFindNothing) {
  Run({"sadd", "s", "1", "2", "3", "4"});
  Run({"sadd", "h_1", "x"});
  Run({"set", "h_2", "string"});
  Run({"hset", "h_3", "f", "v"});
  Run({"hset", "h_4", "other", "v"});
  EXPECT_EQ(Run({"sort", "s", "get", "h_*->f"}), Bulks({"(nil)", "(nil)", "v", "(nil)"}));
  EXPECT_EQ(Run({"sort", "s", "get", "h_*"}), Bulks({"(nil)", "string", "(nil)", "(nil)"}));
}

TEST_F(SortTest, IgnoresExpiredKeys) {
  Run({"sadd", "s", "1", "2"});
  Run({"set", "w_1", "one", "px", "100"});
  Run({"hset", "h_2", "f", "two"});
  Run({"pexpire", "h_2", "100"});
  EXPECT_EQ(Run({"sort", "s", "get", "w_*", "get", "h_*->f"}), Bulks({"one", "(nil)", "(nil)", "two"}));
  cluster_.Advance(101);
  EXPECT_EQ(Run({"sort", "s", "get", "w_*", "get", "h_*->f"}), Bulks({"(nil)", "(nil)", "(nil)", "(nil)"}));
}

TEST_F(SortTest, AnErrorOfAnotherSlotIsTheReply) {
  Run({"sadd", "s", "1", "2"});
  cluster_.Fail(SlotOf("w_2"), replication::Response{Outcome::kClusterDown, "down"});
  const std::string reply = Run({"sort", "s", "by", "w_*"});
  EXPECT_EQ(reply.substr(0, 12), "-CLUSTERDOWN");
  cluster_.Fail(SlotOf("w_2"), std::nullopt);
  EXPECT_EQ(Run({"sort", "s", "by", "w_*"}), Bulks({"1", "2"}));
}

TEST_F(SortTest, StoresInAnotherSlot) {
  ASSERT_NE(SlotOf("source"), SlotOf("target"));
  Run({"rpush", "source", "2", "1", "2"});
  EXPECT_EQ(Run({"sort", "source", "store", "target"}), ":3\r\n");
  EXPECT_EQ(Run({"lrange", "target", "0", "-1"}), Bulks({"1", "2", "2"}));
  Run({"set", "w_1", "9"});
  EXPECT_EQ(Run({"sort", "source", "by", "w_*", "get", "w_*", "get", "#", "store", "target"}), ":6\r\n");
  EXPECT_EQ(Run({"lrange", "target", "0", "-1"}), Bulks({"", "2", "", "2", "9", "1"}));
  EXPECT_EQ(Run({"sort", "absent", "store", "target"}), ":0\r\n");
  EXPECT_EQ(Run({"exists", "target"}), ":0\r\n");
  EXPECT_EQ(Run({"lrange", "source", "0", "-1"}), Bulks({"2", "1", "2"}));
}

TEST_F(SortTest, AListInAnotherSlotKeepsItsOrder) {
  Run({"rpush", "source", "c", "a", "b"});
  EXPECT_EQ(Run({"sort", "source", "by", "nosort", "limit", "1", "5", "store", "target"}), ":2\r\n");
  EXPECT_EQ(Run({"lrange", "target", "0", "-1"}), Bulks({"a", "b"}));
  EXPECT_EQ(Run({"sort", "source", "by", "nosort", "desc", "store", "target"}), ":3\r\n");
  EXPECT_EQ(Run({"lrange", "target", "0", "-1"}), Bulks({"b", "a", "c"}));
}

TEST_F(SortTest, WrongTypesAreRefusedAfterGathering) {
  Run({"set", "text", "x"});
  EXPECT_EQ(Run({"sort", "text", "by", "w_*"}).substr(0, 10), "-WRONGTYPE");
  EXPECT_EQ(Run({"sort", "absent", "by", "w_*"}), "*0\r\n");
}

// A list may repeat an element, and a call a pattern. So little data can give a huge result.
class SortLimitTest : public testing::Test {
 protected:
  static constexpr size_t kLimit = 100'000;
  static constexpr size_t kElements = 1000;

  SortLimitTest() {
    cluster_.Run({"set", "{t}large", std::string(10'000, 'v')});
    for (size_t i = 0; i < kElements; ++i) cluster_.Run({"rpush", "{t}list", "large"});
    cluster_.slot(SlotOf("t")).set_command_bytes_max(kLimit);
    executor_.LimitReplies(kLimit);
  }
  std::string Sort(std::vector<std::string_view> options) {
    options.insert(options.begin(), {"sort", "{t}list", "alpha"});
    replication::Request request({}, SlotOf("t"));
    request.args.Assign(options);
    std::string reply;
    cluster_.slot(SlotOf("t")).Run([&](storage::Transaction& transaction) {
      executor_.Execute(request, &transaction, &reply);
      if (transaction.is_overfull()) reply = transaction.changed() ? "refused late" : "refused";
    });
    return reply;
  }
  uint64_t lookups() const { return executor_.counts().hits + executor_.counts().misses; }

  FakeCluster cluster_;
  Executor executor_;
};

TEST_F(SortLimitTest, StoreStopsAtTheLimit) {
  EXPECT_EQ(Sort({"get", "{t}*", "store", "{t}out"}), "refused");
  EXPECT_LT(lookups(), 20U);
  EXPECT_EQ(Sort({"limit", "0", "9", "get", "{t}*", "store", "{t}out"}), ":9\r\n");
}

TEST_F(SortLimitTest, MissingValuesCountToo) {
  std::vector<std::string_view> options;
  for (int i = 0; i < 100; ++i) options.insert(options.end(), {"get", "{t}missing*"});
  EXPECT_EQ(Sort(options), "-ERR the reply is larger than 100000 bytes\r\n");
  options.insert(options.end(), {"store", "{t}out"});
  EXPECT_EQ(Sort(options), "refused");
}

TEST_F(SortLimitTest, EqualElementsShareALongWeight) {
  cluster_.Run({"set", "{t}first", std::string(10'000, 'a')});
  cluster_.Run({"rpush", "{t}list", "first", "missing", "first"});
  EXPECT_EQ(Sort({"by", "{t}*", "limit", "0", "4"}), Bulks({"missing", "first", "first", "large"}));
  EXPECT_LT(lookups(), 10U);
}

TEST(SortArgumentsTest, PatternsNameKeysAndFields) {
  EXPECT_EQ(KeyOfPattern("w_*", "1").key, "w_1");
  EXPECT_EQ(KeyOfPattern("*", "1").key, "1");
  EXPECT_EQ(KeyOfPattern("a*b*", "1").key, "a1b*");
  EXPECT_EQ(KeyOfPattern("h_*->f", "1").key, "h_1");
  EXPECT_EQ(KeyOfPattern("h_*->f", "1").field, "f");
  EXPECT_EQ(KeyOfPattern("h_*_x->f->g", "1").key, "h_1_x");
  EXPECT_EQ(KeyOfPattern("h_*_x->f->g", "1").field, "f->g");
  EXPECT_EQ(KeyOfPattern("h->_*", "1").key, "h->_1");
  EXPECT_EQ(KeyOfPattern("h_*->", "1").key, "h_1->");
  EXPECT_EQ(KeyOfPattern("h_*->", "1").field, "");
  EXPECT_FALSE(NamesKeys("#"));
  EXPECT_FALSE(NamesKeys("nosort"));
  EXPECT_TRUE(NamesKeys("#*"));
}

TEST(SortArgumentsTest, APatternsSlotIsKnownByItsHashTag) {
  EXPECT_EQ(SlotOfPattern("{t}w_*"), SlotOf("t"));
  EXPECT_EQ(SlotOfPattern("a{t}w_*->{x}"), SlotOf("t"));
  EXPECT_EQ(SlotOfPattern("w_*{t}"), std::nullopt);
  EXPECT_EQ(SlotOfPattern("{w_*}"), std::nullopt);
  EXPECT_EQ(SlotOfPattern("{}w_*"), std::nullopt);
}

TEST(SortArgumentsTest, FindsTheDestinationAfterOtherOptions) {
  const std::vector<std::string_view> args = {"sort",  "k",     "get",    "store", "by",
                                              "store", "STORE", "target", "desc"};
  const SortArguments sort = ParseSort(args, true);
  EXPECT_EQ(sort.store_arg, 7u);
  EXPECT_EQ(sort.by, "store");
  EXPECT_FALSE(sort.sorts);
  EXPECT_EQ(ParseSort(args, false).error, "ERR syntax error");
}

}  // namespace
}  // namespace orrery::commands
