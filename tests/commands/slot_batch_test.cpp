#include "commands/batches/slot_batch.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "commands/batches/batch_requests.h"
#include "commands/batches/key_version.h"
#include "commands/command_harness.h"
#include "orrery/resp/inline_splitter.h"
#include "orrery/resp/reply_scanner.h"

namespace orrery::commands {
namespace {

// Runs batches whose keys have the hash tag {t}.
class SlotBatchTest : public testing::Test {
 protected:
  static Batch BatchOf(const std::vector<std::string>& lines) {
    Batch batch;
    batch.is_exec = true;
    for (std::string line : lines) {
      std::vector<std::string_view> args;
      EXPECT_TRUE(resp::SplitInline(line, &args));
      Statement& statement = batch.statements.emplace_back();
      statement.args.Assign(args);
      if (args[0] == "eval") {
        statement.script = std::make_shared<Script>(
            Script{scripting::Sha1Hex(args[1]), std::make_shared<const std::string>(args[1]), "", false});
      } else {
        statement.spec = CommandTable::Get().Resolve(args).command;
      }
    }
    return batch;
  }

  std::string Execute(const replication::Request& request) {
    std::string reply;
    event_ = node_.SlotOfKey("t").Run(
        [&](storage::Transaction& rows) { executor_.Execute(request, &rows, &reply); });
    return reply;
  }
  std::string Exec(const std::vector<std::string>& lines) {
    return Execute(BatchRequest({}, SlotOf("t"), BatchOf(lines)));
  }
  std::string Version() { return Execute(WatchRequest({}, 0, "{t}")); }
  std::string Hash() { return std::string(HashOfVersion(Version())); }

