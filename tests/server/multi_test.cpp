// The connection's side of MULTI. Every batch and WATCH fails here; tests/cluster runs real ones.

#include "server/test_server.h"

namespace orrery::server {
namespace {

class MultiTest : public testing::Test {
 protected:
  void Queue(std::initializer_list<std::string_view> lines) {
    ASSERT_EQ(client_.Ask("multi"), "OK");
    for (const std::string_view line : lines) ASSERT_EQ(client_.Ask(line), "QUEUED") << line;
  }

  TestServer server_{"client-query-buffer-limit 1mb"};
  TestClient client_{server_.port()};
};

TEST_F(MultiTest, ARejectedCommandAbortsTheTransaction) {
  for (const std::string_view line : {"nosuchcommand", "get", "save"}) {
    Queue({"ping"});
    EXPECT_TRUE(Has(client_.Ask(line), "ERR ")) << line;
    EXPECT_TRUE(Has(client_.Ask("exec"), "EXECABORT")) << line;
  }
}

TEST_F(MultiTest, NestedMultiAndWatchDoNotAbort) {
  Queue({"ping"});
  EXPECT_TRUE(Has(client_.Ask("multi"), "can not be nested"));
  EXPECT_TRUE(Has(client_.Ask("watch k"), "not allowed"));
  EXPECT_TRUE(Has(client_.Ask("exec"), "PONG"));
}

TEST_F(MultiTest, DiscardResetAndARejectedExecEndTheTransaction) {
  for (const std::string_view line : {"discard", "reset", "exec now"}) {
    Queue({"ping"});
    client_.Ask(line);
    EXPECT_TRUE(Has(client_.Ask("exec"), "EXEC without MULTI")) << line;
  }
}

TEST_F(MultiTest, NodeCommandsDoNotRunIfTheBatchFails) {
  Queue({"select 3", "set k v"});
  EXPECT_TRUE(Has(client_.Ask("exec"), "CLUSTERDOWN"));
  EXPECT_TRUE(Has(client_.Ask("client info"), " db=0 "));
}

TEST_F(MultiTest, AFailedWatchStopsOnlyTheNextExec) {
  EXPECT_TRUE(Has(client_.Ask("watch a b"), "CLUSTERDOWN"));
  Queue({"ping"});
  client_.Send("exec\r\nmulti\r\nexec\r\nquit\r\n");
  EXPECT_EQ(client_.ReadToEnd(), "*-1\r\n+OK\r\n*0\r\n+OK\r\n");
}

TEST_F(MultiTest, LimitsTheQueuedBytes) {
  const std::string large = "echo " + std::string(400'000, 'x');
  Queue({large, large});
  EXPECT_TRUE(Has(client_.Ask(large), "exceeds client-query-buffer-limit"));
  EXPECT_TRUE(Has(client_.Ask("exec"), "EXECABORT"));
}

TEST_F(MultiTest, ClientListShowsTheQueue) {
  Queue({"ping", "get k"});
  EXPECT_TRUE(
      Has(TestClient(server_.port()).Ask("client list"), "flags=x db=0 sub=0 psub=0 ssub=0 multi=2 "));
}

TEST_F(MultiTest, PauseHoldsBackOnlyAnExecThatWrites) {
  TestClient other(server_.port());
  Queue({"set k v"});
  other.Ask("client pause 600000 write");
  client_.Send("exec\r\n");
  EXPECT_TRUE(InfoComesToShow(&other, "blocked_clients:1"));
  other.Ask("multi");
  other.Ask("client unpause");
  other.Ask("exec");
  EXPECT_TRUE(Has(client_.Reply(), "CLUSTERDOWN"));
}

}  // namespace
}  // namespace orrery::server
