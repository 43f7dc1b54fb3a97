#include "runtime/uv/tcp_connection.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/system_error.h"

namespace orrery::runtime {
namespace {

constexpr size_t kPushedMax = size_t{8} << 20;
constexpr size_t kReadMax = size_t{1} << 20;
/// After this many bytes, other connections get their turn, even if the socket accepts more.
constexpr size_t kSentPerTurnMax = size_t{1} << 20;

size_t UnsentBytesOf(int fd) {
  int bytes = 0;
  return ioctl(fd, SIOCOUTQNSD, &bytes) == 0 ? static_cast<size_t>(bytes) : 0;
}

}  // namespace

void TcpConnection::Impl::Resolve(const std::string& host, uint16_t port) {
  target = host + ":" + std::to_string(port);
  if (const auto address = ParseAddress(host, port)) {
    candidates = {*address};
    state = State::kConnecting;
    return ConnectNext();
  }
  state = State::kResolving;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  lookup.data = this;
  const auto done = [](uv_getaddrinfo_t* request, int status, addrinfo* found) {
    auto* impl = static_cast<Impl*>(request->data);
    const std::shared_ptr<Impl> keep = std::exchange(impl->held_by_lookup, nullptr);
    impl->OnResolved(status, found);
    uv_freeaddrinfo(found);
  };
  const int error =
      uv_getaddrinfo(&loop.uv, &lookup, done, host.c_str(), std::to_string(port).c_str(), &hints);
  if (error != 0) return FailLater(Status::IoError("cannot resolve " + host + ": " + uv_strerror(error)));
  held_by_lookup = shared_from_this();
}

void TcpConnection::Impl::OnResolved(int status, const addrinfo* found) {
  if (state == State::kClosed) return;
  loop.NoteActivity();
  if (status != 0) return Fail(Status::IoError("cannot resolve " + target + ": " + uv_strerror(status)));
  for (; found != nullptr; found = found->ai_next) {
    candidates.insert(candidates.begin(), FromSockaddr(found->ai_addr, found->ai_addrlen));
  }
  state = State::kConnecting;
  ConnectNext();
}

void TcpConnection::Impl::ConnectNext() {
  Status reason = Status::IoError("cannot connect to " + target + ": no address");
  while (!candidates.empty()) {
    const SocketAddress address = candidates.back();
    candidates.pop_back();
    Result<int> socket = OpenSocket(address.storage.ss_family);
    if (!socket.ok()) {
      reason = socket.status();
      continue;
    }
    if (connect(*socket, address.get(), address.length) == 0 || errno == EINPROGRESS) {
      fd = *socket;
      SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
      WatchSocket();
      return;
    }
    reason = SystemError("cannot connect to " + address.Text(), errno);
    close(*socket);
  }
  FailLater(reason);
}

void TcpConnection::Impl::OnConnectable() {
  int error = 0;
  socklen_t length = sizeof(error);
  getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length);
  if (error != 0) {
    UnwatchSocket();
    if (!candidates.empty()) return ConnectNext();
    return Fail(SystemError("cannot connect to " + target, error));
  }
  tls == nullptr ? BecomeOpen() : BeginHandshake();
}

void TcpConnection::Impl::BecomeOpen() {
  state = State::kOpen;
  UpdateInterest();
  if (!out.empty() || close_when_flushed) loop.FlushLater(*this);
  if (tls != nullptr) DeliverDecryptedLater();
  if (is_outgoing()) handler->OnConnected();
}

void TcpConnection::Impl::Open(int socket) {
  fd = socket;
  SetOption(fd, IPPROTO_TCP, TCP_NODELAY, 1);
  WatchSocket();
}

void TcpConnection::Impl::WatchSocket() {
  // If an earlier address has failed, its poll handle is still closing. Release() calls this function again
  // once the handle is closed.
  if (held_by_poll != nullptr) return;
  const int error = uv_poll_init(&loop.uv, &poll, fd);
  if (error != 0)
    return FailLater(Status::IoError(std::string("cannot watch a socket: ") + uv_strerror(error)));
  poll.data = this;
  held_by_poll = shared_from_this();
  interest = 0;
  UpdateInterest();
}

