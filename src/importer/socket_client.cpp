#include "importer/socket_client.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <memory>
#include <utility>

#include "orrery/base/system_error.h"
#include "orrery/resp/reply_writer.h"

namespace orrery::importer {
namespace {

constexpr timeval kNodeSilenceMax = {.tv_sec = 300, .tv_usec = 0};

void AppendRequest(const std::vector<std::string>& words, std::string* bytes) {
  resp::ReplyWriter writer(bytes);
  writer.Array(words.size());
  for (const std::string& word : words) writer.BulkString(word);
}

}  // namespace

SocketClient::~SocketClient() {
  if (fd_ >= 0) close(fd_);
}

Status SocketClient::Connect(const std::string& host, const std::string& port) {
  address_ = host + ":" + port;
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(host.c_str(), port.c_str(), &hints, &found); error != 0)
    return Status::IoError("Cannot find " + host + ": " + gai_strerror(error));
  const std::shared_ptr<addrinfo> addresses(found, freeaddrinfo);
  for (; found != nullptr; found = found->ai_next) {
    if (fd_ >= 0) close(fd_);
    fd_ = socket(found->ai_family, SOCK_STREAM, 0);
    if (fd_ < 0 || connect(fd_, found->ai_addr, found->ai_addrlen) != 0) continue;
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    for (const int timeout : {SO_RCVTIMEO, SO_SNDTIMEO})
      setsockopt(fd_, SOL_SOCKET, timeout, &kNodeSilenceMax, sizeof(kNodeSilenceMax));
    return tls_context_ == nullptr ? Status::Ok() : Shake(host);
  }
  return SystemError("--import needs a running node (--host, --port), but cannot connect to " + address_);
}

Status SocketClient::Shake(const std::string& host) {
  tls_.emplace(*tls_context_, host);
  while (true) {
    const Status step = tls_->Shake();
    Status sent = SendRecords();
    if (!step.ok()) return Status::IoError(address_ + ": " + step.message());
    if (!sent.ok() || tls_->established()) return sent;
    if (Status received = ReceiveRecords(); !received.ok()) return received;
  }
}

// A node buffers the replies of a client that is still writing, so sending everything first cannot deadlock.
Result<std::vector<std::string>> SocketClient::Run(const std::vector<rdb::Item>& commands) {
  std::string bytes;
  std::vector<bool> is_select;
  for (const rdb::Item& command : commands) {
    if (std::exchange(database_, command.database) != command.database) {
      AppendRequest({"SELECT", std::to_string(database_)}, &bytes);
      is_select.push_back(true);
    }
    AppendRequest(command.words, &bytes);
    is_select.push_back(false);
  }
  if (Status status = Send(bytes); !status.ok()) return status;
  std::vector<std::string> replies;
  for (const bool selects : is_select) {
    Result<std::string> reply = Receive();
    if (!reply.ok()) return reply.status();
    if (selects && reply->starts_with('-')) return Status::Refused("SELECT failed: " + *reply);
    if (!selects) replies.push_back(std::move(*reply));
  }
  return replies;
}

void SocketClient::Pause(const std::string& error) {
  std::fprintf(stderr, "Waiting for the cluster: %s\n", error.c_str());
  sleep(1);
}

Status SocketClient::Send(std::string_view bytes) {
  if (!tls_) return WriteSocket(bytes);
  while (!bytes.empty()) {
    const std::string_view batch = bytes.substr(0, runtime::TlsSession::kBatchBytes);
    if (Status status = tls_->Encrypt(batch); !status.ok()) return status;
    if (Status status = SendRecords(); !status.ok()) return status;
    bytes.remove_prefix(batch.size());
  }
  return Status::Ok();
}

Status SocketClient::SendRecords() {
  Status status = WriteSocket(tls_->output());
  tls_->OnSent(tls_->output().size());
  return status;
}

Status SocketClient::WriteSocket(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return ConnectionError();
    if (sent > 0) bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return Status::Ok();
}

Result<std::string> SocketClient::Receive() {
  using Outcome = resp::ReplyScanner::Outcome;
  for (Outcome outcome; (outcome = scanner_.Scan(input_.view())) != Outcome::kComplete;) {
    if (outcome == Outcome::kError) return Status::Invalid(address_ + " does not speak the Redis protocol");
    const Result<size_t> got = ReceiveSome(input_.Prepare(scanner_.bytes_wanted()));
    if (!got.ok()) return got.status();
    input_.Commit(*got);
  }
  std::string reply(input_.view().substr(0, scanner_.reply_bytes()));
  input_.Consume(reply.size());
  return reply;
}

Result<size_t> SocketClient::ReceiveSome(std::span<char> room) {
  if (!tls_) return ReadSocket(room);
  if (tls_->ended()) return Status::IoError(address_ + " closed the connection");
  if (Status status = tls_->has_input() ? Status::Ok() : ReceiveRecords(); !status.ok()) return status;
  Result<size_t> got = tls_->Decrypt(room);
  if (!got.ok()) return Status::IoError(address_ + ": " + got.status().message());
  return got;
}

Status SocketClient::ReceiveRecords() {
  char room[runtime::TlsSession::kBatchBytes];
  const Result<size_t> got = ReadSocket(room);
  if (got.ok()) tls_->Receive({room, *got});
  return got.status();
}

Result<size_t> SocketClient::ReadSocket(std::span<char> room) {
  while (true) {
    const ssize_t got = recv(fd_, room.data(), room.size(), 0);
    if (got > 0) return static_cast<size_t>(got);
    if (got == 0) return Status::IoError(address_ + " closed the connection");
    if (errno != EINTR) return ConnectionError();
  }
}

Status SocketClient::ConnectionError() const {
  if (errno == EAGAIN) return Status::Timeout(address_ + " does not answer");
  return SystemError("Lost the connection to " + address_);
}

}  // namespace orrery::importer
