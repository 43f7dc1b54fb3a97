// Large commands of many clients take turns (LoopWindow).

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <sstream>

#include "server/test_server.h"

namespace orrery::server {
namespace {

constexpr size_t kCrowd = 80;

/// Waits until the server has read this command from each client of the crowd.
bool CrowdHasSent(const std::string& command, TestClient* other) {
  return TestServer::Until([&] {
    std::istringstream list(other->Ask("client list"));
    size_t count = 0;
    for (std::string line; std::getline(list, line);) count += Has(line, " cmd=" + command + " ") ? 1 : 0;
    return count == kCrowd;
  });
}

/// A crowd of clients writes large values to one slot, and these commands do not end.
class TurnsTest : public testing::Test {
 protected:
  static std::string KeyOf(size_t client) { return "{held}" + std::to_string(client); }
  /// Some are so large that they keep their input buffer.
  static std::string ValueOf(size_t client) {
    return std::string(client % 8 == 0 ? 1'500'000 : 550'000, static_cast<char>('0' + client));
  }

  void SetUp() override {
    server_.Hold("set");
    for (size_t i = 0; i < kCrowd; ++i)
      crowd_.emplace_back(server_.port()).Send(TestClient::Encode({"set", KeyOf(i), ValueOf(i)}));
    ASSERT_TRUE(CrowdHasSent("set", &other_));
  }

  TestServer server_{"", 1};
  std::deque<TestClient> crowd_;
  TestClient other_{server_.port()};
};

TEST_F(TurnsTest, OthersPassTheCrowd) {
  EXPECT_EQ(other_.Ask("get small"), "(nil)");
  EXPECT_EQ(other_.Ask("get " + std::string(600'000, 'k')), "(nil)");
  EXPECT_LT(server_.runners[0]->waiting, kCrowd);
  server_.Release();
  for (size_t i = 0; i < kCrowd; ++i) {
    EXPECT_EQ(crowd_[i].Reply(), "OK");
    EXPECT_TRUE(other_.Ask("get " + KeyOf(i)) == ValueOf(i)) << i;
  }
}

TEST_F(TurnsTest, ShutdownRunsTheCommandsThatWait) {
  server_.server->BeginShutdown();
  EXPECT_TRUE(other_.IsClosedByServer());
  server_.Release();
  for (TestClient& client : crowd_) EXPECT_EQ(client.ReadToEnd(), "+OK\r\n");
}

TEST_F(TurnsTest, ClientsThatHaveLeftDoNotWaitForLong) {
  for (TestClient& client : crowd_) client.EndInput();
  ASSERT_TRUE(TestServer::Until([&] { return Has(other_.Ask("info errorstats"), "errorstat_BUSY"); }));
  server_.Release();
  for (size_t i = 0; i < kCrowd; ++i) {
    const std::string reply = crowd_[i].ReadToEnd();
    const bool has_run = other_.Ask("get " + KeyOf(i)) == ValueOf(i);
    EXPECT_TRUE(reply.starts_with(has_run ? "+OK" : "-BUSY The node is overloaded")) << reply;
  }
}

/// The crowd will read one key, and these commands do not end.
class TurnsOfReadsTest : public testing::Test {
 protected:
  void SetUp() override {
    for (size_t i = 0; i < kCrowd; ++i) crowd_.emplace_back(server_.port());
  }
  /// Returns how many of the reads have begun.
  size_t ReadAtOnce(size_t pipelined) {
    server_.Hold("get");
    std::string requests;
    for (size_t i = 0; i < pipelined; ++i) requests += TestClient::Encode("get k");
    for (TestClient& client : crowd_) client.Send(requests);
    EXPECT_TRUE(CrowdHasSent("get", &other_));
    const size_t begun = server_.runners[0]->waiting;
    server_.Release();
    return begun;
  }

  TestServer server_{"", 1};
  std::deque<TestClient> crowd_;
  TestClient other_{server_.port()};
};

TEST_F(TurnsOfReadsTest, NewClientsTakeTurnsIfAnotherHasHadALargeReply) {
  const std::string value(550'000, 'v');
  EXPECT_EQ(other_.Ask("set k " + value), "OK");
  EXPECT_TRUE(other_.Ask("get k") == value);
  EXPECT_LT(ReadAtOnce(1), kCrowd);
  for (TestClient& client : crowd_) EXPECT_TRUE(client.Reply() == value);
}

TEST_F(TurnsOfReadsTest, PipelinesWithRepliesOfMediumSizeGetShorter) {
  constexpr size_t kPipelined = 16;
  const std::string value(25'000, 'v');
  EXPECT_EQ(other_.Ask("set k " + value), "OK");
  for (TestClient& client : crowd_) {
    EXPECT_TRUE(client.Ask("get k") == value);
    EXPECT_EQ(client.Ask("ping"), "PONG");  // so that its next GET shows in CLIENT LIST
  }
  EXPECT_LT(ReadAtOnce(kPipelined), kCrowd * kPipelined);
  for (TestClient& client : crowd_) {
    for (size_t i = 0; i < kPipelined; ++i) EXPECT_TRUE(client.Reply() == value);
  }
}

TEST(TurnsOfBatchesTest, ScriptsAndTransactionsTakeTurnsToo) {
  const std::string value(550'000, 'v');
  const std::map<std::string, std::string> requests = {
      {"eval", TestClient::Encode({"eval", "return 1", "1", "k", value})},
      {"exec",
       TestClient::Encode("multi") + TestClient::Encode({"set", "k", value}) + TestClient::Encode("exec")}};
  for (const auto& [last_command, request] : requests) {
    TestServer server("", 1);
    server.Hold(FakeRunner::kBatches);
    std::deque<TestClient> crowd;
    for (size_t i = 0; i < kCrowd; ++i) crowd.emplace_back(server.port()).Send(request);
    TestClient other(server.port());
    ASSERT_TRUE(CrowdHasSent(last_command, &other));
    server.OnEveryLoop([&](size_t) {
      EXPECT_GT(server.runners[0]->held_tasks.size(), 0);
      EXPECT_LT(server.runners[0]->held_tasks.size(), kCrowd);
    });
    server.Release();
  }
}

}  // namespace
}  // namespace orrery::server
