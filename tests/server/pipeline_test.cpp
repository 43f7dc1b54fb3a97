#include <gtest/gtest.h>
#include <hiredis/hiredis.h>

#include "server/test_server.h"

namespace orrery::server {
namespace {

TEST(PipelineTest, AnswersASimpleClient) {
  TestServer server;
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("PING"), "PONG");
  EXPECT_EQ(client.Ask("set k v"), "OK");
  EXPECT_EQ(client.Ask("GET k"), "v");
  EXPECT_EQ(client.Ask("GET other"), "(nil)");
}

TEST(PipelineTest, RepliesComeInTheOrderOfTheCommands) {
  TestServer server;
  server.Hold("get");
  TestClient client(server.port());
  std::string bytes;
  for (int i = 0; i < 5; ++i) {
    bytes += TestClient::Encode("set k" + std::to_string(i) + " v" + std::to_string(i));
    bytes += TestClient::Encode("get k" + std::to_string(i));
    bytes += TestClient::Encode("ping p" + std::to_string(i));
  }
  client.Send(bytes);
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 10; }));
  server.Release(true);
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(client.Reply(), "OK");
    EXPECT_EQ(client.Reply(), "v" + std::to_string(i));
    EXPECT_EQ(client.Reply(), "p" + std::to_string(i));
  }
}

TEST(PipelineTest, TakesAPipelineOfAnyDepth) {
  TestServer server;
  TestClient client(server.port());
  constexpr int kDepth = 20'000;
  std::string bytes;
  for (int i = 0; i < kDepth; ++i) bytes += TestClient::Encode("incr n");
  // Send as much as the socket accepts while reading replies.
  size_t sent = 0;
  for (int next = 1; next <= kDepth; ++next) {
    sent += client.SendSome(std::string_view(bytes).substr(sent));
    ASSERT_EQ(client.Reply(), std::to_string(next));
  }
}

