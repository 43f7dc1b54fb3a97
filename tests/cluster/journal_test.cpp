// The row journal on a real disk. The node is alone, so no other copy can hide what its recovery loses.

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <random>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

class JournalTest : public testing::Test {
 protected:
  static constexpr int kKept = 300;

  // Each round adds to keys of all types, and removes what an earlier round has added.
  static std::vector<std::vector<std::string>> Round(int round) {
    const std::string now = std::to_string(round);
    const std::string old = std::to_string(round - kKept);
    return {{"SET", "string:" + now, Value(round), "EX", "1000"},
            {"DEL", "string:" + old},
            {"ZADD", "zset", now, now},
            {"ZREM", "zset", old},
            {"HSET", "hash", now, Value(round)},
            {"HDEL", "hash", old},
            {"SADD", "set:" + now, "a", "b"},
            {"DEL", "set:" + old}};
  }
  // A few values are too large for the journal.
  static std::string Value(int round) {
    return std::string(round % 97 == 0 ? 70'000 : 1'000, static_cast<char>('a' + round % 26));
  }

  static bool Run(Client* client, int round) {
    const auto commands = Round(round);
    for (const auto& command : commands) client->Send(command);
    return std::ranges::all_of(commands, [&](const auto&) { return !client->Receive().starts_with('-'); });
  }
  void ExpectRoundsUpTo(int last) {
    Client client = node_.ClientOf(0);
    EXPECT_EQ(client.Run({"DBSIZE"}), std::to_string(2 * kKept + 2));
    EXPECT_EQ(client.Run({"HLEN", "hash"}), std::to_string(kKept));
    for (int round = last - kKept - 20; round <= last; ++round) {
      const std::string name = std::to_string(round);
      const int rank = round - (last - kKept + 1);
      if (rank < 0) {
        ASSERT_EQ(client.Run({"EXISTS", "string:" + name, "set:" + name}), "0") << round;
        ASSERT_EQ(client.Run({"HEXISTS", "hash", name}), "0") << round;
        continue;
      }
      ASSERT_EQ(client.Run({"GET", "string:" + name}), Value(round)) << round;
      ASSERT_EQ(client.Run({"HGET", "hash", name}), Value(round)) << round;
      ASSERT_EQ(client.Run({"ZRANK", "zset", name}), std::to_string(rank)) << round;
      ASSERT_EQ(client.Run({"SISMEMBER", "set:" + name, "b"}), "1") << round;
    }
    EXPECT_EQ(FieldOf(client.Run({"INFO", "dynamo"}), "corrupt_slots"), "0");
  }
  void Restart(int loops) {
    node_.SetOwnSettings(0, {"--threads", std::to_string(loops)});
    node_.Start(0);
    ASSERT_TRUE(node_.WaitUntilServing());
  }
  bool HasJournalFamily() {
    std::vector<std::string> names;
    EXPECT_TRUE(rocksdb::DB::ListColumnFamilies({}, node_.dir(0) + "/rows", &names).ok());
    return std::ranges::contains(names, "journal");
  }

  Processes node_{1, {"--write-buffer-size", "1mb", "--row-cache-size", "1mb"}};
};

TEST_F(JournalTest, KillsAndOtherNumbersOfLoopsLoseNothing) {
  ASSERT_TRUE(node_.WaitUntilServing());
  std::mt19937 random(std::random_device{}());
  std::atomic<int> round = 0;
  for (const int loops : {2, 2, 3, 1, 4}) {
    auto writer = std::async(std::launch::async, [&] {
      for (Client client = node_.ClientOf(0); Run(&client, round);) ++round;
    });
    const int enough = round + kKept + static_cast<int>(random() % 200);
    EXPECT_TRUE(Eventually([&] { return round > enough; }, 120));
    node_.Crash(0);
    writer.get();
    ASSERT_NO_FATAL_FAILURE(Restart(loops));
    Client client = node_.ClientOf(0);
    ASSERT_TRUE(Run(&client, round));  // the kill has interrupted this one
    ASSERT_NO_FATAL_FAILURE(ExpectRoundsUpTo(round));
  }
}

// Version 0.2 cannot open a database with this family.
TEST_F(JournalTest, FamilyIsThereOnlyAfterACrash) {
  ASSERT_TRUE(node_.WaitUntilServing());
  ASSERT_EQ(node_.Run(0, {"SET", "key", "value"}), "OK");
  node_.Crash(0);
  EXPECT_TRUE(HasJournalFamily());
  ASSERT_NO_FATAL_FAILURE(Restart(2));
  node_.Kill(0, SIGTERM);
  ASSERT_EQ(node_.Reap(0), 0);
  EXPECT_FALSE(HasJournalFamily());
  ASSERT_NO_FATAL_FAILURE(Restart(2));
  EXPECT_EQ(node_.Run(0, {"GET", "key"}), "value");
}

}  // namespace
}  // namespace orrery::cluster
