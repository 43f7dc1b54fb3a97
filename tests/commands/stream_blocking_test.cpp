// XREAD and XREADGROUP from the entry node to the slots' coordinators, with virtual time.

#include <gtest/gtest.h>

#include "commands/fake_cluster.h"
#include "commands/reply_bytes.h"

namespace orrery::commands {
namespace {

class StreamBlocking : public testing::Test {
 protected:
  // The keys a and b are in different slots.
  StreamBlocking() {
    for (const char* key : {"a", "b"}) cluster_.Run({"XGROUP", "CREATE", key, "g", "$", "MKSTREAM"});
  }
  const std::optional<std::string>& Block(const std::vector<std::string_view>& args) {
    cluster_.Start(args, &replies_.emplace_back());
    cluster_.Settle();
    return replies_.back();
  }
  const std::optional<std::string>& Consume(std::string_view group) {
    return Block({"XREADGROUP", "GROUP", group, "c", "BLOCK", "0", "STREAMS", "a", "b", ">", ">"});
  }
  // Returns the reply of a reader that gets only this entry.
  std::string Add(const std::string& key, const std::string& id) {
    return "*1\r\n*2\r\n$1\r\n" + key + "\r\n*1\r\n*2\r\n" + cluster_.Run({"XADD", key, id, "f", "v"}) +
           Array({"f", "v"});
  }