TEST(PipelineTest, TakesAWholePipelineBeforeTheFirstReplyIsRead) {
  TestServer server;
  TestClient client(server.port());
  const std::string value(300, 'v');
  ASSERT_EQ(client.Ask({"set", "k", value}), "OK");
  constexpr int kRounds = 100'000;
  std::string bytes;
  for (int i = 0; i < kRounds; ++i) {
    bytes += TestClient::Encode({"echo", std::to_string(i) + value});
    bytes += TestClient::Encode("get k");
  }
  // Send more than the kernel buffers on both sides. The send times out if the server stops reading.
  const timeval patience{20, 0};
  setsockopt(client.fd(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
  ASSERT_TRUE(client.Send(bytes));
  for (int i = 0; i < kRounds; ++i) {
    ASSERT_EQ(client.Reply(), std::to_string(i) + value);
    ASSERT_EQ(client.Reply(), value);
  }
}

std::string Repeated(const std::string& command, int times) {
  std::string bytes;
  for (int i = 0; i < times; ++i) bytes += TestClient::Encode(command);
  return bytes;
}

TEST(PipelineTest, WindowBoundsWhatIsUnderWay) {
  TestServer server("", 1);
  server.Hold("get");
  TestClient client(server.port());
  client.Send(Repeated("get k", 5000));
  // The reply sizes are still unknown.
  ASSERT_TRUE(TestServer::Until([&] { return server.runners[0]->waiting >= 16; }));
  server.OnEveryLoop([&](size_t) { EXPECT_EQ(server.runners[0]->waiting, 16u); });
  server.Release();
  for (int i = 0; i < 5000; ++i) ASSERT_EQ(client.Reply(), "(nil)");
  // The replies are small, so the window has grown.
  EXPECT_GT(server.runners[0]->max_waiting, 500u);
  EXPECT_LE(server.runners[0]->max_waiting, 1024u);
}

TEST(PipelineTest, WritesWithTinyRepliesStartAtOnceUpToTheWidestWindow) {
  TestServer server("", 1);
  TestClient client(server.port());
  ASSERT_EQ(client.Ask("set k v"), "OK");
  server.Hold("set");
  client.Send(Repeated("set k v", 2000));
  ASSERT_TRUE(TestServer::Until([&] { return server.runners[0]->waiting >= 1024; }));
  server.Release();
  for (int i = 0; i < 2000; ++i) ASSERT_EQ(client.Reply(), "OK");
  EXPECT_EQ(server.runners[0]->max_waiting, 1024u);
}

TEST(PipelineTest, PopsThatHaveFoundNothingStillStartFewAtOnce) {
  TestServer server("", 1);
  TestClient client(server.port());
  client.Ask("lpop queue");
  server.Hold("lpop");
  client.Send(Repeated("lpop queue", 100));
  ASSERT_TRUE(TestServer::Until([&] { return server.runners[0]->waiting >= 16; }));
  server.OnEveryLoop([&](size_t) { EXPECT_LT(server.runners[0]->waiting, 32u); });
  server.Release();
}

// Commands that change or inspect the node run in order with the client's other commands.

TEST(PipelineOrderTest, LaterCommandsSeeChangedSettings) {
  TestServer server("slowlog-log-slower-than 0\n", 2);
  TestClient client(server.port());
  for (int i = 10; i < 30; ++i) {
    const std::string value = std::to_string(i);
    client.Send(TestClient::Encode("config set slowlog-max-len " + value) +
                TestClient::Encode("config get slowlog-max-len"));
    EXPECT_EQ(client.Reply(), "OK");
    EXPECT_EQ(client.Reply(), "[slowlog-max-len " + value + "]");
  }
}

TEST(PipelineOrderTest, CountersAreOfTheCommandsBefore) {
  TestServer server("", 2);
  TestClient client(server.port());
  const std::string ping = TestClient::Encode("ping");
  const std::string info = TestClient::Encode("info commandstats");
  client.Send(ping + info + ping + TestClient::Encode("config resetstat") + ping + ping + info + ping);
  std::vector<std::string> replies(8);
  for (std::string& reply : replies) reply = client.Reply();
  EXPECT_NE(replies[1].find("cmdstat_ping:calls=1,"), std::string::npos) << replies[1];
  EXPECT_NE(replies[6].find("cmdstat_ping:calls=2,"), std::string::npos) << replies[6];
}

TEST(PipelineOrderTest, SlowlogHasTheCommandsBefore) {
  TestServer server("slowlog-log-slower-than 0\n", 1);
  TestClient client(server.port());
  client.Send(TestClient::Encode("get k") + TestClient::Encode("slowlog len"));
  EXPECT_EQ(client.Reply(), "(nil)");
  EXPECT_EQ(client.Reply(), "1");
}

TEST(PipelineOrderTest, SlowlogShowsACommandWhoseInputWasOverwritten) {
  TestServer server("slowlog-log-slower-than 0\n", 1);
  server.Hold("get");
  TestClient client(server.port());
  TestClient other(server.port());
  client.Send(TestClient::Encode("get first"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 1; }));
  client.Send(TestClient::Encode("set later value"));
  ASSERT_TRUE(TestServer::Until([&] { return other.Ask("dbsize") == "1"; }));
  server.Release();
  EXPECT_EQ(client.Reply(), "(nil)");
  EXPECT_NE(other.Ask("slowlog get 1").find("[get first]"), std::string::npos);
}

TEST(PipelineOrderTest, APauseHoldsTheNextCommandBack) {
  TestServer server("", 2);
  TestClient client(server.port());
  TestClient other(server.port());
  client.Send(TestClient::Encode("client pause 600000 write") + TestClient::Encode("set k v") +
              TestClient::Encode("get k"));
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_TRUE(InfoComesToShow(&other, "blocked_clients:1"));
  EXPECT_EQ(other.Ask("get k"), "(nil)");
  other.Send(TestClient::Encode("client unpause") + TestClient::Encode("set other v"));
  EXPECT_EQ(other.Reply(), "OK");
  EXPECT_EQ(other.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "v");
}

TEST(PipelineOrderTest, WhoKillsItselfRunsNothingMore) {
  TestServer server("", 2);
  TestClient client(server.port());
  client.Send(TestClient::Encode("client kill type normal skipme no") + TestClient::Encode("ping") +
              TestClient::Encode("set k v"));
  EXPECT_EQ(client.ReadToEnd(), ":1\r\n");
  EXPECT_EQ(server.Started(), 0u);
}

TEST(PipelineOrderTest, AListShowsClientsAsTheyAreThen) {
  TestServer server("", 2);
  TestClient client(server.port());
  client.Send(TestClient::Encode("client list") + TestClient::Encode("client setname later") +
              TestClient::Encode("client no-evict on") + TestClient::Encode("client list"));
  const std::string first = client.Reply();
  EXPECT_NE(first.find(" name= "), std::string::npos) << first;
  EXPECT_NE(first.find(" flags=N "), std::string::npos) << first;
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "OK");
  const std::string second = client.Reply();
  EXPECT_NE(second.find(" name=later "), std::string::npos) << second;
  EXPECT_NE(second.find(" flags=e "), std::string::npos) << second;
}

