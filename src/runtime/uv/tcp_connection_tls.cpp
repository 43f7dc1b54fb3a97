// The part of a TcpConnection that runs only with TLS.

#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "orrery/base/check.h"
#include "orrery/base/system_error.h"
#include "runtime/uv/tcp_connection.h"

namespace orrery::runtime {

void TcpConnection::Impl::BeginHandshake() {
  state = State::kShaking;
  const uint32_t timeout_ms = tls->timeout_ms;
  tls->timer = loop.owner.After(uint64_t{timeout_ms} * 1000, [this, timeout_ms] {
    Fail(Status::Timeout("no TLS handshake within " + std::to_string(timeout_ms) + " ms"));
  });
  tls->has_heard = tls->session->has_input();
  if (is_outgoing() || tls->has_heard) ShakeAside();
  UpdateInterest();
}

// Signatures take up to milliseconds, so libuv's thread pool computes them. The loop keeps the socket.
void TcpConnection::Impl::ShakeAside() {
  tls->held_by_step = shared_from_this();
  tls->step.data = tls.get();
  const auto shake = [](uv_work_t* step) {
    auto* aside = static_cast<Tls*>(step->data);
    aside->outcome = aside->session->Shake();
  };
  const auto done = [](uv_work_t* step, int /*status*/) {
    const std::shared_ptr<Impl> impl = std::exchange(static_cast<Tls*>(step->data)->held_by_step, nullptr);
    if (impl->state == State::kClosed) return;
    impl->loop.NoteActivity();
    impl->tls->outcome.ok() ? impl->ContinueHandshake() : impl->Fail(impl->tls->outcome);
  };
  ORRERY_CHECK(uv_queue_work(&loop.uv, &tls->step, shake, done) == 0);
}

void TcpConnection::Impl::ContinueHandshake() {
  const Sent sent = SendRecords();
  if (sent.error != 0) return FailHandshake(sent.error);
  if (!sent.all) return WaitForSocket();
  blocked = false;
  if (tls->session->established()) {
    loop.owner.Cancel(std::exchange(tls->timer, kNoTimer));
    return BecomeOpen();
  }
  const ssize_t n = ReceiveRecords();
  if (n == 0 || (n < 0 && errno != EAGAIN)) return FailHandshake(n == 0 ? 0 : errno);
  if (n > 0) {
    tls->has_heard = true;
    ShakeAside();
  }
  UpdateInterest();
}

void TcpConnection::Impl::FailHandshake(int error) {
  if (!tls->has_heard) return Fail(Status::Refused("the other side closed it without speaking TLS"));
  Fail(SystemError("connection lost in the TLS handshake", error == 0 ? ECONNRESET : error));
}

ssize_t TcpConnection::Impl::ReceiveRecords() {
  char room[TlsSession::kBatchBytes];
  ssize_t n = 0;
  do {
    n = recv(fd, room, sizeof(room), 0);
  } while (n < 0 && errno == EINTR);
  if (n > 0) tls->session->Receive({room, static_cast<size_t>(n)});
  return n;
}

void TcpConnection::Impl::ReadTls() {
  if (!DeliverDecrypted()) return;
  for (ReadBurst burst;;) {
    const ssize_t n = ReceiveRecords();
    // Many clients close without TLS's notice. A cut cannot pass for a whole command or frame anyway.
    if (n == 0) return End();
    if (n < 0) {
      if (errno != EAGAIN) Fail(SystemError("connection lost", errno));
      return;
    }
    if (!DeliverDecrypted() || static_cast<size_t>(n) < TlsSession::kBatchBytes || !MayReadOn(&burst)) return;
  }
}

bool TcpConnection::Impl::DeliverDecrypted() {
  while (state == State::kOpen && reading) {
    if (tls->session->ended()) {
      End();
      return false;
    }
    if (!tls->session->has_input()) return true;
    const std::span<char> region = handler->PrepareRead(kReadHintBytes);
    if (state != State::kOpen) return false;
    ORRERY_CHECK(!region.empty());
    const Result<size_t> n = tls->session->Decrypt(region);
    if (!n.ok()) {
      Fail(n.status());
    } else if (*n > 0) {
      loop.read_bytes += *n;
      handler->OnRead(*n);
    }
    // TLS may answer by itself, for example to refuse a renegotiation.
    if (state == State::kOpen && has_output()) loop.FlushLater(*this);
  }
  return false;
}

// The socket does not report the bytes that the session has already taken from it.
void TcpConnection::Impl::DeliverDecryptedLater() {
  if (state != State::kOpen || (!tls->session->has_input() && !tls->session->ended())) return;
  loop.owner.Post([weak = weak_from_this()] {
    if (const std::shared_ptr<Impl> impl = weak.lock()) impl->DeliverDecrypted();
  });
}

// Bytes stay in the queue until their records are sent, so they count as unread like any others.
TcpConnection::Impl::Sent TcpConnection::Impl::SendEncrypted() {
  if (tls->encrypted_bytes == 0 && !EncryptBatch()) return {.error = EPROTO};
  const Sent sent = SendRecords();
  if (sent.all) {
    sent_bytes += tls->encrypted_bytes;
    out.Consume(std::exchange(tls->encrypted_bytes, 0));
  } else if (sent.error == 0) {
    WaitForSocket();
  }
  return sent;
}

bool TcpConnection::Impl::EncryptBatch() {
  iovec pieces[kPiecesMax];
  const size_t count = out.Peek(pieces, kPiecesMax);
  for (size_t i = 0; i < count && tls->encrypted_bytes < TlsSession::kBatchBytes; ++i) {
    const size_t size = std::min(pieces[i].iov_len, TlsSession::kBatchBytes - tls->encrypted_bytes);
    if (!tls->session->Encrypt({static_cast<const char*>(pieces[i].iov_base), size}).ok()) return false;
    tls->encrypted_bytes += size;
  }
  return true;
}

TcpConnection::Impl::Sent TcpConnection::Impl::SendRecords() {
  const std::string_view records = tls->session->output();
  if (records.empty()) return {.all = true};
  const ssize_t sent = send(fd, records.data(), records.size(), MSG_NOSIGNAL);
  if (sent < 0) return {.error = errno == EAGAIN || errno == EINTR ? 0 : errno};
  tls->session->OnSent(static_cast<size_t>(sent));
  return {.all = static_cast<size_t>(sent) == records.size()};
}

void TcpConnection::Impl::CloseTls() {
  loop.owner.Cancel(std::exchange(tls->timer, kNoTimer));
  if (tls->held_by_step != nullptr) {
    uv_cancel(reinterpret_cast<uv_req_t*>(&tls->step));
  } else if (fd >= 0) {
    // The notice of the end, or the alert that says what went wrong, leaves if the socket has room.
    if (out.empty() && !is_kept_until_exit) tls->session->End();
    SendRecords();
  }
}

void TcpConnection::StartTls(std::unique_ptr<TlsSession> session, uint32_t timeout_ms) {
  Impl& impl = *impl_;
  impl.tls = std::make_unique<Impl::Tls>();
  impl.tls->session = std::move(session);
  impl.tls->timeout_ms = timeout_ms;
  if (impl.state != Impl::State::kOpen) return;
  impl.tls->session->established() ? impl.DeliverDecryptedLater() : impl.BeginHandshake();
}

const TlsSession* TcpConnection::tls() const {
  return impl_->tls == nullptr ? nullptr : impl_->tls->session.get();
}

std::vector<std::string> TcpConnection::PeerNames(CertificateField field) const {
  if (impl_->tls == nullptr || impl_->state != Impl::State::kOpen) return {};
  const TlsSession& session = *impl_->tls->session;
  return field == CertificateField::kUri ? session.PeerUris() : session.PeerCommonNames();
}

std::unique_ptr<TlsSession> TcpConnection::TakeTls() {
  ORRERY_CHECK(closed());
  return impl_->tls == nullptr ? nullptr : std::move(impl_->tls->session);
}

}  // namespace orrery::runtime
