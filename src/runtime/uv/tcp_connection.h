#pragma once

#include <uv.h>

#include <memory>
#include <string>
#include <vector>

#include "orrery/runtime/uv/tcp.h"
#include "runtime/uv/loop_impl.h"
#include "runtime/uv/output_queue.h"
#include "runtime/uv/socket.h"

namespace orrery::runtime {

/// The socket of a TcpConnection. It lives until both the TcpConnection and the loop have released it, so
/// callbacks may destroy the TcpConnection.
struct TcpConnection::Impl final : Flushable, std::enable_shared_from_this<TcpConnection::Impl> {
  enum class State { kResolving, kConnecting, kShaking, kOpen, kClosed };
  /// More output than this does not wait: it fills a packet anyway.
  static constexpr size_t kWaitingBytesMax = 2048;
  static constexpr size_t kReadHintBytes = 64 * 1024;
  /// How long a connection has been read since the loop last looked at the others.
  struct ReadBurst {
    int reads = 0;
    uint64_t begun_us = 0;
  };
  static constexpr size_t kPiecesMax = 64;

  struct Tls {
    std::unique_ptr<TlsSession> session;
    size_t encrypted_bytes = 0;  ///< at the front of the queue; the session has their records

    // The handshake.
    uint32_t timeout_ms = 0;
    TimerId timer = kNoTimer;
    bool has_heard = false;  ///< the other side has sent something
    uv_work_t step{};
    std::shared_ptr<Impl> held_by_step;  ///< set while another thread owns `session` and `outcome`
    Status outcome;
  };

  Impl(UvLoop& l, StreamHandler& h) : loop(l.impl()), handler(&h), out(loop.chunks) {}

  void Resolve(const std::string& host, uint16_t port);
  void OnResolved(int status, const addrinfo* found);
  void ConnectNext();
  void OnConnectable();
  void Open(int socket);
  void BecomeOpen();
  bool is_outgoing() const { return !target.empty(); }
  bool has_output() const { return !out.empty() || (tls != nullptr && !tls->session->output().empty()); }

  void WatchSocket();
  void UnwatchSocket();
  void UpdateInterest();
  void OnReady(int status, int events);
  void Read();
  /// Call this after a read that has filled its room. Returns false if other connections are due.
  bool MayReadOn(ReadBurst* burst);
  void End();
  void Flush() override;
  int TurnsToWait() const override { return out.bytes() <= kWaitingBytesMax ? turns_to_wait : 0; }
  /// Sends part of the queue. Returns false if the socket accepts no more for now, or if the
  /// connection has failed.
  bool SendSome();
  struct Sent {
    bool all = false;  ///< the socket has accepted everything that was offered; the queue may have more
    int error = 0;     ///< errno if the connection is lost, otherwise 0
  };
  /// Offers part of the queue to the socket. Sets `blocked` if the socket does not accept all of it.
  Sent SendOnce();
  /// Makes the loop send the rest once the socket is writable again.
  void WaitForSocket();

  // tcp_connection_tls.cpp
  void BeginHandshake();
  void ShakeAside();
  void ContinueHandshake();
  /// error: an errno, or 0 if the other side has closed the connection.
  void FailHandshake(int error);
  /// Moves bytes from the socket to the session. Returns what recv does.
  ssize_t ReceiveRecords();
  void ReadTls();
  /// Hands the session's input to the handler. Returns whether the handler wants more.
  bool DeliverDecrypted();
  void DeliverDecryptedLater();
  /// SendOnce() with TLS.
  Sent SendEncrypted();
  bool EncryptBatch();
  /// Offers the session's output to the socket.
  Sent SendRecords();
  void CloseTls();

  void Close();
  void Fail(const Status& reason);
  /// Like Fail(), but in a later turn. For functions that the owner calls, which must not call it back.
  void FailLater(const Status& reason);
  void Release();

  UvLoop::Impl& loop;
  StreamHandler* handler;
  State state = State::kOpen;
  int fd = -1;
  uv_poll_t poll{};
  int interest = 0;
  bool reading = true;
  bool ended = false;    ///< the other side will send nothing more
  bool blocked = false;  ///< output waits until the socket is writable again
  bool close_when_flushed = false;
  bool is_kept_until_exit = false;
  int turns_to_wait = 0;  ///< set by LetOutputWait
  OutputQueue out;
  uint64_t sent_bytes = 0;
  std::unique_ptr<Tls> tls;  ///< null without TLS

  uv_getaddrinfo_t lookup{};
  std::vector<SocketAddress> candidates;  ///< addresses that have not been tried yet, in reverse order
  std::string target;                     ///< the host and port to connect to, for error texts

  std::shared_ptr<Impl> held_by_poll;    ///< this object, while libuv uses `poll`
  std::shared_ptr<Impl> held_by_lookup;  ///< this object, while libuv uses `lookup`
};

}  // namespace orrery::runtime
