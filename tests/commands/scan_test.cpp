#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <iostream>
#include <random>
#include <set>

#include "commands/fake_cluster.h"
#include "commands/handlers/keys/scan_cursor.h"
#include "orrery/storage/row_key.h"
#include "resp/value_parser.h"

namespace orrery::commands {
namespace {

struct Page {
  std::string cursor;
  std::vector<std::string> keys;
};

Page ParsePage(const std::string& reply) {
  const auto value = resp::ParseValue(reply);
  EXPECT_TRUE(value.ok() && value->is_aggregate() && value->elements().size() == 2) << reply;
  Page page;
  page.cursor = value->elements()[0].text();
  for (const auto& key : value->elements()[1].elements()) page.keys.emplace_back(key.text());
  return page;
}

struct Walk {
  std::multiset<std::string> keys;
  size_t calls = 0;
  size_t largest_page = 0;
};

/// A whole SCAN with these options; between() is called between any two calls.
Walk ScanAll(FakeCluster* cluster, const std::vector<std::string_view>& options,
             const std::function<void()>& between = nullptr) {
  Walk walk;
  std::string cursor = "0";
  do {
    std::vector<std::string_view> args = {"scan", cursor};
    args.append_range(options);
    const Page page = ParsePage(cluster->Run(args));
    walk.keys.insert(page.keys.begin(), page.keys.end());
    walk.largest_page = std::max(walk.largest_page, page.keys.size());
    cursor = page.cursor;
    EXPECT_LE(cursor.size(), 12u) << "a cursor of more than 38 bits: " << cursor;
    ++walk.calls;
    if (between) between();
  } while (cursor != "0" && walk.calls < 100'000);
  EXPECT_EQ(cursor, "0");
  return walk;
}

// The limit of exact integers in a double, and thus in JavaScript.
constexpr uint64_t kExactEnd = uint64_t{1} << 53;
constexpr uint64_t kOrderEnd = uint64_t{1} << 48;

TEST(ScanCursorTest, RoundTripsWithinADouble) {
  for (const ScanPosition& position :
       {ScanPosition{0, kOrderStep}, ScanPosition{1, 0}, ScanPosition{16383, kOrderEnd - kOrderStep}}) {
    const uint64_t cursor = CursorOf(position);
    EXPECT_NE(cursor, 0u);
    EXPECT_LT(cursor, kExactEnd);
    EXPECT_EQ(ParseCursor(std::to_string(cursor)), position);
  }
  EXPECT_EQ(CursorOf({kSlotCount, 0}), 0u);
  EXPECT_EQ(ParseCursor("0"), (ScanPosition{0, 0}));
}

TEST(ScanCursorTest, RoundsPositionsDown) {
  const uint64_t cursor = CursorOf({7, 5 * kOrderStep - 1});
  EXPECT_EQ(ParseCursor(std::to_string(cursor)), (ScanPosition{7, 4 * kOrderStep}));
}

// Older nodes put the whole order in a 62-bit cursor.
TEST(ScanCursorTest, UnderstandsWhatOlderNodesGave) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 1000; ++i) {
    const ScanPosition position{static_cast<uint32_t>(random() % kSlotCount),
                                kOrderStep + random() % (kOrderEnd - kOrderStep)};
    EXPECT_EQ(ParseCursor(std::to_string(position.order << 14 | position.slot)), position);
  }
  EXPECT_EQ(ParseCursor("16383"), (ScanPosition{16383, 0}));
}

TEST(ScanCursorTest, RefusesWhatNoNodeEverGave) {
  for (const char* text : {"x", "1x", " 1", "--1", "+", "0x10", "99999999999999999999"}) {
    EXPECT_EQ(ParseCursor(text), std::nullopt) << text;
  }
  // Other numbers that Redis accepts end the scan.
  for (const char* text : {"-1", "4611686018427387904"})
    EXPECT_EQ(ParseCursor(text), (ScanPosition{kSlotCount, 0}));
  for (const char* text : {"", "+0", "-0"}) EXPECT_EQ(ParseCursor(text), (ScanPosition{0, 0}));
}

TEST(ScanTest, OptionErrorsMatchRedis) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"scan", "x"}), "-ERR invalid cursor\r\n");
  EXPECT_EQ(cluster.Run({"scan", "0", "count"}), "-ERR syntax error\r\n");
  EXPECT_EQ(cluster.Run({"scan", "0", "count", "0"}), "-ERR syntax error\r\n");
  EXPECT_EQ(cluster.Run({"scan", "0", "count", "a"}), "-ERR value is not an integer or out of range\r\n");
  EXPECT_EQ(cluster.Run({"scan", "0", "bogus", "a"}), "-ERR syntax error\r\n");
}

