#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"

namespace orrery::runtime {

/// Receives the events of a connection, on the loop's thread. Each function may close or destroy
/// the connection.
class StreamHandler {
 public:
  virtual ~StreamHandler() = default;
  /// Returns the region for the next bytes, in a buffer of the handler. The region must not be empty,
  /// and must stay valid until OnRead() or the next PrepareRead(). hint: a size that makes good use of
  /// a system call.
  virtual std::span<char> PrepareRead(size_t hint) = 0;
  /// n bytes have arrived, at the start of the region.
  virtual void OnRead(size_t n) = 0;
  /// An outgoing connection is established.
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

/// A part of a certificate that can name its owner.
enum class CertificateField : uint8_t { kCommonName, kUri };

/// A connection that carries bytes in both directions: a socket in production, a simulated client in the
/// simulation. Used on its loop's thread only. The owner may destroy it at any time, even inside a callback,
/// which closes it.
class Stream {
 public:
  virtual ~Stream() = default;

  /// Stops reading, for backpressure. While reading is paused, the connection does not notice that the other
  /// side has ended, either.
  virtual void PauseRead() = 0;
  virtual void ResumeRead() = 0;

  /// Queues bytes, which leave at the end of the turn. Does nothing if the connection is closed.
  virtual void Write(std::string bytes) = 0;
  /// The same for bytes that the caller keeps.
  virtual void WriteCopy(std::string_view bytes) = 0;
  /// The number of bytes that were written but that the kernel has not accepted yet.
  virtual size_t queued_bytes() const = 0;
  /// The total number of bytes that the kernel has accepted so far.
  virtual uint64_t sent_bytes() const = 0;
  /// Whether bytes have arrived that the handler has not got yet. Costs a system call.
  virtual bool HasUnreadInput() const = 0;
  /// The number of memory blocks that hold the queued bytes.
  virtual size_t queued_pieces() const = 0;

  /// Sends as much as the kernel accepts now, instead of at the end of the turn. May call OnClosed().
  virtual void Flush() = 0;
  /// Lets the queued output wait for the next Write(), which must come. It may be empty.
  virtual void AwaitNextWrite() = 0;
  /// From now on, a small amount of output may wait for that of this many further turns, as long as the loop
  /// has more to do and does not sleep. The other side then gets one packet instead of several, and wakes up
  /// only once.
  virtual void LetOutputWait(int /*turns*/) {}

  /// Closes the connection at once. Queued output is lost, and no callback follows. Does nothing if it is
  /// already closed.
  virtual void Close() = 0;
  /// Stops reading, and closes the connection once the queue is empty. OnClosed(Ok) follows.
  virtual void CloseWhenFlushed() = 0;
  /// The other side will see the end of the connection only when this process ends.
  virtual void KeepSocketUntilExit() {}

  /// Probes a connection that has been idle for this many seconds. Gives it up after three unanswered probes,
  /// which are a third of this time apart (Redis's tcp-keepalive). 0 turns this off.
  virtual void SetKeepAlive(uint32_t seconds) = 0;

  /// For example "127.0.0.1:7001" or "[::1]:7001". "?:0" if the connection is closed or not established. On a
  /// Unix socket, both addresses are the path of the listening socket and ":0".
  virtual std::string PeerAddress() const = 0;
  virtual std::string LocalAddress() const = 0;
  /// The names in the certificate that the other side has proved to own. Empty if it has shown none.
  virtual std::vector<std::string> PeerNames(CertificateField /*field*/) const { return {}; }
};

}  // namespace orrery::runtime
