#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "orrery/base/status.h"
#include "orrery/runtime/stream.h"
#include "orrery/runtime/tls_session.h"
#include "orrery/runtime/uv/loop.h"

namespace orrery::runtime {

/// A TCP connection on a loop. Nagle's algorithm is off, because the loop already batches the output of a
/// turn.
class TcpConnection final : public Stream {
 public:
  /// Takes over a connected socket, which may come from another loop, and starts reading.
  static std::unique_ptr<TcpConnection> Adopt(UvLoop& loop, int fd, StreamHandler& handler);
  /// Connects to an address or a host name. If a name has several addresses, they are tried in order.
  /// OnConnected() or OnClosed() reports the result, never before this function has returned. Bytes written
  /// before are sent once the connection is established.
  static std::unique_ptr<TcpConnection> Connect(UvLoop& loop, const std::string& host, uint16_t port,
                                                StreamHandler& handler);
  /// Calls Close().
  ~TcpConnection() override;
  TcpConnection(const TcpConnection&) = delete;
  TcpConnection& operator=(const TcpConnection&) = delete;

  /// Encrypts all further bytes. Call it before anything is written: after Adopt() or Connect(), or in
  /// OnRead() with a session that has received those bytes. Unless the session is established, other threads
  /// compute the handshake, and output and OnConnected() wait for it. If the other side hangs up without
  /// having sent a byte of it, OnClosed() gets kRefused.
  void StartTls(std::unique_ptr<TlsSession> session, uint32_t timeout_ms = 10'000);
  /// Null without TLS. Do not use the session during the handshake.
  const TlsSession* tls() const;
  /// After Detach(): the session that belongs to the socket, or null.
  std::unique_ptr<TlsSession> TakeTls();

  void PauseRead() override;
  void ResumeRead() override;
  void Write(std::string bytes) override;
  void WriteCopy(std::string_view bytes) override;
  /// The last buffer of the queue. Appending to it avoids a copy. Valid until the next call on this
  /// connection or the end of the turn.
  std::string& Buffer();
  size_t queued_bytes() const override;
  /// The bytes that the socket has not sent yet. The queue counts, too, if a flush has had to leave it.
  size_t UnsentBytes() const;
  uint64_t sent_bytes() const override;
  bool HasUnreadInput() const override;
  size_t queued_pieces() const override;
  void Flush() override;
  void AwaitNextWrite() override;
  void LetOutputWait(int turns) override;
  void Close() override;
  void CloseWhenFlushed() override;
  void KeepSocketUntilExit() override;
  void SetKeepAlive(uint32_t seconds) override;
  std::string PeerAddress() const override;
  std::string LocalAddress() const override;
  std::vector<std::string> PeerNames(CertificateField field) const override;

  /// Like Flush(), but makes no callbacks: a lost connection is reported in a later turn. Tries the socket
  /// again even if it accepted nothing more before.
  void PushOutput();

  bool closed() const;

  /// Gives the socket away, so that another loop can adopt it. Sends all queued output, closes the connection
  /// for this owner, and returns the file descriptor. If the output cannot be sent at once, or if the
  /// connection is not established, returns -1 and keeps the connection as it is.
  int Detach();

  /// How long sent bytes may stay unacknowledged before the connection counts as broken.
  void SetUserTimeout(uint32_t timeout_ms);

  /// The address of the other side, without the port.
  std::string PeerHost() const;

  struct Impl;

 private:
  explicit TcpConnection(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

/// A listening socket on a loop. Used on the loop's thread only.
class TcpListener {
 public:
  struct Options {
    std::string host = "127.0.0.1";  ///< an address, a name, or "0.0.0.0" / "::" for any
    uint16_t port = 0;               ///< 0: the system chooses
    int backlog = 511;
  };
  /// Receives each accepted socket, which is non-blocking, and owns it. It can pass the socket to
  /// TcpConnection::Adopt() on any loop.
  using OnAccept = std::function<void(int fd)>;

  /// Fails with kUnavailable if the machine does not have the address. Fails with kIoError if the address
  /// cannot be bound for another reason, for example because it is in use.
  static Result<std::unique_ptr<TcpListener>> Listen(UvLoop& loop, const Options& options,
                                                     OnAccept on_accept);
  /// Listens on a Unix socket, for programs on the same machine. Replaces a file that exists at the
  /// path, and deletes the socket when the listener is destroyed. mode: the file's permissions; 0 leaves
  /// them to the umask.
  static Result<std::unique_ptr<TcpListener>> ListenOnPath(UvLoop& loop, const std::string& path,
                                                           uint32_t mode, int backlog, OnAccept on_accept);
  ~TcpListener();
  TcpListener(const TcpListener&) = delete;
  TcpListener& operator=(const TcpListener&) = delete;

  uint16_t port() const;
  /// Stops accepting connections. New ones wait in the backlog, as long as it has room.
  void Pause();
  void Resume();
  /// How often accepting a connection has failed for lack of file descriptors or memory. Each time, the
  /// listener pauses for 100 ms.
  uint64_t exhausted_count() const;

  struct Impl;

 private:
  explicit TcpListener(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

/// Closes a socket that no connection has adopted.
void CloseSocket(int fd);

}  // namespace orrery::runtime