TEST(PipelineOrderTest, WhoAsksIsNotBlocked) {
  TestServer server("", 1);
  TestClient client(server.port());
  EXPECT_NE(client.Ask("info clients").find("blocked_clients:0\r\n"), std::string::npos);
}

TEST(PipelineTest, TakesCommandsInAnyPieces) {
  TestServer server;
  TestClient client(server.port());
  const std::string bytes = TestClient::Encode("set key value") + "GET key\r\n" + TestClient::Encode("ping");
  for (char c : bytes) client.Send(std::string(1, c));
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "value");
  EXPECT_EQ(client.Reply(), "PONG");
}

TEST(PipelineTest, TakesInlineCommandsAndBlankLines) {
  TestServer server;
  TestClient client(server.port());
  client.Send("\r\n\r\nset \"a key\" 'a value'\nget \"a key\"\r\n");
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "a value");
}

TEST(PipelineTest, PassesLargeValuesThrough) {
  TestServer server;
  TestClient client(server.port());
  const std::string large(5'000'000, 'x');
  EXPECT_EQ(client.Ask({"set", "k", large}), "OK");
  EXPECT_EQ(client.Ask("get k"), large);
}

TEST(PipelineTest, CommandsOverTheKeyspaceWaitForEarlierOnesAndHoldBackLaterOnes) {
  TestServer server("", 1);
  server.Hold("set");
  TestClient client(server.port());
  client.Send(TestClient::Encode("set a 1") + TestClient::Encode("dbsize") + TestClient::Encode("set b 1") +
              TestClient::Encode("dbsize"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() >= 1; }));
  server.threads[0]->Call([&] { EXPECT_EQ(server.runners[0]->started, 1u); });
  server.Release();
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "1");
  EXPECT_EQ(client.Reply(), "OK");
  EXPECT_EQ(client.Reply(), "2");
}

/// How many of the commands and batches start before the first one ends. All must be answered afterwards.
size_t StartedAtOnce(const std::string& setting, const std::vector<std::string>& pipeline) {
  TestServer server("ordered-pipelines " + setting, 1);
  for (const char* name : {"set", "get", "mget", "mset", "del", "lpush", "ltrim", FakeRunner::kBatches})
    server.Hold(name);
  TestClient client(server.port());
  std::string bytes;
  for (const std::string& command : pipeline) bytes += TestClient::Encode(command);
  client.Send(bytes);
  const FakeRunner& runner = *server.runners[0];
  EXPECT_TRUE(TestServer::Until([&] { return runner.started + runner.batches_started > 0; }));
  size_t started = 0;
  server.threads[0]->Call([&] { started = runner.started + runner.batches_started; });
  server.Release();
  for (size_t i = 0; i < pipeline.size(); ++i) EXPECT_NE(client.Reply(), "(closed)");
  return started;
}

