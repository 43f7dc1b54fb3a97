// How messages share a connection with replies.

#include "server/test_server.h"

namespace orrery::server {
namespace {

class PushTest : public testing::Test {
 protected:
  TestServer server_{"client-output-buffer-limit pubsub 1mb 0 0"};
  TestClient listener_{server_.port()};
  TestClient other_{server_.port()};
};

TEST_F(PushTest, AResp2SubscriberIsRestrictedUntilReset) {
  EXPECT_EQ(listener_.Ask("subscribe a"), "[subscribe a 1]");
  EXPECT_TRUE(Has(listener_.Ask("get k"), "Can't execute 'get'"));
  EXPECT_EQ(listener_.Ask("ping x"), "[pong x]");
  EXPECT_TRUE(Has(other_.Ask("client list type pubsub"), "flags=P db=0 sub=1 psub=0"));
  EXPECT_EQ(listener_.Ask("reset"), "RESET");
  EXPECT_EQ(listener_.Ask("publish a x"), "0");
}

TEST_F(PushTest, ASubscriberThatDoesNotReadIsClosed) {
  listener_.Ask("subscribe a");
  const std::vector<std::string> publish = {"publish", "a", std::string(100'000, 'x')};
  int sent = 0;
  while (sent < 1000 && other_.Ask(publish) == "1") ++sent;
  EXPECT_GT(sent, 10);
  EXPECT_LT(sent, 1000);
}

// They end over several turns.
TEST_F(PushTest, AllSubscriptionsOfAClosedClientEnd) {
  constexpr int kNames = 3000;
  for (int i = 0; i < kNames; ++i) {
    listener_.Ask("subscribe c" + std::to_string(i));
    listener_.Ask("psubscribe p" + std::to_string(i));
  }
  ASSERT_EQ(other_.Ask("pubsub numpat"), std::to_string(kNames));
  listener_.Close();
  ASSERT_TRUE(TestServer::Until([&] { return other_.Ask("pubsub numpat") == "0"; }));
  EXPECT_EQ(other_.Ask("pubsub channels"), "[]");
  EXPECT_EQ(other_.Ask("publish c999 x"), "0");
}

TEST_F(PushTest, MonitorQuotesTextAndHidesPasswords) {
  EXPECT_EQ(listener_.Ask("monitor"), "OK");
  other_.Ask("config set timeout 0");
  other_.Ask("auth secret");
  other_.Ask("echo a\r\n\"\xff");
  EXPECT_TRUE(listener_.Reply().ends_with(R"x(] "auth" "(redacted)")x"));
  EXPECT_TRUE(listener_.Reply().ends_with(R"(] "echo" "a\r\n\"\xff")"));
  EXPECT_EQ(listener_.Ask("reset"), "RESET");
}

}  // namespace
}  // namespace orrery::server
