#include <gtest/gtest.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include "orrery/runtime/uv/tcp.h"
#include "runtime/greeting.h"
#include "runtime/loop_driver.h"

namespace orrery::runtime {
namespace {

/// One end of a connection. It reads in small steps, so that the session holds more than it has delivered.
struct TlsEnd : StreamHandler {
  std::span<char> PrepareRead(size_t) override { return room; }
  void OnRead(size_t n) override {
    received.append(room.data(), n);
    if (on_read) on_read();
  }
  void OnConnected() override { connected = true; }
  void OnClosed(const Status& reason) override { closed = reason; }

  std::array<char, 1000> room{};
  std::string received;
  std::function<void()> on_read;
  bool connected = false;
  std::optional<Status> closed;
  std::unique_ptr<TcpConnection> tcp;
};

class TlsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
    TlsOptions options;
    options.cert_file = options.ca_file = folder_ + "/cert";
    options.key_file = folder_ + "/key";
    const std::string command = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test 2>/dev/null -out " +
                                options.cert_file + " -keyout " + options.key_file;
    ASSERT_EQ(std::system(command.c_str()), 0);
    accepting_ = *TlsContext::Load(options);
    options.dials = true;
    dialling_ = *TlsContext::Load(options);
    listener_ = std::move(*TcpListener::Listen(loop_, {}, [this](int fd) {
      server_.tcp = TcpConnection::Adopt(loop_, fd, server_);
      if (accepting_ != nullptr)
        server_.tcp->StartTls(std::make_unique<TlsSession>(*accepting_), timeout_ms_);
    }));
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  void DialPlain() { client_.tcp = TcpConnection::Connect(loop_, "127.0.0.1", listener_->port(), client_); }
  void Dial() {
    DialPlain();
    client_.tcp->StartTls(std::make_unique<TlsSession>(*dialling_), timeout_ms_);
  }