void TcpConnection::Impl::UnwatchSocket() {
  if (held_by_poll != nullptr && uv_is_closing(reinterpret_cast<uv_handle_t*>(&poll)) == 0) {
    uv_close(reinterpret_cast<uv_handle_t*>(&poll),
             [](uv_handle_t* handle) { static_cast<Impl*>(handle->data)->Release(); });
  }
  CloseSocket(std::exchange(fd, -1));
}

void TcpConnection::Impl::Release() {
  const std::shared_ptr<Impl> keep = std::exchange(held_by_poll, nullptr);
  if (state == State::kConnecting && fd >= 0) WatchSocket();
}

void TcpConnection::Impl::UpdateInterest() {
  if (held_by_poll == nullptr || fd < 0 || uv_is_closing(reinterpret_cast<uv_handle_t*>(&poll)) != 0) return;
  int wanted = 0;
  if (state == State::kConnecting || blocked) wanted |= UV_WRITABLE;
  if (state == State::kOpen && reading) wanted |= UV_READABLE;
  if (state == State::kShaking && !blocked && tls->held_by_step == nullptr) wanted |= UV_READABLE;
  if (wanted == interest) return;
  interest = wanted;
  if (wanted == 0) {
    uv_poll_stop(&poll);
    return;
  }
  const auto ready = [](uv_poll_t* handle, int status, int events) {
    static_cast<Impl*>(handle->data)->OnReady(status, events);
  };
  ORRERY_CHECK(uv_poll_start(&poll, wanted, ready) == 0);
}

void TcpConnection::Impl::OnReady(int status, int events) {
  const std::shared_ptr<Impl> keep = shared_from_this();
  loop.NoteActivity();
  if (status < 0) interest = 0;  // libuv has stopped watching; the socket has the exact error
  if (state == State::kConnecting) return OnConnectable();
  if (state == State::kShaking) return ContinueHandshake();
  if (status < 0 || (events & UV_READABLE) != 0) tls == nullptr ? Read() : ReadTls();
  if (state == State::kOpen && (events & UV_WRITABLE) != 0) {
    blocked = false;
    Flush();
    UpdateInterest();
  }
  if (state == State::kOpen && status < 0) Fail(SystemError("connection lost", ECONNRESET));
  loop.EndLongTurn();
}

void TcpConnection::Impl::Read() {
  for (ReadBurst burst; state == State::kOpen && reading;) {
    std::span<char> region = handler->PrepareRead(kReadHintBytes);
    if (state != State::kOpen) return;
    ORRERY_CHECK(!region.empty());
    // recv continues as long as the other side sends, so a larger region could take too long to fill.
    region = region.first(std::min(region.size(), kReadMax));
    const ssize_t n = recv(fd, region.data(), region.size(), 0);
    if (n == 0) return End();
    if (n < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN) Fail(SystemError("connection lost", errno));
      return;
    }
    loop.read_bytes += static_cast<size_t>(n);
    handler->OnRead(static_cast<size_t>(n));
    if (static_cast<size_t>(n) < region.size() || !MayReadOn(&burst)) return;
  }
}

// Bytes say little about the work: one read may bring a large value, or a thousand members of a sorted set.
// Much of that work comes at the end of the turn, so a turn that has read enough ends first.
bool TcpConnection::Impl::MayReadOn(ReadBurst* burst) {
  constexpr int kBurstReadsMax = 8;
  constexpr uint64_t kBurstUsMax = 3000;
  if (burst->reads == 0) burst->begun_us = loop.owner.MonotonicUs();
  if (++burst->reads == kBurstReadsMax) return false;
  loop.EndLongTurn();
  loop.NoteActivity();
  return state == State::kOpen && reading && loop.owner.MonotonicUs() - burst->begun_us < kBurstUsMax;
}

void TcpConnection::Impl::End() {
  ended = true;
  reading = false;
  const bool keep_open = handler->OnEnd();
  if (state != State::kOpen) return;
  if (!keep_open) return Fail(Status::Ok());
  UpdateInterest();
}

