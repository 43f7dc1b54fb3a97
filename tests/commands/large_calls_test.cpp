// Large commands process their keys or elements in row order (row_order.h). The result must be the same as
// processing them one at a time.

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "commands/command_harness.h"
#include "orrery/rdb/export_format.h"
#include "orrery/replication/internal_request.h"

namespace orrery::commands {
namespace {

using Groups = std::vector<std::string>;  // each holds an element and its value, if any

/// A command, the arguments for one element, and the command that reads the result.
struct Form {
  const char* before;  ///< the words of an element
  std::string command;
  const char* contents;
};
const Form kForms[] = {
    {"{m}", "SADD k", "SSCAN k 0 COUNT 1000"},
    {"{m}", "SREM k", "SSCAN k 0 COUNT 1000"},
    {"{m} {n}", "HSET h", "HSCAN h 0 COUNT 1000"},
    {"{m}", "HDEL h", "HSCAN h 0 COUNT 1000"},
    {"{n} {m}", "ZADD z CH", "ZRANGE z 0 -1 WITHSCORES"},
    {"{n} {m}", "ZADD z GT", "ZRANGE z 0 -1 WITHSCORES"},
    {"{n} {m}", "ZADD z NX", "ZRANGE z 0 -1 WITHSCORES"},
    {"{m}", "ZREM z", "ZRANGE z 0 -1 WITHSCORES"},
    {"{t}{m} {n}", "MSET", "SORT all BY none GET {t}*"},
    {"{t}{m}", "DEL", "SORT all BY none GET {t}*"},
};

std::string Filled(std::string text, const std::string& member, const std::string& number) {
  for (const auto& [mark, value] : {std::pair("{m}", member), std::pair("{n}", number)}) {
    for (size_t at = text.find(mark); at != std::string::npos; at = text.find(mark))
      text.replace(at, 3, value);
  }
  return text;
}

/// Returns the sum of the replies if they are integers, or else the last reply.
std::string RunOneByOne(CommandHarness* harness, const std::string& command, const Groups& groups) {
  int64_t sum = 0;
  std::string reply;
  for (const std::string& group : groups) {
    reply = harness->Run(command + " " + group);
    if (reply.starts_with(':')) sum += std::stoll(reply.substr(1));
  }
  return reply.starts_with(':') ? ":" + std::to_string(sum) : reply;
}

TEST(LargeCallsTest, DoWhatTheirElementsDoOneByOne) {
  std::mt19937_64 random(1);
  CommandHarness together, apart;
  for (int i = 0; i < 300; ++i) {
    for (CommandHarness* harness : {&together, &apart}) harness->Run("RPUSH all " + std::to_string(i));
  }
  for (int round = 0; round < 60; ++round) {
    const Form& form = kForms[random() % std::size(kForms)];
    Groups groups;
    std::string line = form.command;
    // Some elements repeat with different values.
    for (size_t i = 50 + random() % 300; i > 0; --i) {
      groups.push_back(Filled(form.before, std::to_string(random() % 300), std::to_string(random() % 10)));
      line += " " + groups.back();
    }
    SCOPED_TRACE(std::to_string(round) + ": " + form.command);
    const std::string reply = together.Run(line);
    ASSERT_NE(reply[0], '-') << reply;
    ASSERT_EQ(reply, RunOneByOne(&apart, form.command, groups));
    ASSERT_EQ(together.Run(form.contents), apart.Run(form.contents));
  }
}

TEST(LargeCallsTest, FieldsWithDeadlinesKeepTheirOrderAndTheirReplies) {
  for (const int count : {100, 1000}) {
    CommandHarness with_deadlines, plain;
    std::string pairs, fields, replies;
    for (int i = 0; i < count; ++i) {
      pairs += " " + std::to_string(i % (count - 10)) + " " + std::to_string(i);  // the last ten repeat
      fields += " " + std::to_string(i + 5);
      replies += i + 5 < count - 10 ? " :1" : " :-2";
    }
    const std::string list = " FIELDS " + std::to_string(count);
    EXPECT_EQ(with_deadlines.Run("HSETEX h EX 100" + list + pairs), ":1");
    EXPECT_EQ(with_deadlines.Run("HPERSIST h" + list + fields), "[" + replies.substr(1) + "]");
    plain.Run("HSET h" + pairs);
    EXPECT_EQ(with_deadlines.Run("HGETALL h"), plain.Run("HGETALL h"));
  }
}

// The union has no room for 200,000 members, so it folds them several times on the way.
TEST(LargeCallsTest, UnionsOfRepeatedKeysCountEachOfThem) {
  CommandHarness harness;
  std::string add = "ZADD {t}z", keys;
  for (int i = 0; i < 1000; ++i) add += " 1 m" + std::to_string(i);
  for (int i = 0; i < 200; ++i) keys += " {t}z";
  harness.Run(add);
  harness.Run("ZADD {t}y 5 m7 1 other");
  EXPECT_EQ(harness.Run("ZUNIONSTORE {t}out 201 {t}y" + keys), ":1001");
  EXPECT_EQ(harness.Run("ZCOUNT {t}out 200 200"), ":999");
  EXPECT_EQ(harness.Run("ZCOUNT {t}out 205 205"), ":1");
}

// After its first keys, a command forgets the rows that it has read.
class ManyKeysTest : public testing::Test {
 protected:
  static constexpr int kRounds = 40;