/// A script that is confined to the key.
std::string ScriptOn(const std::string& key) {
  return "eval redis.call('incr',KEYS[1]) 1 " + key;
}

TEST(PipelineOrderTest, TransactionsOverlapWithOtherSlotsOnlyIfNothingIsOrdered) {
  const std::vector<std::string> pipeline = {ScriptOn("a"), "get b",        "multi",        "incr c",
                                             "incr d",      "exec",         "mset e 1 f 1", "publish news e",
                                             ScriptOn("g"), "mset h 1 i 1", "get j"};
  EXPECT_EQ(StartedAtOnce("none", pipeline), 7U);
  EXPECT_EQ(StartedAtOnce("additions", pipeline), 1U);
}

TEST(PipelineOrderTest, TransactionsKeepTheOrderWithinTheirSlots) {
  const auto started_after_mset = [](std::vector<std::string> rest) {
    rest.insert(rest.begin(), "mset a 1 b 1");
    return StartedAtOnce("none", rest) - 1;
  };
  for (const std::string& next : {ScriptOn("a"), std::string("get b"), std::string("mset b 2 c 2")})
    EXPECT_EQ(started_after_mset({next, "get z"}), 0U) << next;
  EXPECT_EQ(started_after_mset({"get c", ScriptOn("c")}), 1U);
  EXPECT_EQ(started_after_mset({ScriptOn("c"), "mget d c"}), 1U);
  EXPECT_EQ(started_after_mset({"get c", "multi", "incr d", "incr c", "exec"}), 1U);
  EXPECT_EQ(started_after_mset({ScriptOn("c"), ScriptOn("c"), "get d", "get d"}), 3U);
  EXPECT_EQ(started_after_mset({"reset", "get a"}), 0U);
}

TEST(PipelineOrderTest, WhatMayTouchAnyKeyNeverOverlaps) {
  const std::string script = "eval redis.call('incr',ARGV[1]) 1 a b";
  EXPECT_EQ(StartedAtOnce("none", {script, "get c"}), 1U);
  for (const std::string& any : {script, std::string("sort c by w*"), std::string("blpop c 1")})
    EXPECT_EQ(StartedAtOnce("none", {"mset x 1 y 1", any}), 1U) << any;
}

TEST(PipelineOrderTest, TheSettingSaysWhichSlotsWorkSideBySide) {
  EXPECT_EQ(StartedAtOnce("none", {"set count 8", "del lock"}), 2U);
  EXPECT_EQ(StartedAtOnce("writes", {"set count 8", "del lock"}), 1U);
  EXPECT_EQ(StartedAtOnce("writes", {"set lock 1", "get lock", "get count"}), 2U);
  EXPECT_EQ(StartedAtOnce("writes", {"get a", "mget b c", "get d", "set d 1"}), 3U);
  EXPECT_EQ(StartedAtOnce("writes", {"set a 1", "ping", "reset", "get b"}), 1U);
  EXPECT_EQ(StartedAtOnce("all", {"set {a}1 1", "get a", "mget a {a}2", "get b"}), 3U);
  EXPECT_EQ(StartedAtOnce("all", {"get a", "get b"}), 1U);
  EXPECT_EQ(StartedAtOnce("all", {"mget a b", "mget a b"}), 1U);
}

TEST(PipelineOrderTest, AnAdditionWaitsForStoresInOtherSlots) {
  EXPECT_EQ(StartedAtOnce("none", {"set job 1", "lpush q job"}), 2U);
  for (const char* addition : {"lpush q j", "rpush q j", "sadd q j", "zadd q 1 j", "xadd q * f j"})
    EXPECT_EQ(StartedAtOnce("additions", {"set job 1", addition}), 1U) << addition;
  EXPECT_EQ(StartedAtOnce("additions", {"set job 1", "lpush {q} job", "lpush other job"}), 2U);
  EXPECT_EQ(StartedAtOnce("additions", {"lpush a 1", "ltrim a 0 9", "get x", "del y", "lpush b 1"}), 5U);
}

