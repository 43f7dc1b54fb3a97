#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/runtime/tls_context.h"

struct ssl_st;

namespace orrery::runtime {

/// One end of a TLS connection, without a socket: the owner passes in the bytes that arrive, and sends
/// output(). After an error, output() may hold an alert for the other side, and nothing else works. Any
/// thread may use it, but only one at a time.
class TlsSession {
 public:
  /// Encrypt at most this much before the output is sent.
  static constexpr size_t kBatchBytes = size_t{64} << 10;

  /// host: what a dialler connects to. A name is sent along, but not compared with the certificate.
  explicit TlsSession(const TlsContext& context, const std::string& host = {});
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  void Receive(std::string_view bytes);
  std::string_view output() const;
  /// Removes the first n bytes of output().
  void OnSent(size_t n);

  /// Continues the handshake as far as the received bytes allow. May compute for milliseconds.
  Status Shake();
  bool established() const { return established_; }
  /// Bytes that both ends of this session share, and no other session has. REQUIRES: established().
  std::string Binding() const;
  /// From the other side's certificate. Empty unless it has shown a valid one. REQUIRES: established().
  std::vector<std::string> PeerCommonNames() const;
  std::vector<std::string> PeerUris() const;

  /// Whether Decrypt() has anything left to work on.
  bool has_input() const;
  /// Returns how much of the region it has filled. That may be nothing, if a record is incomplete. The
  /// bytes before a bad record come first, and the error with the next call.
  Result<size_t> Decrypt(std::span<char> region);
  /// Decrypt() has found that the other side will send nothing more.
  bool ended() const { return ended_; }
  Status Encrypt(std::string_view bytes);
  /// Adds the notice to output() that we will send nothing more.
  void End();

  struct Buffers;

 private:
  Status Failure(const std::string& what);

  std::unique_ptr<Buffers> buffers_;
  ssl_st* native_;
  bool established_ = false;
  bool ended_ = false;
  Status failure_;
};

}  // namespace orrery::runtime
