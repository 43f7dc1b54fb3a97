#include "simulation/sim_client.h"

#include <format>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/resp/reply_scanner.h"
#include "orrery/resp/reply_writer.h"
#include "simulation/sim_node.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

std::vector<Command> InMulti(std::vector<Command> statements) {
  statements.insert(statements.begin(), Command{"MULTI"});
  statements.push_back({"EXEC"});
  return statements;
}

}  // namespace

/// The server's end of the connection. The client reads everything, at the end of each turn.
class SimClient::Socket final : public runtime::Stream {
 public:
  explicit Socket(std::shared_ptr<SimClient> client)
      : client_(std::move(client)),
        loop_(client_->node_.machine().loop(client_->loop_)),
        turn_end_(loop_.OnTurnEnd([this] { Flush(); })) {}
  ~Socket() override {
    loop_.RemoveTurnEnd(turn_end_);
    client_->server_ = nullptr;
  }

  void PauseRead() override {}
  void ResumeRead() override {}
  void Write(std::string bytes) override { output_ += bytes; }
  void WriteCopy(std::string_view bytes) override { output_ += bytes; }
  size_t queued_bytes() const override { return output_.size(); }
  uint64_t sent_bytes() const override { return sent_bytes_; }
  bool HasUnreadInput() const override { return false; }
  size_t queued_pieces() const override { return 1; }
  // The checkers must have seen the turn before they see its replies.
  void Flush() override {
    if (output_.empty() || client_->server_ == nullptr) return;
    sent_bytes_ += output_.size();
    client_->node_.AfterTurn(
        [client = client_, bytes = std::exchange(output_, {})] { client->OnBytes(bytes); });
  }
  void AwaitNextWrite() override {}
  void Close() override { client_->server_ = nullptr; }
  void CloseWhenFlushed() override {
    client_->Later([&client = *client_] { client.server_->OnClosed(Status::Ok()); });
  }
  void SetKeepAlive(uint32_t /*seconds*/) override {}
  std::string PeerAddress() const override { return "127.0.0.1:1"; }
  std::string LocalAddress() const override { return "127.0.0.1:6379"; }

 private:
  const std::shared_ptr<SimClient> client_;
  SimLoop& loop_;
  const runtime::TurnEndId turn_end_;
  std::string output_;
  uint64_t sent_bytes_ = 0;
};

void SimClient::Call(SimNode* node, uint64_t call, const Command& command, Done done) {
  if (!node->machine().accepts_clients()) return;
  const auto client = std::make_shared<SimClient>(node, command, std::move(done));
  const auto open = [client](size_t loop, runtime::StreamHandler& handler) {
    client->loop_ = loop;
    client->server_ = &handler;
    if (loop != 0) client->Later([&started = *client] { started.Begin(); });
    return std::make_unique<Socket>(client);
  };
  const std::optional<uint64_t> id = node->server().Accept({open, -1, server::Face::kSingle});
  node->probes().SetCallOf(id.value(), call);
  if (client->server_ != nullptr) client->Begin();
}

void SimClient::Begin() {
  const Done finish = std::bind_front(&SimClient::Finish, this);
  if (command_[0] == "MULTI") return Ask(InMulti(StatementsOf(command_)), finish);
  if (command_[0] == "PIPELINE") {
    const std::vector<Command> commands = StatementsOf(command_);
    return Ask(commands, [this, head = std::format("*{}\r\n", commands.size())](const std::string& last) {
      Finish(head + earlier_replies_ + last);
    });
  }
  if (command_[0] != "CAS") return Ask({command_}, finish);
  Ask({{"WATCH", command_[1]}}, [this](const std::string& reply) {
    if (reply.starts_with('-')) return Finish(reply);
    Later([this] { Ask({{"GET", command_[1]}}, std::bind_front(&SimClient::IncrementBoth, this)); });
  });
}

void SimClient::IncrementBoth(const std::string& value) {
  if (value.starts_with('-')) return Finish(value);
  Later([this, next = std::to_string(NumberInReply(value) + 1)] {
    Ask(InMulti({{"SET", command_[1], next}, {"SET", command_[2], next}}),
        [this, next](const std::string& reply) {
          Finish(reply.starts_with("*2") ? ":" + next + "\r\n" : reply);
        });
  });
}

void SimClient::Ask(const std::vector<Command>& commands, Done on_reply) {
  replies_missing_ = commands.size();
  on_reply_ = std::move(on_reply);
  std::string bytes;
  resp::ReplyWriter writer(&bytes);
  for (const Command& command : commands) {
    writer.Array(command.size());
    for (const std::string& word : command) writer.BulkString(word);
  }
  for (size_t at = 0; at < bytes.size() && server_ != nullptr;) {
    const std::span<char> room = server_->PrepareRead(bytes.size());
    const size_t copied = bytes.copy(room.data(), room.size(), at);
    at += copied;
    server_->OnRead(copied);
  }
}

void SimClient::OnBytes(const std::string& bytes) {
  received_ += bytes;
  for (resp::ReplyScanner scanner; scanner.Scan(received_) == resp::ReplyScanner::Outcome::kComplete;) {
    std::string reply = received_.substr(0, scanner.reply_bytes());
    received_.erase(0, reply.size());
    ORRERY_CHECK(replies_missing_ > 0);  // or the node has answered twice
    if (--replies_missing_ > 0) {
      earlier_replies_ += reply;
    } else {
      std::exchange(on_reply_, nullptr)(std::move(reply));
    }
  }
}

void SimClient::Finish(std::string reply) {
  done_(std::move(reply));
  Later([this] { server_->OnClosed(Status::Ok()); });
}

// Runs the task on the connection's loop, if the connection still exists then.
void SimClient::Later(std::function<void()> task) {
  node_.machine().loop(loop_).counted_timers().After(1, [self = shared_from_this(), task = std::move(task)] {
    if (self->server_ != nullptr) task();
  });
}

}  // namespace orrery::simulation