void TcpConnection::Impl::Flush() {
  if (state == State::kShaking && close_when_flushed && out.empty()) return Fail(Status::Ok());
  if (state != State::kOpen || blocked) return;
  const std::shared_ptr<Impl> keep = shared_from_this();
  const bool waited = (interest & UV_WRITABLE) != 0;
  const size_t before = out.bytes();
  while (has_output()) {
    if (before - out.bytes() >= kSentPerTurnMax) return WaitForSocket();
    if (!SendSome()) return;
  }
  if (close_when_flushed && UnsentBytesOf(fd) > 0) {
    // Closing resets a connection with unread input, and the system then drops what it has not sent.
    SetOption(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 1);
    return WaitForSocket();
  }
  if (close_when_flushed) return Fail(Status::Ok());
  if (waited) {
    loop.NoteActivity();
    handler->OnDrained();
  }
}

bool TcpConnection::Impl::SendSome() {
  const Sent sent = SendOnce();
  if (sent.error != 0) Fail(SystemError("connection lost", sent.error));
  return sent.all;
}

TcpConnection::Impl::Sent TcpConnection::Impl::SendOnce() {
  if (tls != nullptr) return SendEncrypted();
  iovec pieces[kPiecesMax];
  msghdr message{};
  message.msg_iov = pieces;
  message.msg_iovlen = out.Peek(pieces, kPiecesMax);
  size_t offered = 0;
  for (size_t i = 0; i < message.msg_iovlen; ++i) {
    // sendmsg continues as long as the other side reads, so the amount must be limited.
    pieces[i].iov_len = std::min(pieces[i].iov_len, kSentPerTurnMax - offered);
    offered += pieces[i].iov_len;
    if (offered == kSentPerTurnMax) message.msg_iovlen = i + 1;
  }
  // With send, the kernel need not copy a list of pieces.
  const ssize_t sent = message.msg_iovlen == 1 ? send(fd, pieces[0].iov_base, offered, MSG_NOSIGNAL)
                                               : sendmsg(fd, &message, MSG_NOSIGNAL);
  if (sent < 0 && errno == EINTR) return {.all = true};
  if (sent < 0 && errno != EAGAIN) return {.error = errno};
  if (sent > 0) {
    out.Consume(static_cast<size_t>(sent));
    sent_bytes += static_cast<size_t>(sent);
  }
  if (sent == static_cast<ssize_t>(offered)) return {.all = true};
  WaitForSocket();
  return {};
}

void TcpConnection::Impl::WaitForSocket() {
  blocked = true;
  UpdateInterest();
}

void TcpConnection::Impl::Close() {
  if (state == State::kClosed) return;
  state = State::kClosed;
  loop.ForgetFlush(*this);
  if (tls != nullptr) CloseTls();
  out.Clear();
  candidates.clear();
  if (held_by_lookup != nullptr) uv_cancel(reinterpret_cast<uv_req_t*>(&lookup));
  UnwatchSocket();
}

void TcpConnection::Impl::Fail(const Status& reason) {
  if (state == State::kClosed) return;
  const std::shared_ptr<Impl> keep = shared_from_this();
  Close();
  loop.NoteActivity();
  handler->OnClosed(reason);
}

void TcpConnection::Impl::FailLater(const Status& reason) {
  loop.owner.Post([weak = weak_from_this(), reason] {
    if (const std::shared_ptr<Impl> impl = weak.lock()) impl->Fail(reason);
  });
}

