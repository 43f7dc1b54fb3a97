// Published messages, keyspace notifications and invalidations between real nodes.

#include <gtest/gtest.h>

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
  std::string IdOf(size_t node) { return nodes_.Run(node, {"CLUSTER", "MYID"}); }

  /// Makes listener_ receive the invalidations of reader_.
  void Track() {
    const std::string id = listener_.Run({"CLIENT", "ID"});
    listener_.Run({"SUBSCRIBE", "__redis__:invalidate"});
    ASSERT_EQ(reader_.Run({"CLIENT", "TRACKING", "ON", "REDIRECT", id}), "OK");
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

  nodes_.Crash(2);
  EXPECT_TRUE(Eventually([&] { return writer_.Run({"PUBSUB", "NUMPAT"}) == "0"; }));
  nodes_.Start(2);
  std::string count;
  ASSERT_TRUE(Eventually([&] {
    return !(count = nodes_.Run(2, {"PUBLISH", "news", "3"})).starts_with('-');
  }));
  EXPECT_EQ(count, "1") << "the first message after a restart";
  EXPECT_EQ(listener_.Receive(), "message|news|3");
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

TEST_F(MessagesTest, CachesAreDroppedWhenACoordinatorFallsSilent) {
  Track();
  const std::string key = KeyAt(2);
  const auto expire = [&] {
    writer_.Run({"SET", key, "v", "PX", "500"});
    reader_.Run({"GET", key});
  };
  ASSERT_EQ(InvalidationAfter(expire), key);
  reader_.Run({"GET", key});
  nodes_.Kill(2, SIGSTOP);
  EXPECT_EQ(NextInvalidation(), "(nil)");
  nodes_.Crash(2);
  EXPECT_EQ(InvalidationAfter(expire), key) << "although it cannot be purged while a home is down";
}

}  // namespace
}  // namespace orrery::cluster
