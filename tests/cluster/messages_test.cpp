// Published messages, keyspace notifications and invalidations between real nodes.

#include <gtest/gtest.h>

#include <array>
#include <set>
#include <thread>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class MessagesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(nodes_.WaitUntilServing()); }

  std::string KeyAt(size_t node) {
    while (true) {
      std::string key = "key" + std::to_string(++keys_);
      if (nodes_.HomesOf(key).front() == nodes_.address(node)) return key;
    }
  }
  /// Repeats the command until a starting node accepts it.
  std::string FirstReply(size_t node, const std::vector<std::string>& command) {
    std::string reply;
    Eventually([&] { return !(reply = nodes_.Run(node, command)).starts_with('-'); });
    return reply;
  }

  /// Each is "event|key". Events of different slots have no common order.
  using Events = std::multiset<std::string>;
  void ExpectEvents(const Events& expected) {
    Events events;
    while (events.size() < expected.size()) {
      const std::string message = listener_.Receive();
      events.insert(message.substr(message.rfind(':') + 1));
    }
    EXPECT_EQ(events, expected);
    // The confirmation takes a round trip to all loops, so any further event would come first.
    EXPECT_EQ(listener_.Run({"UNSUBSCRIBE", "none"}), "unsubscribe|none|1");
  }

  /// Makes listener_ receive the invalidations of reader_.
  void Track() {
    const std::string id = listener_.Run({"CLIENT", "ID"});
    listener_.Run({"SUBSCRIBE", "__redis__:invalidate"});
    ASSERT_EQ(reader_.Run({"CLIENT", "TRACKING", "ON", "NOLOOP", "REDIRECT", id}), "OK");
  }
  std::string NextInvalidation() {
    const std::string message = listener_.Receive();
    return message.substr(message.rfind('|') + 1);
  }
  /// Repeats `change` while the whole cache is dropped, as it is for a moment after links come or go.
  std::string InvalidationAfter(const std::function<void()>& change) {
    std::string key;
    Eventually([&] {
      change();
      key = NextInvalidation();
      return key != "(nil)";
    });
    for (std::string rest = listener_.Run({"PING"}); rest.starts_with("message");) rest = listener_.Receive();
    return key;
  }

  Processes nodes_{3, {"--threads", "2", "--failure-detection-timeout", "3000"}};
  Client listener_ = nodes_.ClientOf(0);
  Client reader_ = nodes_.ClientOf(0);
  Client writer_ = nodes_.ClientOf(1);
  int keys_ = 0;
};

TEST_F(MessagesTest, SubscribersHearAllNodes) {
  Client other = nodes_.ClientOf(2);
  ASSERT_EQ(listener_.Run({"SUBSCRIBE", "news"}), "subscribe|news|1");
  ASSERT_EQ(other.Run({"PSUBSCRIBE", "n*"}), "psubscribe|n*|1");
  EXPECT_EQ(writer_.Run({"PUBLISH", "news", "1"}), "2");
  EXPECT_EQ(other.Receive(), "pmessage|n*|news|1");
  // The script starts over when it finds its second slot, but publishes once.
  EXPECT_EQ(
      writer_.Run(
          {"EVAL", "local n = redis.call('publish', 'news', 2) redis.call('incr', 'b') return n", "1", "a"}),
      "2");
  EXPECT_EQ(listener_.Receive(), "message|news|1");
  EXPECT_EQ(listener_.Receive(), "message|news|2");
  writer_.Run({"MULTI"});
  writer_.Run({"INCR", "a"});
  writer_.Run({"PUBLISH", "news", "a"});
  writer_.Run({"EVAL", "redis.call('publish', 'news', 'b') redis.call('publish', 'news', 'c')", "0"});
  writer_.Run({"PUBLISH", "news", "d"});
  writer_.Run({"EXEC"});
  for (const std::string text : {"a", "b", "c", "d"}) EXPECT_EQ(listener_.Receive(), "message|news|" + text);

  nodes_.Crash(2);
  EXPECT_TRUE(Eventually([&] { return writer_.Run({"PUBSUB", "NUMPAT"}) == "0"; }));
  nodes_.Start(2);
  EXPECT_EQ(FirstReply(2, {"PUBLISH", "news", "3"}), "1");
  EXPECT_EQ(listener_.Receive(), "message|news|3");
  nodes_.Crash(2);
  nodes_.Start(2);
  EXPECT_EQ(FirstReply(2, {"EVAL", "return redis.call('publish', 'news', 4)", "0"}), "1");
  EXPECT_EQ(listener_.Receive(), "message|news|4");
}