TEST(PipelineOrderTest, OnlyTheSlotOfAnAdditionWaitsWithIt) {
  EXPECT_EQ(StartedAtOnce("additions", {"set a 1", "lpush q a", "set b 1", "lpush q b", "mget a b"}), 3U);
  EXPECT_EQ(StartedAtOnce("additions", {"set a 1", "lpush q a", "llen q", "mget {q}x y", "get y"}), 1U);
  EXPECT_EQ(StartedAtOnce("additions", {"set a 1", "lpush q a", "select 1", "get b"}), 2U);
}

TEST(PipelineOrderTest, DelayedCommandsStartAsSoonAsTheirStoresHaveEnded) {
  TestServer server("", 1);
  for (const char* name : {"set", "lpush", "append"}) server.Hold(name);
  TestClient client(server.port());
  std::string bytes;
  for (const char* command : {"lpush early 1", "set a 1", "set b 1", "lpush q a", "append {q}b 1",
                              "lpush r b", "set c 1", "lpush r c"})
    bytes += TestClient::Encode(command);
  client.Send(bytes);
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() >= 4; }));
  FakeRunner& runner = *server.runners[0];
  const auto started_after_reply = [&](size_t held) {
    size_t started = 0;
    server.threads[0]->Call([&] {
      std::exchange(runner.held_tasks[held], [] {})();
      started = runner.started;
    });
    return started;
  };
  EXPECT_EQ(started_after_reply(2), 4U);
  EXPECT_EQ(started_after_reply(1), 7U);
  client.Reset();
  EXPECT_EQ(started_after_reply(3), 8U);
  server.Release();
}

TEST(PipelineOrderTest, TheSettingAlsoOrdersConfinedScripts) {
  for (const std::string setting : {"additions", "writes"}) {
    TestServer server("ordered-pipelines " + setting, 1);
    server.Hold(FakeRunner::kBatches);
    const std::atomic<size_t>& batches = server.runners[0]->batches_started;
    const std::string source = "return redis.call('incr', KEYS[1])";
    TestClient client(server.port());
    client.Send(TestClient::Encode({"eval", source, "1", "a"}) +
                TestClient::Encode({"eval", source, "1", "b"}));
    ASSERT_TRUE(TestServer::Until([&] { return batches > 0; }));
    server.threads[0]->Call([&] { EXPECT_EQ(batches, setting == "additions" ? 2U : 1U); });
    server.Release();
  }
}

TEST(PipelineOrderTest, OnlyTheMessageWaitsForEarlierCommands) {
  EXPECT_EQ(StartedAtOnce("additions", {"set a 1", "publish news a", "set b 1", "publish news b", "get c"}),
            3U);
  EXPECT_EQ(StartedAtOnce("writes", {"set a 1", "publish news a", "set a 2"}), 1U);
}

TEST(PipelineOrderTest, MessagesFollowTheirWritesInOrderEvenIfTheClientIsGone) {
  for (const bool is_killed : {false, true}) {
    TestServer server("", 1);
    server.Hold("set");
    TestClient client(server.port()), listener(server.port()), other(server.port());
    listener.Ask("subscribe news");
    const std::string id = client.Ask("client id");
    std::string bytes;
    for (const char* command : {"set a 1", "publish news a", "set b 1", "publish news b", "publish news c"})
      bytes += TestClient::Encode(command);
    client.Send(bytes);
    ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 2; }));
    if (is_killed) other.Ask("client kill id " + id);
    const auto end_write = [&](size_t held) {
      server.threads[0]->Call([&] { std::exchange(server.runners[0]->held_tasks[held], [] {})(); });
    };
    end_write(1);
    other.Ask("publish news first");
    end_write(0);
    for (const std::string message : {"first", "a", "b", "c"})
      EXPECT_EQ(listener.Reply(), "[message news " + message + "]") << is_killed;
    server.Release();
  }
}