  CommandHarness node_;
  scripting::Engine engine_;
  uint64_t now_us_ = 0;
  uint64_t us_per_clock_read_ = 0;
  ScriptHost host_{.engine = &engine_, .wall_us = [this] { return now_us_ += us_per_clock_read_; }};
  Executor executor_{&host_};
  std::optional<causality::Event> event_;
};

// In the patterns, # is a number, ? is any key, and each capital letter is a key that usually has one type.
std::string RandomCommand(std::mt19937* random) {
  static constexpr std::string_view kPatterns[] = {"set S #",
                                                   "incrby S #",
                                                   "incrby S #",
                                                   "append S #",
                                                   "get ?",
                                                   "getdel S",
                                                   "del ?",
                                                   "rename ? ?",
                                                   "copy ? ? replace",
                                                   "expire ? 1#",
                                                   "persist ?",
                                                   "pttl ?",
                                                   "type ?",
                                                   "hset H # # # #",
                                                   "hincrby H # #",
                                                   "hdel H # #",
                                                   "hgetall H",
                                                   "hlen ?",
                                                   "sadd E # # # #",
                                                   "srem E # #",
                                                   "smembers E",
                                                   "sunionstore ? E",
                                                   "zadd Z # # # # # #",
                                                   "zincrby Z # #",
                                                   "zrem Z #",
                                                   "zpopmin Z",
                                                   "zrank Z #",
                                                   "zrange Z 0 -1 withscores",
                                                   "zremrangebyscore Z # #",
                                                   "rpush L # # # #",
                                                   "lpush L #",
                                                   "lpop L 2",
                                                   "linsert L before # #",
                                                   "lrem L 0 #",
                                                   "lset L 1 #",
                                                   "ltrim L 1 -2",
                                                   "lmove L L left right",
                                                   "lrange L 0 -1"};
  constexpr std::string_view kKeys = "SHEZL";
  std::string line;
  for (char c : kPatterns[(*random)() % std::size(kPatterns)]) {
    if (c == '?') c = kKeys[(*random)() % kKeys.size()];
    if (kKeys.contains(c)) line += "{t}";
    line += c == '#' ? std::to_string((*random)() % 12) : std::string(1, c);
  }
  return line;
}

TEST_F(SlotBatchTest, DoesWhatItsCommandsDoOneByOne) {
  CommandHarness one_by_one;
  std::mt19937 random(1);
  for (int round = 0; round < 300; ++round) {
    std::vector<std::string> lines(1 + random() % (round % 3 == 0 ? 150 : 8));
    for (std::string& line : lines) line = RandomCommand(&random);
    const std::string reply = Exec(lines);
    resp::ElementWalker replies(reply);
    ASSERT_EQ(replies.count(), lines.size());
    for (const std::string& line : lines)
      ASSERT_EQ(RenderReply(*replies.Next()), one_by_one.Run(line)) << round << ": " << line;
  }
  EXPECT_TRUE(node_.DerivedTablesAreTrue());
}

// The ZADD makes the transaction stage its changes. The stream is then trimmed in several parts.
TEST_F(SlotBatchTest, WalksAddUpAfterALongTrim) {
  for (int i = 1; i <= 3000; ++i) node_.Run("xadd {t}s " + std::to_string(i) + " f v");
  const std::string reply =
      Exec({"xtrim {t}s maxlen 1", "zadd {t}z 1 a", "xrange {t}s - +", "copy {t}s {t}copy"});
  EXPECT_EQ(RenderReply(reply), R"([:2999 :1 [["3000-0" ["f" "v"]]] :1])");
  EXPECT_TRUE(node_.DerivedTablesAreTrue());
}

TEST_F(SlotBatchTest, ReplacesAnExpiredCollection) {
  Exec({"zadd {t} 1 old 2 older", "pexpire {t} 5"});
  node_.Advance(10);
  EXPECT_EQ(RenderReply(Exec({"zadd {t} 3 a", "zadd {t} 0 b", "zrange {t} 0 -1", "ttl {t}"})),
            R"([:1 :1 ["b" "a"] :-1])");
  EXPECT_EQ(node_.Run("zcard {t}"), ":2");
}

TEST_F(SlotBatchTest, CommandsMakeTheirOwnRandomChoices) {
  node_.Run("sadd {t} a b c d e f g h");
  const std::string reply = Exec(std::vector<std::string>(20, "srandmember {t}"));
  std::set<std::string_view> members;
  for (resp::ElementWalker replies(reply); const auto member = replies.Next();) members.insert(*member);
  EXPECT_GT(members.size(), 3U);
}

TEST_F(SlotBatchTest, ChangesNothingIfAScriptNeedsMore) {
  for (const std::string script :
       {"redis.call('get', 'elsewhere')", "redis.call('dbsize')", "while true do end"}) {
    EXPECT_EQ(Exec({"zadd {t} 1 a", "zadd {t} 2 b", "eval \"" + script + "\" 0"}), "") << script;
    EXPECT_FALSE(event_.has_value()) << script;
  }
}

// Release 0.2 would take any flag for an EXEC, and reply with an array.
TEST_F(SlotBatchTest, AScriptWithoutAThresholdHasNoFlags) {
  Batch batch = BatchOf({R"(eval "return 1" 0)"});
  batch.is_exec = false;
  EXPECT_EQ(BatchRequest({.own_slots_only = true}, SlotOf("t"), batch).args[1][0], 0);
}

TEST_F(SlotBatchTest, MessagesTravelWithTheReply) {
  host_.run_on_node = [](const auto&...) {};
  host_.count_receivers = [](const SessionOptions&, Args args) { return args[1].size(); };
  Batch batch = BatchOf(
      {"incr {t}", R"x(eval "redis.call('publish', 'news', 1) return redis.call('spublish', 'c', '')" 0)x"});
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), batch)), "");
  batch.busy_threshold_ms = 5000;
  const std::string whole = Execute(BatchRequest({}, SlotOf("t"), batch));
  std::string reply = whole;
  std::vector<std::string> messages;
  for (const auto& [statement, words] : TakeMessages(&reply))
    messages.push_back(std::to_string(statement).append(words[0]).append(words[1]).append(words[2]));
  EXPECT_EQ(messages, (std::vector<std::string>{"1publishnews1", "1spublishc"}));
  EXPECT_EQ(RenderReply(reply), "[:1 :1]");

  for (size_t bytes = 1; bytes < whole.size() - reply.size(); ++bytes) {
    std::string cut = whole.substr(0, bytes);
    EXPECT_TRUE(TakeMessages(&cut).empty() && cut.starts_with("-ERR")) << bytes;
  }
}

TEST_F(SlotBatchTest, PublishingIsLeftToAnEntryNodeThatCountsItsOwnReceivers) {
  host_.run_on_node = [](const auto&...) {};
  host_.count_receivers = [](const auto&...) { return 0; };
  Batch batch = BatchOf({R"x(eval "redis.call('publish', 'news', 1)" 0)x"});
  batch.busy_threshold_ms = 5000;
  replication::Request request = BatchRequest({.own_slots_only = true}, SlotOf("t"), batch);
  EXPECT_NE(Execute(request), "");
  request.sent_ms = 1;
  EXPECT_EQ(Execute(request), "");
}