TEST_F(MessagesTest, APipelineWaitsUntilItsSubscriptionsHoldEverywhere) {
  reader_.Run({"CONFIG", "SET", "slowlog-log-slower-than", "0"});
  nodes_.Kill(2, SIGSTOP);
  listener_.Send({"SUBSCRIBE", "news"});
  listener_.Send({"PING"});
  nodes_.Crash(2);
  listener_.Receive();
  listener_.Receive();
  const std::string last_to_finish = reader_.Run({"SLOWLOG", "GET", "1"});
  EXPECT_NE(last_to_finish.find("PING"), std::string::npos) << last_to_finish;
}

TEST_F(MessagesTest, EachChangeMakesOneEventInTheWholeCluster) {
  const std::string a = KeyAt(0), b = KeyAt(1), c = KeyAt(2);
  ASSERT_EQ(writer_.Run({"CONFIG", "SET", "notify-keyspace-events", "EA"}), "OK");
  listener_.Run({"PSUBSCRIBE", "__keyevent@0__:*"});
  writer_.Run({"MSET", a, "1", b, "1", c, "1"});
  ExpectEvents({"set|" + a, "set|" + b, "set|" + c});
  writer_.Run({"MULTI"});
  writer_.Run({"INCR", a});
  writer_.Run({"RENAME", b, c});
  writer_.Run({"EXEC"});
  ExpectEvents({"incrby|" + a, "rename_from|" + b, "rename_to|" + c});
  // The script starts over when it finds its second slot.
  writer_.Run({"EVAL", "redis.call('incr', KEYS[1]) redis.call('sadd', ARGV[1], 1, 2)", "1", a, b});
  ExpectEvents({"incrby|" + a, "sadd|" + b});
  writer_.Run({"PEXPIRE", b, "50"});
  ExpectEvents({"expire|" + b, "expired|" + b});

  // One absent home does not delay the purge.
  nodes_.Crash(2);
  ASSERT_TRUE(nodes_.WaitUntilServing());
  writer_.Run({"PEXPIRE", c, "1"});
  ExpectEvents({"expire|" + c, "expired|" + c});
  for (size_t node = 0; node < 2; ++node) nodes_.Crash(node);
  nodes_.Start(0);
  EXPECT_EQ(FirstReply(0, {"CONFIG", "GET", "notify-keyspace-events"}), "notify-keyspace-events|AE");
}

TEST_F(MessagesTest, EventsOfALargeCommandComeBeforeLaterOnesOfItsSlot) {
  std::vector<std::string> fill = {"MSET"}, remove = {"DEL"};
  for (int i = 0; i < 20'000; ++i) {
    remove.push_back("{one}" + std::to_string(i));
    fill.insert(fill.end(), {remove.back(), "1"});
  }
  ASSERT_EQ(writer_.Run(fill), "OK");
  ASSERT_EQ(writer_.Run({"CONFIG", "SET", "notify-keyspace-events", "EA"}), "OK");
  listener_.Run({"PSUBSCRIBE", "__keyevent@0__:*"});
  writer_.Send(remove);
  writer_.Send({"SET", remove.back(), "2"});
  for (size_t i = 1; i < remove.size(); ++i) ASSERT_TRUE(listener_.Receive().ends_with(":del|" + remove[i]));
  ExpectEvents({"set|" + remove.back()});
}

TEST_F(MessagesTest, ALongListOfChannelsIsConfirmedBeforeTheNextCommand) {
  std::vector<std::string> subscribe = {"SUBSCRIBE"};
  for (int i = 10'000; i < 15'000; ++i) subscribe.push_back(std::to_string(i));
  const size_t count = subscribe.size() - 1;
  listener_.Send(subscribe);
  listener_.Send({"UNSUBSCRIBE", subscribe.back()});
  for (size_t i = 1; i <= count; ++i)
    ASSERT_EQ(listener_.Receive(), "subscribe|" + subscribe[i] + "|" + std::to_string(i));
  ASSERT_EQ(listener_.Receive(), "unsubscribe|14999|4999");
  EXPECT_EQ(writer_.Run({"PUBSUB", "NUMSUB", "14998", "14999"}), "14998|1|14999|0");
  listener_.Send({"UNSUBSCRIBE"});
  for (size_t i = 1; i < count; ++i)
    ASSERT_EQ(listener_.Receive(), "unsubscribe|" + subscribe[i] + "|" + std::to_string(count - 1 - i));
  EXPECT_EQ(writer_.Run({"PUBSUB", "CHANNELS"}), "");
}

