// Many clients that use the same keys without a hash tag, so that their transactions share commits or take
// turns.

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "cluster/processes.h"
#include "cluster/workload.h"

namespace orrery::cluster {
namespace {

class BusyQueueTest : public testing::Test {
 protected:
  static constexpr size_t kClients = 24, kRounds = 20;

  void SetUp() override {
    ASSERT_TRUE(nodes_.WaitUntilServing());
    while (clients_.size() < kClients) clients_.push_back(nodes_.ClientOf(clients_.size() % nodes_.size()));
  }
  /// All clients send the commands at once, in each round. Returns the distinct replies to the last one.
  std::set<std::string> RunRounds(const std::vector<std::vector<std::string>>& commands) {
    std::set<std::string> replies;
    for (size_t round = 0; round < kRounds; ++round) {
      for (Client& client : clients_) {
        for (const auto& command : commands) EXPECT_TRUE(client.Send(command));
      }
      for (Client& client : clients_) {
        for (size_t i = 1; i < commands.size(); ++i) client.Receive();
        replies.insert(client.Receive());
      }
    }
    return replies;
  }
  uint64_t Count(const std::string& field) {
    return std::stoull(FieldOf(nodes_.Run(0, {"INFO", "dynamo"}), field));
  }

  Processes nodes_{3, {}};
  std::deque<Client> clients_;
};

TEST_F(BusyQueueTest, EachJobIsAddedCountedAndTakenOnce) {
  constexpr size_t kJobs = kClients * kRounds;
  const std::vector<std::vector<std::string>> stages[] = {
      {{"EVAL", "return redis.call('rpush', KEYS[2], redis.call('incr', KEYS[1]))", "2", "ids", "queue"}},
      {{"MULTI"}, {"INCR", "seen"}, {"DECR", "ids"}, {"EXEC"}},
      {{"BLMOVE", "queue", "taken", "LEFT", "RIGHT", "0"}},
  };
  for (const auto& commands : stages) {
    const uint64_t grouped = Count("transactions_grouped");
    EXPECT_EQ(RunRounds(commands).size(), kJobs) << commands[0][0];
    EXPECT_GT(Count("transactions_grouped"), grouped) << commands[0][0];
  }
  EXPECT_EQ(nodes_.Run(1, {"MGET", "ids", "seen"}), "0|" + std::to_string(kJobs));
  EXPECT_EQ(nodes_.Run(1, {"EXISTS", "queue"}), "0");
  EXPECT_EQ(nodes_.Run(2, {"LPOS", "taken", std::to_string(kJobs)}), std::to_string(kJobs - 1));
}

TEST_F(BusyQueueTest, CrowdOfWideTransactionsTakesTurns) {
  constexpr size_t kWriters = 90, kKeys = 400;
  while (clients_.size() < kWriters) clients_.push_back(nodes_.ClientOf(clients_.size() % nodes_.size()));
  std::vector<std::string> read = {"MGET"};
  while (read.size() <= kKeys) read.push_back("key:" + std::to_string(read.size()));
  for (size_t writer = 0; writer < kWriters; ++writer) {
    std::vector<std::string> write = {"MSET"};
    for (size_t i = 1; i <= kKeys; ++i) write.insert(write.end(), {read[i], std::to_string(writer)});
    EXPECT_TRUE(clients_[writer].Send(write));
  }
  for (Client& client : clients_) EXPECT_EQ(client.Receive(), "OK");
  EXPECT_EQ(std::ranges::count(SplitReply(nodes_.Run(0, read), '|'), nodes_.Run(0, {"GET", "key:1"})), kKeys);
  EXPECT_GT(Count("transaction_restarts"), 0u);
}

// Regression: the other slot stayed locked for as long as the script ran.
TEST_F(BusyQueueTest, TransactionThatWaitsForAScriptFreesItsOtherSlots) {
  EXPECT_EQ(clients_[1].Run({"CONFIG", "SET", "busy-reply-threshold", "0"}), "OK");
  EXPECT_TRUE(clients_[1].Send({"EVAL", "while true do end", "1", "busy"}));
  // The first writers may come before the script.
  ASSERT_TRUE(Eventually([this] {
    EXPECT_TRUE(clients_.emplace_back(nodes_.ClientOf(0)).Send({"MSET", "busy", "1", "other", "1"}));
    return Count("transaction_restarts") > 0;
  }));
  EXPECT_EQ(nodes_.Run(2, {"SET", "other", "2"}), "OK");
}

TEST_F(BusyQueueTest, PipelinedMovesAndRenamesKeepTheirOrder) {
  constexpr size_t kJobs = 200;
  Client& client = clients_[0];
  for (size_t job = 0; job < kJobs; ++job) client.Send({"LPUSH", "queue", std::to_string(job)});
  for (size_t job = 0; job < kJobs; ++job) client.Send({"RPOPLPUSH", "queue", "taken:0"});
  for (size_t i = 0; i < kJobs; ++i)
    client.Send({"RENAME", "taken:" + std::to_string(i), "taken:" + std::to_string(i + 1)});
  for (size_t job = 0; job < kJobs; ++job) EXPECT_EQ(client.Receive(), std::to_string(job + 1));
  for (size_t job = 0; job < kJobs; ++job) EXPECT_EQ(client.Receive(), std::to_string(job));
  for (size_t i = 0; i < kJobs; ++i) EXPECT_EQ(client.Receive(), "OK");
  EXPECT_EQ(nodes_.Run(1, {"KEYS", "*"}), "taken:" + std::to_string(kJobs));
  EXPECT_EQ(nodes_.Run(2, {"LPOS", "taken:" + std::to_string(kJobs), "0"}), std::to_string(kJobs - 1));
  EXPECT_LT(Count("transactions"), 2 * kJobs);
}

}  // namespace
}  // namespace orrery::cluster