TEST(PipelineOrderTest, SubscribeWaitsForEarlierWrites) {
  TestServer server("", 1);
  server.Hold("set");
  TestClient client(server.port());
  TestClient other(server.port());
  client.Send(TestClient::Encode("set a 1") + TestClient::Encode("ping") +
              TestClient::Encode("subscribe news"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 1; }));
  EXPECT_EQ(other.Ask("publish news early"), "0");
  server.Release();
  EXPECT_TRUE(TestServer::Until([&] { return other.Ask("publish news late") == "1"; }));
}

TEST(PipelineTest, AnswersWhatWasSentBeforeTheClientEnded) {
  TestServer server;
  TestClient client(server.port());
  client.Send(TestClient::Encode("set k v") + TestClient::Encode("get k"));
  client.EndInput();
  EXPECT_EQ(client.ReadToEnd(), "+OK\r\n$1\r\nv\r\n");
}

TEST(PipelineTest, AnswersCommandsThatRunAloneAfterTheClientEnded) {
  TestServer server("", 1);
  server.Hold("dbsize");
  TestClient client(server.port());
  client.Send(TestClient::Encode("set k v") + TestClient::Encode("dbsize") + TestClient::Encode("get k") +
              TestClient::Encode("ping"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 2; }));
  const std::string id = "1";
  client.EndInput();
  TestClient other(server.port());
  // The server has seen the EOF and stopped reading.
  ASSERT_TRUE(TestServer::Until(
      [&] { return other.Ask("client list id " + id).find(" events= ") != std::string::npos; }));
  server.Release();
  EXPECT_EQ(client.ReadToEnd(), "+OK\r\n:1\r\n$1\r\nv\r\n+PONG\r\n");
}

TEST(PipelineTest, WaitSaysWhatItHasWhenTheClientEnds) {
  TestServer server("", 1);
  TestClient client(server.port());
  client.Send(TestClient::Encode("set k v") + TestClient::Encode("wait 2 0") + TestClient::Encode("ping"));
  client.EndInput();
  EXPECT_EQ(client.ReadToEnd(), "+OK\r\n:1\r\n+PONG\r\n");
}

TEST(PipelineTest, ClientThatVanishesLeavesNothingBehind) {
  TestServer server("", 1);
  server.Hold("get");
  {
    TestClient client(server.port());
    client.Send(TestClient::Encode("get k"));
    ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 1; }));
    client.Reset();
  }
  TestClient other(server.port());
  server.Release();
  EXPECT_TRUE(InfoComesToShow(&other, "connected_clients:1"));
}

// Regression: a client that closed without reading lost the commands that had not started yet.
TEST(PipelineTest, RunsWhatAVanishedClientHasSent) {
  TestServer server("", 1);
  server.Hold("dbsize");
  TestClient client(server.port());
  std::string commands =
      TestClient::Encode("dbsize") + TestClient::Encode("incr n") + TestClient::Encode("dbsize");
  for (int i = 0; i < 100; ++i) commands += TestClient::Encode("ping");
  client.Send(commands + TestClient::Encode("incr n"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 1; }));
  client.Reset();
  TestClient other(server.port());
  ASSERT_EQ(other.Ask("ping"), "PONG");  // the reset came first
  server.Release();
  EXPECT_TRUE(InfoComesToShow(&other, "connected_clients:1"));
  EXPECT_EQ(other.Ask("get n"), "2");
}

TEST(PipelineTest, ReadsAheadOfAFullWindow) {
  TestServer server("", 1);
  server.Hold("incr");
  std::string commands;
  for (int i = 0; i < 2000; ++i) commands += TestClient::Encode("incr n");
  TestClient client(server.port());
  client.Send(commands);
  TestClient other(server.port());
  const std::string all_read = " qbuf=" + std::to_string(commands.size()) + " ";
  ASSERT_TRUE(TestServer::Until([&] { return Has(other.Ask("client list id 1"), all_read); }));
  server.Release();
  for (int i = 1; i <= 2000; ++i) ASSERT_EQ(client.Reply(), std::to_string(i));
}

