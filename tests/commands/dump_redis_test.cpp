// Moves keys to and from a real redis-server with DUMP and RESTORE. Skipped if it is not installed.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <random>

#include "commands/command_harness.h"
#include "orrery/base/numbers.h"
#include "real_redis/real_redis.h"
#include "resp/value_parser.h"

namespace orrery::commands {
namespace {

using Words = std::vector<std::string>;

std::vector<std::string_view> Views(const Words& words) {
  return {words.begin(), words.end()};
}

/// Returns a reply as a flat list of strings.
Words Flattened(const std::string& reply) {
  const auto value = resp::ParseValue(reply);
  if (!value.ok()) return {"malformed reply"};
  if (!value->is_aggregate()) return {std::string(value->text())};
  Words words;
  for (const auto& element : value->elements()) words.emplace_back(element.text());
  return words;
}

class DumpRedisTest : public testing::Test {
 protected:
  static void SetUpTestSuite() { redis_ = std::make_unique<RealRedis>(); }
  static void TearDownTestSuite() { redis_.reset(); }
  void SetUp() override {
    if (!RealRedis::IsInstalled()) GTEST_SKIP() << "there is no redis-server";
  }

  Words RunHere(const Words& args) { return Flattened(harness_.RunArgs(Views(args))); }
  static Words RunInRedis(const Words& args) { return Flattened(redis_->Call(Views(args))); }

  std::string Random(size_t size_max) {
    std::string text(random_() % (size_max + 1), '\0');
    const bool uniform = random_() % 2 == 0;
    for (char& c : text) c = static_cast<char>(uniform ? 'a' + random_() % 2 : random_());
    return text;
  }
  /// Texts of all lengths, and integers of all widths.
  std::string Text() {
    if (random_() % 3 == 0) return std::to_string(static_cast<int64_t>(random_()) >> (random_() % 64));
    return Random(random_() % 10 == 0 ? 20'000 : 100);
  }

  /// The commands that create and read a key of the given kind.
  Words Make(const std::string& kind, const std::string& key) {
    const size_t n = 1 + random_() % (random_() % 5 == 0 ? 700 : 10);
    if (kind == "string") return {"SET", key, Text()};
    Words command = {kind == "hash"   ? "HSET"
                     : kind == "set"  ? "SADD"
                     : kind == "zset" ? "ZADD"
                                      : "RPUSH",
                     key};
    const bool integers = random_() % 2 == 0;
    for (size_t i = 0; i < n; ++i) {
      if (kind == "zset")
        command.push_back(random_() % 2 == 0 ? std::to_string(i) : "0.1" + std::to_string(random_()));
      command.push_back(integers ? std::to_string(random_() >> (random_() % 64)) : Text());
      if (kind == "hash") command.push_back(Text());
    }
    return command;
  }
  static Words Show(const std::string& kind, const std::string& key) {
    if (kind == "string") return {"GET", key};
    if (kind == "list") return {"LRANGE", key, "0", "-1"};
    if (kind == "hash") return {"HGETALL", key};
    if (kind == "set") return {"SMEMBERS", key};
    return {"ZRANGE", key, "0", "-1", "WITHSCORES"};
  }
  /// Normalizes the order of fields and members, and the 17 digits of Redis 7.0's scores.
  static Words Comparable(const std::string& kind, Words shown) {
    for (size_t i = 1; kind == "zset" && i < shown.size(); i += 2)
      shown[i] = DoubleToText(std::stod(shown[i]));
    if (kind == "set") std::sort(shown.begin(), shown.end());
    if (kind != "hash") return shown;
    std::vector<std::pair<std::string, std::string>> pairs;
    for (size_t i = 0; i + 1 < shown.size(); i += 2) pairs.emplace_back(shown[i], shown[i + 1]);
    std::sort(pairs.begin(), pairs.end());
    Words sorted;
    for (const auto& [field, value] : pairs) sorted.insert(sorted.end(), {field, value});
    return sorted;
  }

  void MoveBothWays(const std::string& kind) {
    constexpr uint64_t kSeed = 20'261'123;
    SCOPED_TRACE("seed " + std::to_string(kSeed));
    random_.seed(kSeed);
    for (int i = 0; i < 150; ++i) {
      const std::string key = "k" + std::to_string(i % 3);
      const Words make = Make(kind, key);
      RunInRedis({"DEL", key});
      harness_.Run("DEL " + key);
      RunInRedis(make);
      const Words expected = Comparable(kind, RunInRedis(Show(kind, key)));
      ASSERT_EQ(RunHere({"RESTORE", key, "0", RunInRedis({"DUMP", key}).at(0)}), Words{"OK"}) << i;
      ASSERT_EQ(Comparable(kind, RunHere(Show(kind, key))), expected) << i;
      ASSERT_EQ(RunInRedis({"RESTORE", key, "0", RunHere({"DUMP", key}).at(0), "REPLACE"}), Words{"OK"}) << i;
      ASSERT_EQ(Comparable(kind, RunInRedis(Show(kind, key))), expected) << i;
    }
  }

  static inline std::unique_ptr<RealRedis> redis_;
  CommandHarness harness_;
  std::mt19937_64 random_;
};

TEST_F(DumpRedisTest, Strings) {
  MoveBothWays("string");
}
TEST_F(DumpRedisTest, Hashes) {
  MoveBothWays("hash");
}
TEST_F(DumpRedisTest, Sets) {
  MoveBothWays("set");
}
TEST_F(DumpRedisTest, Lists) {
  MoveBothWays("list");
}
TEST_F(DumpRedisTest, SortedSets) {
  MoveBothWays("zset");
}

TEST_F(DumpRedisTest, HyperLogLogsCountTheSameOnBothSides) {
  for (const int n : {1, 100, 900, 5'000}) {
    Words add = {"PFADD", "h"};
    for (int i = 0; i < n; ++i) add.push_back("element " + std::to_string(i));
    RunInRedis({"DEL", "h"});
    harness_.Run("DEL h");
    RunInRedis(add);
    RunHere(add);
    EXPECT_EQ(RunHere({"RESTORE", "there", "0", RunInRedis({"DUMP", "h"}).at(0), "REPLACE"}), Words{"OK"});
    EXPECT_EQ(harness_.Run("PFCOUNT h"), harness_.Run("PFCOUNT there"));
    EXPECT_EQ(harness_.Run("PFCOUNT h"), harness_.Run("PFCOUNT there h"));
  }
}

}  // namespace
}  // namespace orrery::commands