TEST(ScanTest, EmptyKeyspaceTakesOneCall) {
  FakeCluster cluster;
  EXPECT_EQ(cluster.Run({"scan", "0"}), "*2\r\n$1\r\n0\r\n*0\r\n");
  EXPECT_EQ(cluster.surveys(), 1u);
}

TEST(ScanTest, SparseKeyspaceTakesFewCallsAndVisitsFewSlots) {
  FakeCluster cluster;
  for (const std::string& key : KeysOfDistinctSlots("k", 5)) cluster.Run({"set", key, "v"});
  cluster.ClearLog();
  const Walk walk = ScanAll(&cluster, {});
  EXPECT_EQ(walk.keys.size(), 5u);
  EXPECT_EQ(walk.calls, 1u);
  EXPECT_LT(cluster.log().size(), 20u);
}

TEST(ScanTest, SparseKeyspaceInDoubtTakesFewCalls) {
  FakeCluster cluster;
  cluster.in_doubt = true;
  for (const std::string& key : KeysOfDistinctSlots("k", 5)) cluster.Run({"set", key, "v"});
  const Walk walk = ScanAll(&cluster, {});
  EXPECT_EQ(walk.keys.size(), 5u);
  EXPECT_LE(walk.calls, 5u);
  EXPECT_LE(cluster.in_flight_max(), 256u);
}

TEST(ScanTest, PagesAreAboutAsLongAsCountSays) {
  FakeCluster cluster;
  for (int i = 0; i < 3000; ++i) cluster.Run({"set", "key" + std::to_string(i), "v"});
  for (const auto& [count, longest] : {std::pair<const char*, size_t>{"1", 8}, {"10", 40}, {"200", 420}}) {
    SCOPED_TRACE(count);
    const Walk walk = ScanAll(&cluster, {"COUNT", count});
    EXPECT_EQ(walk.keys.size(), 3000u);
    EXPECT_EQ(std::set<std::string>(walk.keys.begin(), walk.keys.end()).size(), 3000u);
    EXPECT_LE(walk.largest_page, longest);
    EXPECT_LE(walk.calls, 2 * 3000 / static_cast<size_t>(std::stoi(count)) + 2);
  }
}

