#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "orrery/base/status.h"
#include "orrery/runtime/uv/loop.h"

namespace orrery::runtime {

/// Receives the events of a connection, on the loop's thread. Each function may close or destroy
/// the connection.
class TcpHandler {
 public:
  virtual ~TcpHandler() = default;
  /// Returns the region for the next bytes, in a buffer of the handler. The region must not be empty,
  /// and must stay valid until OnRead() or the next PrepareRead(). hint: a size that makes good use of
  /// a system call.
  virtual std::span<char> PrepareRead(size_t hint) = 0;
  /// n bytes have arrived, at the start of the region.
  virtual void OnRead(size_t n) = 0;
  /// A connection made with Connect() is established.
  virtual void OnConnected() {}
  /// The queue is empty again, after output had to wait because the other side read too slowly.
  virtual void OnDrained() {}
  /// The other side will send nothing more. Return true to keep the connection for further output, until
  /// Close() or CloseWhenFlushed(). Return false to close it; OnClosed(Ok) follows.
  virtual bool OnEnd() { return false; }
  /// The connection has ended and is closed already. Not called after Close(). The reason is Ok if the
  /// other side has closed the connection in an orderly way, or if CloseWhenFlushed() is done. Otherwise
  /// it is an error.
  virtual void OnClosed(const Status& reason) = 0;
};

/// A TCP connection on a loop. Used on the loop's thread only. The owner may destroy it at any time, even
/// inside a callback. Nagle's algorithm is off, because the loop already batches the output of a turn.
class TcpConnection {
 public:
  /// Takes over a connected socket, which may come from another loop, and starts reading.
  static std::unique_ptr<TcpConnection> Adopt(UvLoop& loop, int fd, TcpHandler& handler);
  /// Connects to an address or a host name. If a name has several addresses, they are tried in order.
  /// OnConnected() or OnClosed() reports the result, never before this function has returned. Bytes written
  /// before are sent once the connection is established.
  static std::unique_ptr<TcpConnection> Connect(UvLoop& loop, const std::string& host, uint16_t port,
                                                TcpHandler& handler);
  /// Calls Close().
  ~TcpConnection();
  TcpConnection(const TcpConnection&) = delete;
  TcpConnection& operator=(const TcpConnection&) = delete;

  /// Stops reading, for backpressure. While reading is paused, the connection does not notice that the other
  /// side has ended, either.
  void PauseRead();
  void ResumeRead();

  /// Queues bytes, which leave at the end of the turn. Does nothing if the connection is closed.
  void Write(std::string bytes);
  /// The last buffer of the queue. Appending to it avoids a copy. Valid until the next call on this
  /// connection or the end of the turn.
  std::string& Buffer();
  /// The number of bytes that were written but that the kernel has not accepted yet.
  size_t queued_bytes() const;
  /// The total number of bytes that the kernel has accepted so far.
  uint64_t sent_bytes() const;
  /// The number of memory blocks that hold the queued bytes.
  size_t queued_pieces() const;

  /// Sends as much as the kernel accepts now, instead of at the end of the turn. May call OnClosed().
  void Flush();
  /// Like Flush(), but makes no callbacks: a lost connection is reported in a later turn. Tries the socket
  /// again even if it accepted nothing more before.
  void PushOutput();

  /// From now on, a small amount of output may wait for the output of the next few turns, as long as the
  /// loop has more to do and does not sleep. The other side then gets one packet instead of several, and
  /// wakes up only once.
  void LetOutputWait();
  /// Lets the queued output wait for the next Write(), which must come. It may be empty.
  void AwaitNextWrite();

  /// Closes the connection at once. Queued output is lost, and no callback follows. Does nothing if it is
  /// already closed.
  void Close();
  /// Stops reading, and closes the connection once the queue is empty. OnClosed(Ok) follows.
  void CloseWhenFlushed();
  bool closed() const;

  /// Gives the socket away, so that another loop can adopt it. Sends all queued output, closes the connection
  /// for this owner, and returns the file descriptor. If the output cannot be sent at once, or if the
  /// connection is not established, returns -1 and keeps the connection as it is.
  int Detach();

  /// Probes a connection that has been idle for this many seconds. Gives it up after three unanswered probes,
  /// which are a third of this time apart (Redis's tcp-keepalive). 0 turns this off.
  void SetKeepAlive(uint32_t seconds);
  /// How long sent bytes may stay unacknowledged before the connection counts as broken.
  void SetUserTimeout(uint32_t timeout_ms);

  /// For example "127.0.0.1:7001" or "[::1]:7001". "?:0" if the connection is closed or not established. On a
  /// Unix socket, both addresses are the path of the listening socket and ":0".
  std::string PeerAddress() const;
  std::string LocalAddress() const;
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