TcpConnection::TcpConnection(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
TcpConnection::~TcpConnection() {
  Close();
}

std::unique_ptr<TcpConnection> TcpConnection::Adopt(UvLoop& loop, int fd, StreamHandler& handler) {
  auto impl = std::make_shared<Impl>(loop, handler);
  impl->Open(fd);
  return std::unique_ptr<TcpConnection>(new TcpConnection(std::move(impl)));
}

std::unique_ptr<TcpConnection> TcpConnection::Connect(UvLoop& loop, const std::string& host, uint16_t port,
                                                      StreamHandler& handler) {
  auto impl = std::make_shared<Impl>(loop, handler);
  impl->Resolve(host, port);
  return std::unique_ptr<TcpConnection>(new TcpConnection(std::move(impl)));
}

void TcpConnection::PauseRead() {
  impl_->reading = false;
  impl_->UpdateInterest();
}

void TcpConnection::ResumeRead() {
  if (impl_->close_when_flushed || impl_->ended) return;
  const bool was_paused = !std::exchange(impl_->reading, true);
  impl_->UpdateInterest();
  if (was_paused && impl_->tls != nullptr) impl_->DeliverDecryptedLater();
}

void TcpConnection::Write(std::string bytes) {
  if (impl_->state == Impl::State::kClosed) return;
  impl_->loop.FlushLater(*impl_);
  impl_->out.Append(std::move(bytes));
}

void TcpConnection::WriteCopy(std::string_view bytes) {
  if (impl_->state == Impl::State::kClosed) return;
  impl_->loop.FlushLater(*impl_);
  impl_->out.AppendCopy(bytes);
}

std::string& TcpConnection::Buffer() {
  if (impl_->state != Impl::State::kClosed) impl_->loop.FlushLater(*impl_);
  return impl_->out.Tail();
}

size_t TcpConnection::queued_bytes() const {
  return impl_->out.bytes();
}

size_t TcpConnection::UnsentBytes() const {
  if (impl_->state != Impl::State::kOpen) return 0;
  return UnsentBytesOf(impl_->fd) + (impl_->blocked ? queued_bytes() : 0);
}

uint64_t TcpConnection::sent_bytes() const {
  return impl_->sent_bytes;
}

void TcpConnection::KeepSocketUntilExit() {
  impl_->is_kept_until_exit = fcntl(impl_->fd, F_DUPFD_CLOEXEC, 0) >= 0;  // nobody closes this copy
}

bool TcpConnection::HasUnreadInput() const {
  int bytes = 0;
  return ioctl(impl_->fd, SIOCINQ, &bytes) == 0 && bytes > 0;
}

size_t TcpConnection::queued_pieces() const {
  return impl_->out.pieces();
}

void TcpConnection::Flush() {
  impl_->Flush();
}

// Ignores `blocked`. The loop clears it only after the turn, when it sees that the socket is writable again.
void TcpConnection::PushOutput() {
  const size_t before = impl_->out.bytes();
  // The limit gives other connections their turn.
  while (impl_->state == Impl::State::kOpen && !impl_->out.empty() &&
         before - impl_->out.bytes() < kPushedMax) {
    const Impl::Sent sent = impl_->SendOnce();
    if (sent.error != 0) impl_->FailLater(SystemError("connection lost", sent.error));
    if (!sent.all) return;
  }
}

void TcpConnection::LetOutputWait(int turns) {
  impl_->turns_to_wait = turns;
}

void TcpConnection::AwaitNextWrite() {
  if (!impl_->close_when_flushed) impl_->loop.ForgetFlush(*impl_);
}

void TcpConnection::Close() {
  impl_->Close();
}

void TcpConnection::CloseWhenFlushed() {
  if (impl_->state == Impl::State::kClosed) return;
  PauseRead();
  impl_->close_when_flushed = true;
  impl_->loop.FlushLater(*impl_);
}

bool TcpConnection::closed() const {
  return impl_->state == Impl::State::kClosed;
}

int TcpConnection::Detach() {
  const std::shared_ptr<Impl> impl = impl_;
  if (impl->state != Impl::State::kOpen || impl->blocked) return -1;
  while (!impl->out.empty()) {
    if (!impl->SendSome()) return -1;
  }
  const int fd = std::exchange(impl->fd, -1);
  impl->Close();
  return fd;
}

void TcpConnection::SetKeepAlive(uint32_t seconds) {
  SetOption(impl_->fd, SOL_SOCKET, SO_KEEPALIVE, seconds > 0 ? 1 : 0);
  if (seconds == 0) return;
  SetOption(impl_->fd, IPPROTO_TCP, TCP_KEEPIDLE, static_cast<int>(seconds));
  SetOption(impl_->fd, IPPROTO_TCP, TCP_KEEPINTVL, static_cast<int>(std::max<uint32_t>(1, seconds / 3)));
  SetOption(impl_->fd, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

void TcpConnection::SetUserTimeout(uint32_t timeout_ms) {
  SetOption(impl_->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<int>(timeout_ms));
}

std::string TcpConnection::PeerAddress() const {
  return PeerAddressOf(impl_->fd).Text();
}
std::string TcpConnection::LocalAddress() const {
  return LocalAddressOf(impl_->fd).Text();
}
std::string TcpConnection::PeerHost() const {
  return PeerAddressOf(impl_->fd).Host();
}

}  // namespace orrery::runtime
