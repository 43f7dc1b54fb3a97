#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <thread>

#include "server/process/file_limit.h"
#include "server/test_server.h"

namespace orrery::server {
namespace {

/// The value of one field of CLIENT LIST for the client with this id.
std::string FieldOf(TestClient& asking, const std::string& id, const std::string& field) {
  const std::string list = asking.Ask("client list id " + id);
  const size_t at = list.find(" " + field + "=");
  if (at == std::string::npos) return {};
  const size_t begin = at + field.size() + 2;
  return list.substr(begin, list.find(' ', begin) - begin);
}

/// A node whose clients are already at the memory limit.
class FullServer : public TestServer {
 public:
  FullServer() : TestServer("", 1, {NodeId{1}, NodeId{2}, NodeId{3}}, 1) {}
};

bool WasClosedForItsOutput(TestClient& asking) {
  return TestServer::Until([&] {
    return asking.Ask("info stats").find("client_output_buffer_limit_disconnections:1\r\n") !=
           std::string::npos;
  });
}

/// Asks for replies of 100 KB each and reads none.
void LeaveUnread(TestClient& client, int replies) {
  std::string batch;
  for (int i = 0; i < replies; ++i) batch += TestClient::Encode("get big");
  ASSERT_TRUE(client.Send(batch));
}

TEST(LimitsTest, RepliesPileUpForWhoDoesNotRead) {
  TestServer server("", 1);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(100'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  const std::string id = slow.Ask("client id");
  LeaveUnread(slow, 500);
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 501 && server.runners[0]->waiting == 0; }));
  // Allow for the bytes in the kernel's buffers.
  EXPECT_GE(std::stoull(FieldOf(writer, id, "omem")), 35'000'000u);
  EXPECT_GE(std::stoull(FieldOf(writer, id, "tot-mem")), 35'000'000u);
  EXPECT_GE(std::stoull(FieldOf(writer, id, "oll")), 350u);
  for (int i = 0; i < 500; ++i) ASSERT_EQ(slow.ReadReply()->text().size(), 100'000u);
  EXPECT_TRUE(TestServer::Until([&] { return FieldOf(writer, id, "omem") == "0"; }));
  EXPECT_EQ(FieldOf(writer, id, "oll"), "0");
}

TEST(LimitsTest, TheHardLimitChangesLive) {
  TestServer server("", 1);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(100'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  LeaveUnread(slow, 300);
  ASSERT_TRUE(TestServer::Until([&] { return server.Started() == 301 && server.runners[0]->waiting == 0; }));
  EXPECT_EQ(writer.Ask({"config", "set", "client-output-buffer-limit", "normal 10mb 0 0"}), "OK");
  EXPECT_TRUE(WasClosedForItsOutput(writer));
}

TEST(LimitsTest, ClientsBeyondMaxmemoryClientsGoLargestFirst) {
  TestServer server("maxmemory-clients 20mb\n", 2);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(100'000, 'x')}), "OK");
  TestClient small(server.port(), 4096);
  LeaveUnread(small, 100);
  TestClient large(server.port(), 4096);
  LeaveUnread(large, 1000);
  EXPECT_TRUE(TestServer::Until(
      [&] { return writer.Ask("info stats").find("evicted_clients:1\r\n") != std::string::npos; }));
  for (int i = 0; i < 100; ++i) ASSERT_EQ(small.ReadReply()->text().size(), 100'000u);
  EXPECT_LT(large.ReadToEnd().size(), 50'000'000u);
}

TEST(LimitsTest, SpareBuffersOfAPoolGoBeforeAnyClient) {
  TestServer server("maxmemory-clients 4mb\n", 2);
  std::deque<TestClient> pool;
  for (int i = 0; i < 100; ++i) {
    TestClient& client = pool.emplace_back(server.port());
    ASSERT_EQ(client.Ask({"set", "k", std::string(200'000, 'x')}), "OK") << i;
  }
  for (TestClient& client : pool) ASSERT_EQ(client.Ask("ping"), "PONG");
}

TEST(LimitsTest, MaxmemoryClientsSparesWhoAskedForIt) {
  TestServer server("maxmemory-clients 10mb\n", 1);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(100'000, 'x')}), "OK");
  TestClient spared(server.port(), 4096);
  ASSERT_EQ(spared.Ask("client no-evict on"), "OK");
  LeaveUnread(spared, 300);
  TestClient other(server.port(), 4096);
  LeaveUnread(other, 300);
  EXPECT_TRUE(TestServer::Until(
      [&] { return writer.Ask("info stats").find("evicted_clients:0\r\n") == std::string::npos; }));
  for (int i = 0; i < 300; ++i) ASSERT_EQ(spared.ReadReply()->text().size(), 100'000u);
}

TEST(LimitsTest, SlowReaderIsBoundedWhereMemoryIsShort) {
  FullServer server;
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(100'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  const std::string id = slow.Ask("client id");
  const std::string request = TestClient::Encode("get big");
  // Request a gigabyte, or as much as the server accepts.
  size_t sent = 0;
  for (int round = 0; round < 200 && sent < 10'000; ++round) {
    std::string batch;
    for (int i = 0; i < 50; ++i) batch += request;
    if (slow.SendSome(batch) == batch.size()) sent += 50;
    const uint64_t output = std::stoull(FieldOf(writer, id, "omem"));
    ASSERT_LE(output, 40u << 20);
  }
  EXPECT_EQ(writer.Ask("ping"), "PONG");
  // The client is only throttled. Once it reads, it gets everything.
  for (size_t i = 0; i < 500; ++i) {
    const auto reply = slow.ReadReply();
    ASSERT_TRUE(reply.has_value());
    ASSERT_EQ(reply->text().size(), 100'000u);
  }
}

TEST(LimitsTest, LargeRepliesUnreadAreBoundedFromTheFirstOnWhereMemoryIsShort) {
  FullServer server;
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(500'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  const std::string id = slow.Ask("client id");
  const auto ask_for_50_megabytes = [&](size_t started) {
    std::string batch;
    for (int i = 0; i < 100; ++i) batch += TestClient::Encode("get big");
    ASSERT_TRUE(slow.Send(batch));
    // The server has started on the requests and accepts no more.
    ASSERT_TRUE(TestServer::Until([&] {
      return server.Started() > started && server.runners[0]->waiting == 0 &&
             FieldOf(writer, id, "events").find('r') == std::string::npos;
    }));
    EXPECT_LE(std::stoull(FieldOf(writer, id, "omem")), 16u << 20);
    EXPECT_LE(server.Started() - started, 16u);
  };
  ask_for_50_megabytes(server.Started());
  for (int i = 0; i < 100; ++i) ASSERT_EQ(slow.ReadReply()->text().size(), 500'000u);
  // After an idle period, earlier small replies no longer count.
  std::string small;
  for (int i = 0; i < 3000; ++i) small += TestClient::Encode("get k");
  ASSERT_TRUE(slow.Send(small));
  for (int i = 0; i < 3000; ++i) ASSERT_EQ(slow.Reply(), "(nil)");
  ASSERT_TRUE(TestServer::Until([&] { return FieldOf(writer, id, "rbs") == "0"; }));
  ask_for_50_megabytes(server.Started());
}

TEST(LimitsTest, TheFirst16KilobytesOfOutputAreNotCounted) {
  TestServer server("client-output-buffer-limit normal 1 2 3\n", 1);
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("ping"), "PONG");
  ASSERT_EQ(client.Ask({"set", "k", std::string(16'000, 'x')}), "OK");
  EXPECT_EQ(client.Ask("get k").size(), 16'000u);
  ASSERT_EQ(client.Ask({"set", "k", std::string(20'000, 'x')}), "OK");
  client.Send(TestClient::Encode("get k"));
  EXPECT_EQ(client.ReadToEnd(), "");
}

TEST(LimitsTest, OutputBeyondTheHardLimitClosesTheClient) {
  TestServer server("client-output-buffer-limit normal 200kb 0 0\n", 1);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(150'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  std::string batch;
  for (int i = 0; i < 200; ++i) batch += TestClient::Encode("get big");
  slow.SendSome(batch);
  EXPECT_TRUE(WasClosedForItsOutput(writer));
  EXPECT_EQ(writer.Ask("ping"), "PONG");
}

TEST(LimitsTest, OutputBeyondTheSoftLimitClosesTheClientAfterItsTime) {
  TestServer server("client-output-buffer-limit normal 0 200kb 1\n", 1);
  TestClient writer(server.port());
  ASSERT_EQ(writer.Ask({"set", "big", std::string(150'000, 'x')}), "OK");
  TestClient slow(server.port(), 4096);
  std::string batch;
  for (int i = 0; i < 200; ++i) batch += TestClient::Encode("get big");
  slow.SendSome(batch);
  EXPECT_TRUE(WasClosedForItsOutput(writer));
}

TEST(LimitsTest, AClientWithoutThePasswordMayLeaveLittleUnread) {
  TestServer server("requirepass secret\n", 1);
  TestClient stranger(server.port(), 4096);
  std::string batch;
  for (int i = 0; i < 50'000; ++i) batch += TestClient::Encode("get k");
  stranger.SendSome(batch);
  TestClient other(server.port());
  EXPECT_EQ(other.Ask("auth secret"), "OK");
  EXPECT_TRUE(WasClosedForItsOutput(other));
}

TEST(LimitsTest, ManySmallRepliesUnreadAreBoundedWhereMemoryIsShort) {
  FullServer server;
  TestClient slow(server.port(), 4096);
  TestClient other(server.port());
  const std::string id = slow.Ask("client id");
  std::string batch;
  for (int i = 0; i < 10'000; ++i) batch += "PING\r\n";
  for (int i = 0; i < 300; ++i) slow.SendSome(batch);
  ASSERT_TRUE(TestServer::Until([&] { return FieldOf(other, id, "events").find('r') == std::string::npos; }));
  EXPECT_LE(std::stoull(FieldOf(other, id, "omem")), 2u << 20);
  EXPECT_LE(std::stoull(FieldOf(other, id, "tot-mem")), 3u << 20);
}

TEST(LimitsTest, RequestBeyondTheQueryBufferLimitClosesTheClient) {
  TestServer server("client-query-buffer-limit 1mb\n", 1);
  TestClient client(server.port());
  client.Send("*2\r\n$3\r\nget\r\n$5000000\r\n");
  client.Send(std::string(2'000'000, 'x'));
  EXPECT_EQ(client.ReadToEnd(), "");
  TestClient other(server.port());
  EXPECT_NE(other.Ask("info stats").find("client_query_buffer_limit_disconnections:1\r\n"),
            std::string::npos);
}

TEST(LimitsTest, ArgumentBeyondProtoMaxBulkLenIsAProtocolError) {
  TestServer server("proto-max-bulk-len 1mb\n");
  TestClient client(server.port());
  client.Send("*2\r\n$3\r\nget\r\n$1048577\r\n");
  EXPECT_EQ(client.ReadToEnd(), "-ERR Protocol error: invalid bulk length\r\n");
}

TEST(LimitsTest, ProtoMaxBulkLenChangesLive) {
  TestServer server;
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("config set proto-max-bulk-len 1mb"), "OK");
  client.Send("*2\r\n$3\r\nget\r\n$1048577\r\n");
  EXPECT_EQ(client.Reply(), "ERR Protocol error: invalid bulk length");
}

class FileLimit {
 public:
  explicit FileLimit(rlim_t soft) {
    getrlimit(RLIMIT_NOFILE, &before_);
    const rlimit low{std::min(soft, before_.rlim_max), before_.rlim_max};
    setrlimit(RLIMIT_NOFILE, &low);
  }
  ~FileLimit() { setrlimit(RLIMIT_NOFILE, &before_); }
  rlim_t hard() const { return before_.rlim_max; }
  static rlim_t Now() {
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    return limit.rlim_cur;
  }

 private:
  rlimit before_{};
};

TEST(LimitsTest, MaxclientsRaisesTheLimitOfOpenFilesOrIsRefused) {
  constexpr uint64_t kOwnFiles = 2048;
  TestServer server("maxclients 100\n");
  const FileLimit limit(1024);
  ASSERT_GT(limit.hard(), kOwnFiles + 200) << "the system allows too few open files for this test";
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("config set maxclients 200"), "OK");
  EXPECT_EQ(FileLimit::Now(), 200 + kOwnFiles);
  EXPECT_EQ(client.Ask("config set timeout 7 maxclients 4294967295"),
            "ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is not "
            "able to handle the specified number of clients, try with " +
                std::to_string(limit.hard() - kOwnFiles));
  EXPECT_EQ(client.Ask("config get maxclients"), "[maxclients 200]");
  EXPECT_EQ(client.Ask("config get timeout"), "[timeout 0]");
  EXPECT_EQ(client.Ask("config set maxclients 50"), "OK");
  EXPECT_EQ(FileLimit::Now(), 200 + kOwnFiles);
}

TEST(LimitsTest, MoreThanMaxclientsAreTurnedAway) {
  TestServer server("maxclients 2\n");
  auto first = std::make_unique<TestClient>(server.port());
  TestClient second(server.port());
  EXPECT_EQ(first->Ask("ping"), "PONG");
  EXPECT_EQ(second.Ask("ping"), "PONG");
  TestClient third(server.port());
  EXPECT_EQ(third.ReadToEnd(), "-ERR max number of clients reached\r\n");
  EXPECT_NE(second.Ask("info stats").find("rejected_connections:1\r\n"), std::string::npos);
  first.reset();
  EXPECT_TRUE(TestServer::Until([&] {
    TestClient next(server.port());
    next.Send(TestClient::Encode("ping"));
    return next.Reply() == "PONG";
  }));
}

TEST(LimitsTest, IdleClientIsClosedAfterTimeout) {
  TestServer server("timeout 1\n", 1);
  TestClient idle(server.port());
  EXPECT_EQ(idle.Ask("ping"), "PONG");
  EXPECT_TRUE(idle.IsClosedByServer());
}

TEST(LimitsTest, MoreIdleClientsThanOneTurnChecksAreAllClosed) {
  constexpr size_t kClients = 1100;
  ASSERT_TRUE(RaiseFileLimit(2 * kClients, 1).ok());  // we have both ends
  TestServer server("timeout 1\n", 1);
  std::deque<TestClient> idle;
  while (idle.size() < kClients) idle.emplace_back(server.port());
  for (TestClient& client : idle) ASSERT_TRUE(client.IsClosedByServer());
}

TEST(LimitsTest, ClientThatWaitsForItsReplyIsNotIdle) {
  TestServer server("timeout 1\n", 1);
  server.Hold("get");
  TestClient waiting(server.port());
  waiting.Send(TestClient::Encode("get k"));
  TestClient idle(server.port());
  EXPECT_TRUE(idle.IsClosedByServer());
  server.Release();
  EXPECT_EQ(waiting.Reply(), "(nil)");
}

TEST(LimitsTest, ClientWhoseCommandArrivesDuringAStallIsNotIdle) {
  TestServer server("timeout 1\n", 1);
  TestClient client(server.port());
  ASSERT_EQ(client.Ask("ping"), "PONG");
  server.OnEveryLoop([&](size_t /*loop*/) {
    client.Send(TestClient::Encode("ping"));
    std::this_thread::sleep_for(std::chrono::milliseconds(1200));  // the stall
  });
  EXPECT_EQ(client.Reply(), "PONG");
}

TEST(LimitsTest, ClientThatReadsALongReplyIsNotIdle) {
  TestServer server("timeout 2\n", 1);
  const size_t size = size_t{64} << 20;
  // On a busy machine, this may take longer than the timeout.
  const std::string request = TestClient::Encode({"echo", std::string(size, 'x')});
  TestClient reader(server.port(), /*receive_buffer=*/64 << 10);
  reader.Send(request);
  size_t received = reader.ReadSome().size();
  // The reader is slow until two timeouts have passed.
  for (int timeouts = 0; timeouts < 2; ++timeouts) {
    const TestClient idle(server.port());
    for (pollfd closed{idle.fd(), POLLIN, 0}; received < size && poll(&closed, 1, 10) == 0;)
      received += reader.ReadSome().size();
  }
  for (size_t more = 1; received < size && more > 0; received += more) more = reader.ReadSome().size();
  EXPECT_GE(received, size);
}

TEST(LimitsTest, ProtectedModeLetsLoopbackIn) {
  TestServer server("protected-mode yes\n");
  TestClient client(server.port());
  EXPECT_EQ(client.Ask("ping"), "PONG");
}

}  // namespace
}  // namespace orrery::server