TEST_F(MessagesTest, NoMessageFollowsTheEndOfALongUnsubscribe) {
  std::vector<std::string> subscribe = {"SUBSCRIBE"};
  for (int i = 10'000; i < 30'000; ++i) subscribe.push_back(std::to_string(i));
  listener_.Send(subscribe);
  for (size_t i = 1; i < subscribe.size(); ++i) listener_.Receive();
  std::jthread publisher([&] {
    while (writer_.Run({"PUBLISH", subscribe.back(), "x"}) == "1") continue;
  });
  EXPECT_EQ(listener_.Receive(), "message|29999|x");
  std::string line = listener_.Run({"UNSUBSCRIBE"});
  while (line.starts_with("message") || (line.starts_with("unsubscribe") && !line.ends_with("|0")))
    line = listener_.Receive();
  EXPECT_EQ(listener_.Run({"ECHO", "next"}), "next");
}

TEST_F(MessagesTest, AllKeysOfAVeryWideReadAreTracked) {
  Track();
  std::vector<std::string> read = {"MGET"};
  for (int i = 0; i < 20'000; ++i) read.push_back(std::string(60, 'k') + std::to_string(i));
  const auto change = [&] {
    reader_.Run(read);
    Eventually([&] { return FieldOf(reader_.Run({"INFO", "stats"}), "tracking_total_items") == "20000"; }, 1);
    writer_.Run({"INCR", read.back()});
  };
  EXPECT_EQ(InvalidationAfter(change), read.back());
}

// Until all its keys are entered, such a read learns of the keys that other clients of its loop track.
TEST_F(MessagesTest, AVeryWideReadHearsOfNoKeyThatItsUserMayNotRead) {
  Track();
  ASSERT_EQ(reader_.Run({"ACL", "SETUSER", "guest", "on", "nopass", "~{one}open*", "+@all"}), "OK");
  ASSERT_EQ(reader_.Run({"AUTH", "guest", "any"}), "OK");
  std::vector<std::string> read = {"MGET"};
  for (int i = 0; i < 40'000; ++i) read.push_back("{one}open" + std::string(30, 'k') + std::to_string(i));
  const std::jthread changer([&](const std::stop_token& stop) {
    std::array others = {nodes_.ClientOf(0), nodes_.ClientOf(0)};  // one on each loop
    for (Client& other : others) other.Run({"CLIENT", "TRACKING", "ON"});
    while (!stop.stop_requested()) {
      for (Client& other : others) other.Run({"GET", "{one}secret"});
      writer_.Run({"INCR", "{one}secret"});
    }
  });
  for (int i = 0; i < 16; ++i) ASSERT_TRUE(reader_.Run(read).starts_with("(nil)|"));
  nodes_.Run(1, {"INCR", read.back()});
  // The whole cache is dropped for a moment after links come or go, and then the key must be read again.
  for (std::string key = NextInvalidation(); key != read.back(); key = NextInvalidation()) {
    ASSERT_EQ(key, "(nil)");
    reader_.Run({"GET", read.back()});
    nodes_.Run(1, {"INCR", read.back()});
  }
}

TEST_F(MessagesTest, OnlyATransactionThatCommitsMakesEvents) {
  const std::string list = KeyAt(1), watched = KeyAt(2);
  ASSERT_EQ(writer_.Run({"RPUSH", list, "a"}), "1");
  ASSERT_EQ(writer_.Run({"CONFIG", "SET", "notify-keyspace-events", "El"}), "OK");
  listener_.Run({"PSUBSCRIBE", "__keyevent@0__:*"});
  for (const bool aborts : {true, false}) {
    writer_.Run({"WATCH", watched});
    if (aborts) nodes_.Run(0, {"SET", watched, "1"});
    writer_.Run({"MULTI"});
    writer_.Run({"LTRIM", list, "0", "99"});
    EXPECT_EQ(writer_.Run({"EXEC"}) == "OK", !aborts);
  }
  ExpectEvents({"ltrim|" + list});
}

TEST_F(MessagesTest, ACommandThatFailsStillTellsOfItsMisses) {
  const std::string missing = KeyAt(1), text = KeyAt(2);
  ASSERT_EQ(writer_.Run({"SET", text, "a"}), "OK");
  ASSERT_EQ(writer_.Run({"CONFIG", "SET", "notify-keyspace-events", "Em"}), "OK");
  listener_.Run({"PSUBSCRIBE", "__keyevent@0__:*"});
  EXPECT_TRUE(writer_.Run({"SUNIONSTORE", KeyAt(0), missing, text}).starts_with("-WRONGTYPE"));
  ExpectEvents({"keymiss|" + missing});
}

// A home that ran the read on its own copy could not tell of the miss.
TEST_F(MessagesTest, MissesAreToldWhicheverNodeTheReadEnters) {
  const std::string missing = KeyAt(1);
  ASSERT_EQ(writer_.Run({"CONFIG", "SET", "notify-keyspace-events", "Em"}), "OK");
  listener_.Run({"PSUBSCRIBE", "__keyevent@0__:*"});
  for (size_t node = 0; node < 3; ++node) nodes_.Run(node, {"GET", missing});
  const std::string miss = "keymiss|" + missing;
  ExpectEvents({miss, miss, miss});
}

TEST_F(MessagesTest, AChangeInvalidatesWhateverCommandReadTheKey) {
  Track();
  const std::string other = KeyAt(1);
  for (size_t node = 0; node < 3; ++node) {
    const std::string key = KeyAt(node);
    const std::vector<std::string> reads[] = {
        {"SCARD", key},
        {"SUNION", other, key},
        {"EXISTS", other, key},
        {"EVAL", "return redis.call('scard', KEYS[1])", "1", key},
        {"EVAL", "redis.call('sadd', KEYS[1], 0) return redis.call('scard', KEYS[1])", "1", key},
        {"EVAL", "return redis.call('scard', KEYS[2])", "2", other, key}};
    for (const auto& read : reads) {
      const auto change = [&] {
        reader_.Run(read);
        writer_.Run({"SADD", key, std::to_string(++keys_)});
      };
      EXPECT_EQ(InvalidationAfter(change), key) << read[0];
    }
  }
}

// The key is missing, so the flush itself does not touch its slot.
TEST_F(MessagesTest, AFlushRepliesWhenAllLoopsHaveDroppedTheirCaches) {
  Track();
  for (int round = 0; round < 200; ++round) {
    ASSERT_EQ(reader_.Run({"GET", "missing"}), "(nil)");
    const bool is_queued = round % 2 == 1;
    if (is_queued) writer_.Run({"MULTI"});
    ASSERT_EQ(writer_.Run({"FLUSHALL"}), is_queued ? "QUEUED" : "OK");
    if (is_queued) writer_.Run({"EXEC"});
    ASSERT_EQ(FieldOf(reader_.Run({"INFO", "stats"}), "tracking_total_keys"), "0") << round;
  }
}

TEST_F(MessagesTest, AClientThatGetsInvalidationsIsNotIdle) {
  const auto is_connected = [&](const std::string& id) {
    return nodes_.Run(0, {"CLIENT", "LIST", "ID", id}).starts_with("id=");
  };
  const std::string reader = reader_.Run({"CLIENT", "ID"});
  // It reads nothing more, because an old hiredis cannot parse RESP3.
  ASSERT_TRUE(reader_.Send({"HELLO", "3"}) && reader_.Send({"CLIENT", "TRACKING", "ON", "BCAST"}));
  ASSERT_EQ(FirstReply(1, {"SET", "k", "0"}), "OK");
  ASSERT_EQ(nodes_.Run(0, {"CONFIG", "SET", "timeout", "3"}), "OK");
  Client idle = nodes_.ClientOf(0);
  const std::string id = idle.Run({"CLIENT", "ID"});
  ASSERT_TRUE(Eventually([&] {
    writer_.Run({"INCR", "k"});
    return !is_connected(id);
  }));
  EXPECT_TRUE(is_connected(reader));
}

TEST_F(MessagesTest, CachesAreDroppedWhenACoordinatorFallsSilent) {
  Track();
  const std::string key = KeyAt(2);
  const auto expire = [&] {
    // On a busy machine, the key may expire before it is read.
    EXPECT_TRUE(Eventually([&] {
      writer_.Run({"SET", key, "v", "PX", "500"});
      return reader_.Run({"GET", key}) == "v";
    }));
  };
  ASSERT_EQ(InvalidationAfter(expire), key);
  reader_.Run({"GET", key});
  nodes_.Kill(2, SIGSTOP);
  EXPECT_EQ(NextInvalidation(), "(nil)");
  nodes_.Crash(2);
  for (size_t node = 0; node < 2; ++node) nodes_.Run(node, {"CONFIG", "SET", "write-quorum", "1"});
  EXPECT_EQ(InvalidationAfter(expire), key) << "although it cannot be purged while W members are down";
}

}  // namespace
}  // namespace orrery::cluster