  std::deque<std::optional<std::string>> replies_;
  FakeCluster cluster_;
};

TEST_F(StreamBlocking, ClaimWakesOnceAnEntryIsIdleLongEnough) {
  Add("b", "1");
  Consume("g");
  const auto& reply =
      Block({"XREADGROUP", "GROUP", "g", "d", "BLOCK", "0", "CLAIM", "2000", "STREAMS", "a", "b", ">", ">"});
  for (int step = 0; step < 19; ++step) cluster_.Advance(100);
  EXPECT_FALSE(reply);
  for (int step = 0; step < 4; ++step) cluster_.Advance(100);
  ASSERT_TRUE(reply);
  EXPECT_TRUE(reply->starts_with("*1\r\n*2\r\n$1\r\nb\r\n*1\r\n*4\r\n$3\r\n1-0\r\n")) << *reply;
  EXPECT_TRUE(cluster_.Run({"XPENDING", "b", "g"}).ends_with(Array({"d", "1"})));
}

TEST_F(StreamBlocking, ConsumerHasATimeForAskingAndOneForGettingEntries) {
  const auto times = [&] {
    const std::string info = cluster_.Run({"XINFO", "CONSUMERS", "a", "g"});
    return info.substr(info.find("idle"));
  };
  const auto ask = [&] { cluster_.Run({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "a", ">"}); };
  ask();
  EXPECT_EQ(times(), "idle\r\n:0\r\n$8\r\ninactive\r\n:-1\r\n");
  Add("a", "1");
  ask();
  cluster_.Advance(500);
  ask();
  cluster_.Advance(20);
  ask();  // too soon for another write
  EXPECT_EQ(times(), "idle\r\n:20\r\n$8\r\ninactive\r\n:520\r\n");
}

TEST_F(StreamBlocking, LateReadStartsAgainAtTheClockOfThatSlot) {
  Add("a", "1");
  const uint64_t deadline_ms = cluster_.WallMs() + 10;
  std::vector<replication::Instant> instants;
  cluster_.on_run = [&](const replication::Request& request) {
    if (request.slot != SlotOf("b")) return;
    instants.push_back(request.instant);
    const auto late = replication::LateReply(deadline_ms + instants.size());
    cluster_.Fail(request.slot, request.instant.is_strict ? std::optional(late) : std::nullopt);
  };
  EXPECT_TRUE(cluster_.Run({"XREAD", "STREAMS", "a", "b", "0", "0"}).starts_with("*1\r\n"));
  ASSERT_EQ(instants.size(), 4U);
  EXPECT_EQ(instants[1].ms, deadline_ms + 1);
  EXPECT_EQ(instants[3].ms, deadline_ms + 3);
  // A second run would deliver more entries, and lose those of the first.
  instants.clear();
  cluster_.Run({"XREADGROUP", "GROUP", "g", "c", "STREAMS", "a", "b", ">", ">"});
  EXPECT_TRUE(std::ranges::none_of(instants, &replication::Instant::is_strict));
}

TEST_F(StreamBlocking, EntryWakesAllReadersAndOneConsumerOfEachGroup) {
  for (const char* key : {"a", "b"}) cluster_.Run({"XGROUP", "CREATE", key, "h", "$"});
  const auto& ahead = Block({"XREAD", "BLOCK", "0", "STREAMS", "b", "1"});
  const auto &first = Consume("g"), &second = Consume("g"), &other_group = Consume("h");
  const auto& reader = Block({"XREAD", "BLOCK", "0", "STREAMS", "a", "b", "$", "$"});
  const auto& of_last = Block({"XREAD", "BLOCK", "0", "STREAMS", "b", "+"});
  const std::string one = Add("b", "1");
  for (const auto& reply : {first, other_group, reader, of_last}) EXPECT_EQ(reply, one);
  EXPECT_FALSE(ahead || second);
  const std::string two = Add("b", "2");
  EXPECT_EQ(ahead, two);
  EXPECT_EQ(second, two);
  EXPECT_EQ(cluster_.Run({"XREAD", "STREAMS", "b", "+"}), two);
}

TEST_F(StreamBlocking, DollarKeepsItsMeaningWhileTheCoordinatorChanges) {
  Add("a", "1");
  const auto& reply = Block({"XREAD", "BLOCK", "0", "STREAMS", "a", "$"});
  cluster_.Fail(SlotOf("a"), replication::Response{replication::Outcome::kClusterDown, ""});
  cluster_.SendBlockedAway(SlotOf("a"));
  cluster_.Settle();
  cluster_.Fail(SlotOf("a"), std::nullopt);
  const std::string missed = Add("a", "2");
  EXPECT_FALSE(reply);
  cluster_.Advance(1000);
  EXPECT_EQ(reply, missed);
}

TEST_F(StreamBlocking, WokenReaderGetsAThousandEntriesUnlessItGivesACount) {
  for (int i = 0; i < 1001; ++i) cluster_.Run({"XADD", "full", "*", "f", "v"});
  const auto& plain = Block({"XREAD", "COUNT", "0", "BLOCK", "0", "STREAMS", "a", "$"});
  const auto& counted = Block({"XREAD", "COUNT", "2000", "BLOCK", "0", "STREAMS", "a", "$"});
  cluster_.Run({"RENAME", "full", "a"});
  EXPECT_TRUE(plain.value_or("").starts_with("*1\r\n*2\r\n$1\r\na\r\n*1000\r\n"));
  EXPECT_TRUE(counted.value_or("").starts_with("*1\r\n*2\r\n$1\r\na\r\n*1001\r\n"));
}

TEST_F(StreamBlocking, ConsumerLearnsThatItsGroupOrKeyIsGone) {
  const auto& first = Consume("g");
  cluster_.Run({"XGROUP", "DESTROY", "b", "g"});
  EXPECT_EQ(first, "-NOGROUP the consumer group this client was blocked on no longer exists\r\n");
  cluster_.Run({"XGROUP", "CREATE", "b", "g", "$"});
  const auto& second = Consume("g");
  cluster_.Run({"SET", "a", "text"});
  EXPECT_EQ(second, "-UNBLOCKED the stream key no longer exists\r\n");
}

TEST_F(StreamBlocking, DeliveredEntriesArriveAlthoughAnotherSlotFails) {
  const std::string entry = Add("b", "1");
  cluster_.on_run = [&](const replication::Request& request) {
    if (request.args[0] == "XREADGROUP")
      cluster_.Fail(SlotOf("a"), replication::Response{replication::Outcome::kNoReplicas, ""});
  };
  EXPECT_EQ(Consume("g"), entry);
  EXPECT_TRUE(Consume("g").value_or("").starts_with("-NOREPLICAS"));
}

// Regression: the consumer got the other entries, and never looked for those that had become pending.
TEST_F(StreamBlocking, ConsumerLearnsOfAnUnknownDeliveryIfItCanRecoverIt) {
  cluster_.on_run = [&](const replication::Request& request) {
    const replication::Response unknown{replication::Outcome::kUnknown, ""};
    cluster_.Fail(SlotOf("a"), request.args[0] == "XREADGROUP" ? std::optional(unknown) : std::nullopt);
  };
  Add("b", "1");
  EXPECT_TRUE(Consume("g").value_or("").starts_with("-UNKNOWN"));
  const std::string entry = Add("b", "2");
  EXPECT_EQ(Block({"XREADGROUP", "GROUP", "g", "c", "NOACK", "STREAMS", "a", "b", ">", ">"}), entry);
}

TEST_F(StreamBlocking, ReadersGiveWayButConsumersDoNot) {
  GatheredReplies& gathered = cluster_.dispatcher().environment().gathered_replies;
  for (const char* key : {"a", "b"}) Add(key, "1");
  const std::vector<std::string_view> read = {"XREAD", "STREAMS", "a", "b", "0", "0"};
  const std::string expected = cluster_.Run(read);
  gathered.bytes_max = 0;
  gathered.bytes = 1;  // of another client
  cluster_.ClearLog();
  for (int i = 0; i < 10; ++i) cluster_.Start(read, &replies_.emplace_back());
  cluster_.Settle();
  EXPECT_EQ(cluster_.log().size(), 2U * 2 * 10);
  Consume("g");
  for (const auto& reply : replies_) EXPECT_EQ(reply, expected);
  EXPECT_EQ(gathered.bytes, 1U);
}

TEST_F(StreamBlocking, ReadOfSeveralSlotsStopsAtTheLimitOrAnError) {
  constexpr size_t kNames = 2000;
  for (const char* key : {"a", "b"}) Add(key, "1");
  std::vector<std::string_view> args = {"XREAD", "STREAMS"};
  for (size_t i = 0; i < kNames; ++i) args.emplace_back(i % 2 == 0 ? "a" : "b");
  args.insert(args.end(), kNames, "0");
  EXPECT_TRUE(cluster_.Run(args).starts_with("*2000\r\n"));
  cluster_.dispatcher().environment().reply_bytes_max = 1000;
  cluster_.ClearLog();
  EXPECT_EQ(cluster_.Run(args), "-ERR the reply is larger than 1000 bytes\r\n");
  EXPECT_LT(cluster_.log().size(), kNames / 4);

  cluster_.dispatcher().environment().reply_bytes_max = SIZE_MAX;
  cluster_.Fail(SlotOf("b"), replication::Response{replication::Outcome::kClusterDown, ""});
  cluster_.ClearLog();
  EXPECT_TRUE(cluster_.Run(args).starts_with("-CLUSTERDOWN"));
  EXPECT_LT(cluster_.log().size(), kNames / 4);
}

}  // namespace
}  // namespace orrery::commands