TEST_F(SlotBatchTest, AsksForASourceOnlyIfItIsNotCompiled) {
  const Batch batch = BatchOf({"incr {t}", R"(eval "return 7" 0)"});
  const replication::Request without_source = BatchRequest({}, SlotOf("t"), batch, 0);
  EXPECT_EQ(Execute(without_source), kSourceNeeded);
  EXPECT_EQ(RenderReply(Execute(BatchRequest({}, SlotOf("t"), batch))), "[:1 :7]");
  EXPECT_EQ(RenderReply(Execute(without_source)), "[:2 :7]");
  engine_.FlushScripts();
  EXPECT_EQ(Execute(without_source), kSourceNeeded);
}

TEST_F(SlotBatchTest, GivesUpAScriptWhoseCommandsAreSlow) {
  const std::string script = R"(eval "for i = 1, 50 do redis.call('incr', KEYS[1]) end return 1" 1 {t})";
  EXPECT_EQ(RenderReply(Exec({script})), "[:1]");
  us_per_clock_read_ = 60'000;
  EXPECT_EQ(Exec({script}), "");
  EXPECT_EQ(node_.Run("get {t}"), R"("50")");
}

TEST_F(SlotBatchTest, EveryWriteChangesAKeysVersion) {
  std::set<std::string> versions{Hash()};
  for (const char* write : {"set {t} 1", "set {t} 1", "incrby {t} 0", "expire {t} 9",
                            "sunionstore {t} {t}set", "sadd {t} b c", "srem {t} b", "pexpire {t} 5"}) {
    const std::string before = Hash();
    node_.Run("sadd {t}set a");
    EXPECT_EQ(Hash(), before);
    node_.Run(write);
    EXPECT_TRUE(versions.insert(Hash()).second) << write;
  }
  Batch batch = BatchOf({"set {t}other 1"});
  batch.watched.push_back({0, "{t}", Version()});
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), batch)), "*1\r\n+OK\r\n");
  node_.Advance(10);
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), batch)), "*-1\r\n");
  EXPECT_FALSE(event_.has_value());
}

TEST_F(SlotBatchTest, VersionOfAnEarlierReleaseIsCheckedInItsWay) {
  node_.Run("set {t} 1");
  const WatchedKey watched{0, "{t}", Hash()};
  const replication::Request check = WatchCheckRequest({}, watched);
  EXPECT_EQ(check.args.size(), 2U);
  EXPECT_EQ(HashOfVersion(Execute(check)), watched.version);
  Batch batch = BatchOf({"set {t} 2"});
  batch.watched.push_back(watched);
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), batch)), "*1\r\n+OK\r\n");
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), batch)), "*-1\r\n");
}

TEST_F(SlotBatchTest, BatchesDoNotNest) {
  const replication::Request inner = BatchRequest({}, SlotOf("t"), BatchOf({"set {t} 1"}));
  Batch outer = BatchOf({"get {t}"});
  outer.statements[0].args = inner.args;
  EXPECT_EQ(Execute(BatchRequest({}, SlotOf("t"), outer)),
            "*1\r\n-ERR this node does not know the command\r\n");
  EXPECT_EQ(Execute(inner), "*1\r\n+OK\r\n");
}

TEST_F(SlotBatchTest, ATruncatedBatchChangesNothing) {
  replication::Request request = BatchRequest({}, SlotOf("t"), BatchOf({"set {t} 1", "eval return 1 {t}"}));
  const std::string bytes(request.args[1]);
  for (size_t size = 0; size < bytes.size(); ++size) {
    request.args =
        replication::Arguments{SpecOf(InternalRequest::kBatch).name, std::string_view(bytes).substr(0, size)};
    EXPECT_EQ(Execute(request), "") << size;
    EXPECT_FALSE(event_.has_value()) << size;
  }
}

TEST_F(SlotBatchTest, NothingIsLostWithAReplyThatIsTooLarge) {
  const std::string value(600, 'v');
  Exec({"set {t}s " + value, "rpush {t}l " + value + " " + value});
  executor_.LimitReplies(1000);
  const auto run = [this](const std::vector<std::string_view>& args) {
    replication::Request request({}, SlotOf("t"));
    request.args.Assign(args);
    return Execute(request);
  };
  EXPECT_EQ(run({"mget", "{t}s", "{t}s"}), "-ERR the reply is larger than 1000 bytes\r\n");
  const std::string refusal = "-ERR what the command returns is larger than 1000 bytes\r\n";
  EXPECT_EQ(run({"lpop", "{t}l", "2"}), refusal);
  EXPECT_EQ(Exec({"lpop {t}l", "lpop {t}l"}), refusal);
  EXPECT_EQ(run({"llen", "{t}l"}), ":2\r\n");
  EXPECT_EQ(run({"lpop", "{t}l"}), "$600\r\n" + value + "\r\n");
}

}  // namespace
}  // namespace orrery::commands