TEST(ScanTest, NextCallAsksEnoughSlotsAtOnce) {
  FakeCluster cluster;
  for (int i = 0; i < 16'000; ++i) cluster.Run({"set", "key" + std::to_string(i), "v"});
  const std::string cursor = ParsePage(cluster.Run({"scan", "0", "COUNT", "100"})).cursor;
  cluster.ClearLog();
  cluster.ForgetInFlightMax();
  EXPECT_GE(ParsePage(cluster.Run({"scan", cursor})).keys.size(), 10u);
  EXPECT_EQ(cluster.in_flight_max(), cluster.log().size());
}

TEST(ScanTest, LargeSlotsAreCutIntoPages) {
  FakeCluster cluster;
  for (int i = 0; i < 500; ++i) cluster.Run({"set", "{big}" + std::to_string(i), "v"});
  const Walk walk = ScanAll(&cluster, {"COUNT", "20"});
  EXPECT_EQ(walk.keys.size(), 500u);
  EXPECT_LE(walk.largest_page, 40u);
  EXPECT_GE(walk.calls, 12u);
}

TEST(ScanTest, PatternWithAHashTagAsksOnlyItsSlot) {
  FakeCluster cluster;
  for (int i = 0; i < 100; ++i) {
    for (const char* prefix : {"key", "{a}"}) cluster.Run({"set", prefix + std::to_string(i), "v"});
  }
  cluster.ClearLog();
  EXPECT_EQ(ScanAll(&cluster, {"MATCH", "{a}*"}).keys.size(), 100u);
  EXPECT_EQ(cluster.Run({"keys", "{a}99*"}), "*1\r\n$5\r\n{a}99\r\n");
  for (const std::string& request : cluster.log()) EXPECT_TRUE(request.ends_with(" 15495")) << request;
  EXPECT_EQ(cluster.surveys(), 0u);
  const std::string past_the_slot = std::to_string(CursorOf({15496, 0}));
  EXPECT_EQ(ParsePage(cluster.Run({"scan", past_the_slot, "MATCH", "{a}*"})).cursor, "0");
}

TEST(ScanTest, ClusterPortShowsNoKeysOfAForeignHashTag) {
  FakeCluster cluster;
  cluster.Run({"set", "{a}", "v"});
  cluster.session.own_slots_only = true;
  cluster.foreign.set(SlotOf("a"));
  EXPECT_TRUE(ScanAll(&cluster, {"MATCH", "{a}*"}).keys.empty());
  EXPECT_EQ(cluster.Run({"keys", "{a}*"}), "*0\r\n");
}

// Keys in one slot whose hashes share the 24 bits that a cursor stores.
std::vector<std::string> KeysOfOneCursor() {
  std::vector<std::string> keys;
  for (const int number :
       {0,         5061580,   8540398,   30446294,  40633731,  76982786,  77201750,  181069628,
        182817591, 204142881, 214061761, 216991817, 308355971, 323705984, 323947882, 330540316,
        331466863, 343038066, 348966252, 352761475, 360656727, 363559485, 363875353, 391241373,
        419117220, 422674017, 437524615, 490556911, 494512669, 496775154}) {
    keys.push_back("{t}" + std::to_string(number));
  }
  for (const std::string& key : keys) {
    EXPECT_EQ(CutOrder(storage::KeyOrder(key)), CutOrder(storage::KeyOrder(keys[0]))) << key;
  }
  return keys;
}

TEST(ScanTest, KeysThatACursorCannotTellApartAreShownOnceEach) {
  FakeCluster cluster;
  const std::vector<std::string> alike = KeysOfOneCursor();
  for (const std::string& key : alike) cluster.Run({"set", key, "v"});
  for (int i = 1; i <= 300; ++i) cluster.Run({"set", "{t}" + std::to_string(i), "v"});
  for (const char* count : {"1", "2", "7", "29", "30", "100", "1000"}) {
    SCOPED_TRACE(count);
    const Walk walk = ScanAll(&cluster, {"COUNT", count});
    EXPECT_EQ(walk.keys.size(), alike.size() + 300);
    EXPECT_EQ(std::set<std::string>(walk.keys.begin(), walk.keys.end()).size(), alike.size() + 300);
    // A page exceeds COUNT only if its keys share a cursor.
    EXPECT_GE(walk.calls, 300 / static_cast<size_t>(std::stoi(count)));
    EXPECT_LE(walk.largest_page, static_cast<size_t>(std::stoi(count)) + alike.size());
  }
}

// Imitates an older node, which may end a page after any key.
std::string PageOfAnOlderNode(const std::vector<std::string>& keys, const replication::Request& request) {
  std::vector<std::pair<uint64_t, std::string>> ordered;
  for (const std::string& key : keys) ordered.emplace_back(storage::KeyOrder(key), key);
  std::sort(ordered.begin(), ordered.end());
  const uint64_t from = std::stoull(std::string(request.args[1]));
  const uint64_t count = std::stoull(std::string(request.args[2]));
  std::vector<std::string> shown;
  uint64_t next = 0;
  for (const auto& [order, key] : ordered) {
    if (order < from) continue;
    if (shown.size() >= count) {
      next = order;
      break;
    }
    shown.push_back(key);
  }
  std::string reply;
  resp::ReplyWriter writer(&reply);
  writer.Array(3);
  writer.Integer(static_cast<int64_t>(next));
  writer.Integer(static_cast<int64_t>(shown.size()));
  writer.Array(shown.size());
  for (const std::string& key : shown) writer.BulkString(key);
  return reply;
}

TEST(ScanTest, PagesOfOlderNodesEndToo) {
  FakeCluster cluster;
  std::vector<std::string> keys = KeysOfOneCursor();
  for (int i = 1; i <= 50; ++i) keys.push_back("{t}" + std::to_string(i));
  for (const std::string& key : keys) cluster.Run({"set", key, "v"});
  const SlotId slot = SlotOf("{t}");
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] != "orrery.scan" || request.slot != slot) return;
    cluster.Fail(slot, replication::Response{replication::Outcome::kReply, PageOfAnOlderNode(keys, request)});
  };
  for (const char* count : {"1", "3", "10", "29", "30", "31"}) {
    SCOPED_TRACE(count);
    const Walk walk = ScanAll(&cluster, {"COUNT", count});
    EXPECT_EQ(std::set<std::string>(walk.keys.begin(), walk.keys.end()),
              std::set<std::string>(keys.begin(), keys.end()));
  }
}