TEST(PipelineTest, RunsTheQueuedScriptsOfAVanishedClient) {
  TestServer server("", 1);
  server.Hold(FakeRunner::kBatches);
  const std::atomic<size_t>& batches = server.runners[0]->batches_started;
  const std::string script = TestClient::Encode({"eval", "return 1", "2", "a", "b"});
  TestClient client(server.port());
  client.Send(script);
  ASSERT_TRUE(TestServer::Until([&] { return batches == 1; }));
  client.Send(script);
  client.Reset();
  TestClient other(server.port());
  for (int turn = 0; turn < 3; ++turn) ASSERT_EQ(other.Ask("ping"), "PONG");  // the reset came first
  ASSERT_EQ(batches, 1U);
  server.Release();
  EXPECT_TRUE(InfoComesToShow(&other, "connected_clients:1"));
  EXPECT_EQ(batches, 2U);
}

TEST(PipelineTest, CommandsOfAVanishedClientDoNotWaitForLong) {
  TestServer server("", 1);
  server.Hold("dbsize");
  TestClient client(server.port());
  client.Send(TestClient::Encode("dbsize") + TestClient::Encode("incr n"));
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 1; }));
  client.Reset();
  TestClient other(server.port());
  EXPECT_TRUE(InfoComesToShow(&other, "connected_clients:1"));
  server.Release();
  EXPECT_EQ(other.Ask("get n"), "(nil)");
}

// Regression: the command ran after the pause, also if the client had repeated it by then. And the node did
// not notice the end of a blocked client that had sent much more.
TEST(PipelineTest, PausedCommandEndsWithItsClient) {
  for (const size_t bytes_behind : {1U, 200'000U}) {
    TestServer server("", 1);
    TestClient other(server.port());
    ASSERT_EQ(other.Ask("client pause 600000 write"), "OK");
    TestClient client(server.port());
    client.Send(TestClient::Encode("incr n") +
                TestClient::Encode({"set", "k", std::string(bytes_behind, 'x')}));
    ASSERT_TRUE(InfoComesToShow(&other, "blocked_clients:1"));
    client.Close();
    EXPECT_TRUE(InfoComesToShow(&other, "connected_clients:1"));
    ASSERT_EQ(other.Ask("client unpause"), "OK");
    EXPECT_EQ(other.Ask("dbsize"), "0");
  }
}

TEST(PipelineTest, ServesManyClientsOnAllLoops) {
  TestServer server("", 3);
  std::vector<std::unique_ptr<TestClient>> clients;
  for (int i = 0; i < 30; ++i) clients.push_back(std::make_unique<TestClient>(server.port()));
  for (auto& client : clients) client->Send(TestClient::Encode("incr n"));
  for (auto& client : clients) EXPECT_NE(client->Reply(), "(closed)");
  EXPECT_EQ(clients[0]->Ask("get n"), "30");
  for (const auto& runner : server.runners) EXPECT_GE(runner->started, 10u);
}

TEST(HiredisTest, WorksWithARealClientLibrary) {
  TestServer server;
  redisContext* context = redisConnect("127.0.0.1", server.port());
  ASSERT_NE(context, nullptr);
  ASSERT_EQ(context->err, 0);
  for (int i = 0; i < 1000; ++i) redisAppendCommand(context, "SET key:%d %b", i, "v\r\n\0x", size_t{5});
  for (int i = 0; i < 1000; ++i) redisAppendCommand(context, "GET key:%d", i);
  for (int i = 0; i < 2000; ++i) {
    redisReply* reply = nullptr;
    ASSERT_EQ(redisGetReply(context, reinterpret_cast<void**>(&reply)), REDIS_OK);
    EXPECT_EQ(std::string(reply->str, reply->len), i < 1000 ? "OK" : std::string("v\r\n\0x", 5));
    freeReplyObject(reply);
  }
  redisFree(context);
}

}  // namespace
}  // namespace orrery::server