  std::string folder_ = testing::TempDir() + "orrery_tls_XXXXXX";
  TlsContextPtr accepting_, dialling_;
  uint32_t timeout_ms_ = 60'000;
  UvLoop loop_;
  TlsEnd client_, server_;
  std::unique_ptr<TcpListener> listener_;
};

TEST_F(TlsTest, DeliversEverythingToAReaderThatKeepsPausing) {
  std::string sent;
  for (int i = 0; sent.size() < 3'000'000; ++i) sent += std::to_string(i);
  server_.on_read = [&] {
    server_.tcp->PauseRead();
    loop_.Post([&] { server_.tcp->ResumeRead(); });
  };
  Dial();
  client_.tcp->Write(sent);
  client_.tcp->CloseWhenFlushed();
  ASSERT_REACHED(loop_, server_.closed.has_value());
  EXPECT_TRUE(server_.closed->ok()) << server_.closed->message();
  EXPECT_TRUE(server_.received == sent);
  EXPECT_EQ(client_.tcp->sent_bytes(), sent.size());
}

TEST_F(TlsTest, ResumingDeliversWhatTheSocketNoLongerHas) {
  server_.on_read = [&] { server_.tcp->PauseRead(); };
  Dial();
  client_.tcp->Write(std::string(1500, 'x'));
  ASSERT_REACHED(loop_, server_.received.size() == 1000);
  server_.tcp->ResumeRead();
  ASSERT_REACHED(loop_, server_.received.size() == 1500);
}

TEST_F(TlsTest, DecryptsWhatCameBeforeABadRecord) {
  TlsSession client(*dialling_), server(*accepting_);
  const auto pass = [](TlsSession* from, TlsSession* to) {
    to->Receive(from->output());
    from->OnSent(from->output().size());
  };
  while (!server.established()) {
    ASSERT_TRUE(client.Shake().ok());
    pass(&client, &server);
    ASSERT_TRUE(server.Shake().ok());
    pass(&server, &client);
  }
  ASSERT_TRUE(client.Encrypt("good").ok());
  pass(&client, &server);
  server.Receive("this is no record");
  std::array<char, 100> room{};
  const Result<size_t> filled = server.Decrypt(room);
  ASSERT_TRUE(filled.ok());
  EXPECT_EQ(std::string_view(room.data(), *filled), "good");
  EXPECT_TRUE(server.has_input());
  EXPECT_FALSE(server.Decrypt(room).ok());
}

// The line "R" makes this client ask for one. It ends when it gets the refusal.
TEST_F(TlsTest, RefusesARenegotiationAtOnce) {
  const std::string command =
      "(echo R; while echo 2>&-; do sleep 0.1; done) | timeout 60 openssl s_client -tls1_2 -cert " + folder_ +
      "/cert -key " + folder_ + "/key -connect 127.0.0.1:" + std::to_string(listener_->port()) +
      " 2>&1 | grep -c 'no renegotiation'";
  const std::unique_ptr<FILE, int (*)(FILE*)> client(popen(command.c_str(), "r"), pclose);
  ASSERT_NE(client, nullptr);
  ASSERT_REACHED(loop_, server_.closed.has_value());
  EXPECT_EQ(std::fgetc(client.get()), '1');
}

TEST_F(TlsTest, DropsASilentConnection) {
  timeout_ms_ = 10;
  DialPlain();
  ASSERT_REACHED(loop_, server_.closed && client_.closed);
  EXPECT_EQ(server_.closed->code(), StatusCode::kTimeout);
}

TEST_F(TlsTest, DoesNotWaitForAHandshakeToCloseWithoutOutput) {
  DialPlain();
  ASSERT_REACHED(loop_, server_.tcp != nullptr);
  server_.tcp->CloseWhenFlushed();
  ASSERT_REACHED(loop_, server_.closed.has_value());
  EXPECT_TRUE(server_.closed->ok());
}

TEST_F(TlsTest, SaysWhenTheOtherSideDoesNotSpeakTls) {
  accepting_ = nullptr;
  server_.on_read = [&] { server_.tcp->Close(); };
  Dial();
  client_.tcp->Write("secret");
  ASSERT_REACHED(loop_, client_.closed.has_value());
  EXPECT_EQ(client_.closed->code(), StatusCode::kRefused);
  EXPECT_EQ(server_.received.find("secret"), std::string::npos);
}

TEST_F(TlsTest, MayBeDestroyedInAnyTurnOfTheHandshake) {
  for (int turns = 0; !client_.connected; ++turns) {
    Dial();
    int turn = 0;
    ASSERT_REACHED(loop_, client_.connected || client_.closed || turn++ == turns);
    client_.closed.reset();
    client_.tcp.reset();
    server_.tcp.reset();
  }
}

bool IsProven(const std::string& dial_binding, const std::string& accept_binding) {
  const std::string nonce(kNonceBytes, 'n');
  DialGreeting dial({"cluster", "secret", NodeId{1}}, nonce);
  AcceptGreeting accept({"cluster", "secret", NodeId{2}}, nonce);
  dial.BindTo(dial_binding);
  accept.BindTo(accept_binding);
  accept.Feed(dial.hello());
  dial.Feed(accept.Challenge());
  return accept.Feed(dial.Proof(0, 0)) == AcceptGreeting::Step::kProven;
}

TEST_F(TlsTest, AProofHoldsOnlyInItsOwnSession) {
  std::vector<std::string> dialled, accepted;
  for (size_t i = 1; i <= 2; ++i) {
    Dial();
    client_.tcp->Write("x");
    ASSERT_REACHED(loop_, server_.received.size() == i);
    dialled.push_back(client_.tcp->tls()->Binding());
    accepted.push_back(server_.tcp->tls()->Binding());
  }
  EXPECT_TRUE(IsProven(dialled[0], accepted[0]));
  EXPECT_FALSE(IsProven(dialled[0], accepted[1]));
  EXPECT_FALSE(IsProven("", accepted[0]));
}

}  // namespace
}  // namespace orrery::runtime