TEST(ScanTest, CountingASlotTakesOneRequest) {
  FakeCluster cluster;
  for (int i = 0; i < 5000; ++i) cluster.Run({"set", "{t}" + std::to_string(i), "v"});
  size_t requests = 0;
  cluster.on_run = [&](const replication::Request&) { ++requests; };
  EXPECT_EQ(cluster.Run({"cluster", "countkeysinslot", std::to_string(SlotOf("{t}"))}), ":5000\r\n");
  EXPECT_EQ(requests, 1U);
}

TEST(ScanTest, FiltersByPatternAndType) {
  FakeCluster cluster;
  for (int i = 0; i < 300; ++i) cluster.Run({"set", "key" + std::to_string(i), "v"});
  const Walk some = ScanAll(&cluster, {"MATCH", "key12*", "TYPE", "string"});
  EXPECT_EQ(some.keys.size(), 11u);
  EXPECT_TRUE(
      std::all_of(some.keys.begin(), some.keys.end(), [](const auto& k) { return k.starts_with("key12"); }));
  EXPECT_TRUE(ScanAll(&cluster, {"TYPE", "hash"}).keys.empty());
  EXPECT_EQ(ScanAll(&cluster, {"MATCH", "*"}).keys.size(), 300u);
  EXPECT_TRUE(ScanAll(&cluster, {"TYPE", ""}).keys.empty());
  EXPECT_TRUE(ScanAll(&cluster, {"MATCH", ""}).keys.empty());
}

TEST(ScanTest, HidesOtherDatabasesAndExpiredKeys) {
  FakeCluster cluster;
  cluster.Run({"set", "stays", "v"});
  cluster.Run({"set", "ends", "v", "PX", "10"});
  cluster.session.db = 1;
  cluster.Run({"set", "other", "v"});
  cluster.session.db = 0;
  cluster.Advance(20);
  EXPECT_EQ(ScanAll(&cluster, {}).keys, (std::multiset<std::string>{"stays"}));
}

TEST(ScanTest, FirstErrorInSlotOrderIsTheReply) {
  FakeCluster cluster;
  const auto keys = KeysOfDistinctSlots("k", 20);
  for (const std::string& key : keys) cluster.Run({"set", key, "v"});
  const auto last = std::max_element(keys.begin(), keys.end(),
                                     [](const auto& a, const auto& b) { return SlotOf(a) < SlotOf(b); });
  cluster.Fail(SlotOf(*last), replication::Response{replication::Outcome::kClusterDown, "away"});
  EXPECT_EQ(cluster.Run({"scan", "0", "count", "100"}), "-CLUSTERDOWN away\r\n");
}