  ManyKeysTest() {
    harness_.set_chunk_sizes(
        {.chunk_bytes = 8, .run_chunks = 2, .patched_bytes_min = 16, .whole_bytes_min = 16});
    for (int i = 0; i < kRounds; ++i) {
      const std::string key = " {t}" + std::to_string(i);
      harness_.Run("SET" + key + "text a");
      harness_.Run("INCRBY" + key + "counter 2");
      harness_.Run("SET" + key + "expired zzz PX 5");
      if (i > kRounds / 2) harness_.Run("SET" + key + "large " + std::string(40, '@'));
      for (const char* kind : {"text", "counter", "expired", "absent", "large"}) keys_.push_back(key + kind);
      all_ += key + "text" + key + "counter" + key + "expired" + key + "absent" + key + "large";
    }
    harness_.Advance(10);
  }

  CommandHarness harness_;
  Groups keys_;
  std::string all_;
};

TEST_F(ManyKeysTest, ReadsSeeWhatEachKeyShowsAlone) {
  std::string values;
  for (const std::string& key : keys_) values += " " + harness_.Run("GET" + key);
  EXPECT_EQ(harness_.Run("MGET" + all_), "[" + values.substr(1) + "]");
  EXPECT_EQ(harness_.Run("EXISTS" + all_), RunOneByOne(&harness_, "EXISTS", keys_));
}

TEST_F(ManyKeysTest, BitOperationMayWriteToASource) {
  EXPECT_EQ(harness_.Run("BITOP OR {t}30large" + all_), ":40");
  EXPECT_EQ(harness_.Run("GET {t}30large"), "\"s" + std::string(39, '@') + "\"");
}

TEST_F(ManyKeysTest, KeyBehindManyAbsentOnesIsFound) {
  std::string absent, ids;
  for (int i = 0; i < kRounds; ++i) {
    absent += " {t}" + std::to_string(i) + "absent {t}" + std::to_string(i) + "expired";
    ids += " 0 0";
  }
  harness_.Run("RPUSH {t}list x");
  harness_.Run("XADD {t}stream 1-1 f v");
  EXPECT_EQ(harness_.Run("BLPOP" + absent + " {t}list 0"), R"(["{t}list" "x"])");
  EXPECT_TRUE(harness_.Run("BLPOP" + absent + " {t}39text 0").starts_with("-WRONGTYPE"));
  EXPECT_EQ(harness_.Run("XREAD STREAMS" + absent + " {t}stream" + ids + " 0"),
            harness_.Run("XREAD STREAMS {t}stream 0"));
}

TEST(LargeCallsTest, DifferencesTakeAwaySmallAndLargeKeys) {
  CommandHarness harness;
  std::string all = "SADD {t}all", most = "SADD {t}most";
  for (int i = 0; i < 40; ++i) all += " " + std::to_string(i);
  for (int i = 5; i < 50; ++i) most += " " + std::to_string(i);
  for (const std::string& command :
       {all, most, std::string("SADD {t}few 0 2 99"), std::string("ZADD {t}one 7 4")})
    harness.Run(command);
  EXPECT_EQ(harness.Run("SDIFF {t}all {t}few {t}none {t}most"), R"(["1" "3" "4"])");
  EXPECT_EQ(harness.Run("ZDIFF 4 {t}all {t}few {t}most {t}one"), R"(["1" "3"])");
}

// Redis's default limits. The recorded transcripts cover the orders themselves.
TEST(LargeCallsTest, CollectionsComeInOrderAndInOnePageUpToTheLimits) {
  const std::tuple<Form, int> kLimits[] = {{{"{m} v", "HSET k", "HSCAN k 0"}, 512},
                                           {{"{m}", "SADD k", "SSCAN k 0"}, 512},
                                           {{"{n} {m}", "ZADD k", "ZSCAN k 0"}, 128}};
  for (const auto& [form, limit] : kLimits) {
    CommandHarness harness;
    std::string line = form.command, wanted;
    for (int i = 1; i <= limit; ++i) {
      const std::string number = std::to_string(i);
      line += " " + Filled(form.before, number, number);
      wanted += " \"" + number + "\"";
      if (form.command != "SADD k") wanted += form.command == "HSET k" ? " \"v\"" : " \"" + number + "\"";
    }
    harness.Run(line);
    EXPECT_EQ(harness.Run(form.contents), "[\"0\" [" + wanted.substr(1) + "]]");
    harness.Run(form.command + " " + Filled(form.before, "0", "0"));
    EXPECT_FALSE(harness.Run(form.contents).starts_with("[\"0\"")) << form.contents;
  }
}

TEST(LargeCallsTest, FewButLongElementsComeInPages) {
  const std::string tail(64, 'x');
  CommandHarness harness;
  harness.Run("HSET h a 1 b 2 c -" + tail);
  harness.Run("SADD s a b -" + tail);
  harness.Run("ZADD z 1 a 2 b 3 -" + tail);
  for (const std::string scan : {"HSCAN h", "SSCAN s", "ZSCAN z"})
    EXPECT_FALSE(harness.Run(scan + " 0 COUNT 1").starts_with("[\"0\"")) << scan;
}

// A walk of keys seeks past each of these.
TEST(LargeCallsTest, KeysWithLargeRowsAreListedOnce) {
  const std::string large(20'000, 'x');
  CommandHarness harness;
  for (const std::string number : {"1", "2", "3"}) {
    harness.Run("SET {t}whole" + number + " " + large);
    harness.Run("SETRANGE {t}chunks" + number + " 500000 " + large);
    harness.Run("HSET {t}hash" + number + " a " + large + " b " + large);
  }
  EXPECT_TRUE(harness.RunArgs(std::vector<std::string_view>{"KEYS", "*"}).starts_with("*9\r\n"));
}

// The export asks this to choose its format.
TEST(LargeCallsTest, ExpiringFieldIsFoundBehindManyExpiringKeys) {
  replication::Request question;
  question.slot = SlotOf("t");
  BeginInternalRequest(replication::InternalRequest::kExport, &question);
  question.args.Append("0");
  question.args.Append(std::to_string(static_cast<int>(rdb::ExportFormat::kAuto)));
  CommandHarness harness;
  harness.Run("HSET {t} field value");
  const std::string no = harness.Execute(question);
  for (int i = 0; i < 5000; ++i) harness.Run("SET {t}" + std::to_string(i) + " v EX 100");
  EXPECT_EQ(harness.Execute(question), no);
  harness.Run("HEXPIRE {t} 200 FIELDS 1 field");
  EXPECT_NE(harness.Execute(question), no);
}

// Scores are added up in the order of the sources, the smallest first.
TEST(LargeCallsTest, UnionsShowEachMemberOnce) {
  CommandHarness harness;
  std::string zadd[3] = {"ZADD {t}0", "ZADD {t}1", "ZADD {t}2"},
              sadd[3] = {"SADD {t}a", "SADD {t}b", "SADD {t}c"};
  for (int i = 0; i < 600; ++i) {
    for (int j = 0; j < 3; ++j) {
      if (i % (j + 1) != 0) continue;
      zadd[j] += " " + std::to_string(i) + " m" + std::to_string(i);
      sadd[j] += " m" + std::to_string(i);
    }
  }
  for (int j = 0; j < 3; ++j) {
    harness.Run(zadd[j]);
    harness.Run(sadd[j]);
  }
  EXPECT_EQ(harness.Run("SUNIONSTORE {t}union {t}a {t}b {t}c"), ":600");
  EXPECT_EQ(harness.Run("SCARD {t}union"), ":600");
  EXPECT_EQ(harness.Run("SDIFF {t}a {t}union"), harness.Run("SDIFF {t}none"));
  EXPECT_EQ(harness.Run("ZUNIONSTORE {t}sum 3 {t}0 {t}1 {t}2 WEIGHTS 1 10 100"), ":600");
  for (int i = 0; i < 600; ++i) {
    const int weight = 1 + (i % 2 == 0 ? 10 : 0) + (i % 3 == 0 ? 100 : 0);
    EXPECT_EQ(harness.Run("ZSCORE {t}sum m" + std::to_string(i)), "\"" + std::to_string(i * weight) + "\"");
  }
}

}  // namespace
}  // namespace orrery::commands