/// Adds and removes keys during a scan, which must return every key that exists throughout.
void ScanUnderChange(uint64_t seed, bool in_doubt) {
  std::cout << "seed " << seed << (in_doubt ? " in doubt" : "") << "\n";
  std::mt19937_64 random(seed);
  std::deque<std::optional<std::string>> replies;  // a deque keeps their addresses stable
  FakeCluster cluster(seed);
  cluster.in_doubt = in_doubt;
  const size_t stable_count = 1 + random() % 400;
  const auto name = [&](const char* kind, uint64_t i) {
    // Some keys share a slot, so that pages end within slots.
    return (i % 4 == 0 ? "{" + std::to_string(i % 24) + "}" : std::string()) + kind + std::to_string(i);
  };
  std::set<std::string> stable;
  for (size_t i = 0; i < stable_count; ++i) stable.insert(name("stable", i));
  for (const std::string& key : stable) cluster.Run({"set", key, "v"});
  std::set<std::string> ever = stable;
  const auto change_one = [&] {
    const std::string key = name("passing", random() % 200);
    ever.insert(key);
    std::optional<std::string>* reply = &replies.emplace_back();
    random() % 2 == 0 ? cluster.Start({"set", key, "v"}, reply) : cluster.Start({"del", key}, reply);
  };
  cluster.on_run = [&](const replication::Request& request) {
    if (request.args[0] == "orrery.scan" && random() % 8 == 0) change_one();
  };
  const std::string count = std::to_string(1 + random() % 30);
  const Walk walk = ScanAll(&cluster, {"COUNT", count}, [&] {
    for (uint64_t i = random() % 10; i > 0; --i) change_one();
  });
  for (const std::string& key : stable) EXPECT_TRUE(walk.keys.contains(key)) << key << " was not shown";
  for (const std::string& key : walk.keys) EXPECT_TRUE(ever.contains(key)) << key << " never was";
  for (const std::string& key : stable) EXPECT_EQ(walk.keys.count(key), 1u) << key;
}

TEST(ScanTest, ShowsEveryKeyThatStaysWhileOthersComeAndGo) {
  for (uint64_t seed = 1; seed <= 40; ++seed) ScanUnderChange(seed, false);
}

TEST(ScanTest, ShowsEveryKeyThatStaysEvenInDoubt) {
  for (uint64_t seed = 101; seed <= 102; ++seed) ScanUnderChange(seed, true);
}

/// HSCAN, SSCAN and ZSCAN while elements are added and removed.
void ScanElementsUnderChange(uint64_t seed) {
  std::mt19937_64 random(seed);
  struct Kind {
    const char *scan, *add, *remove;
    size_t replies;  ///< per element
  };
  for (const Kind& kind : {Kind{"hscan", "hset", "hdel", 2}, Kind{"sscan", "sadd", "srem", 1},
                           Kind{"zscan", "zadd", "zrem", 2}}) {
    SCOPED_TRACE(std::string(kind.scan) + ", seed " + std::to_string(seed));
    FakeCluster cluster(seed);
    const auto add = [&](const std::string& element) {
      if (kind.add == std::string_view("hset")) cluster.Run({kind.add, "k", element, "v"});
      if (kind.add == std::string_view("sadd")) cluster.Run({kind.add, "k", element});
      if (kind.add == std::string_view("zadd")) cluster.Run({kind.add, "k", "1", element});
    };
    std::set<std::string> stable;
    for (size_t i = 1 + random() % 2000; i > 0; --i)
      stable.insert("stable" + std::to_string(random() % 100'000));
    for (const std::string& element : stable) add(element);
    std::multiset<std::string> shown;
    const std::string count = std::to_string(1 + random() % 100);
    std::string cursor = "0";
    size_t calls = 0;
    do {
      const Page page = ParsePage(cluster.Run({kind.scan, "k", cursor, "COUNT", count}));
      for (size_t i = 0; i < page.keys.size(); i += kind.replies) shown.insert(page.keys[i]);
      cursor = page.cursor;
      EXPECT_LT(std::stoull(cursor), kExactEnd);
      const std::string passing = "passing" + std::to_string(random() % 50);
      random() % 2 == 0 ? add(passing) : static_cast<void>(cluster.Run({kind.remove, "k", passing}));
    } while (cursor != "0" && ++calls < 10'000);
    EXPECT_EQ(cursor, "0");
    for (const std::string& element : stable) EXPECT_EQ(shown.count(element), 1u) << element;
  }
}

TEST(ScanElementsTest, ShowsEveryElementThatStaysByCursorsWithinADouble) {
  for (uint64_t seed = 1; seed <= 20; ++seed) ScanElementsUnderChange(seed);
}

}  // namespace
}  // namespace orrery::commands
