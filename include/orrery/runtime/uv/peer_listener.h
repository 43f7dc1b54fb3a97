#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/runtime/uv/listen_address.h"
#include "orrery/runtime/uv/loop.h"
#include "orrery/runtime/uv/peer_transport.h"

namespace orrery::runtime {

struct PeerListenerOptions {
  /// Optional addresses that the machine does not have are skipped.
  std::vector<ListenAddress> addresses = {{"127.0.0.1", false}};
  uint16_t port = 0;  ///< 0: the system chooses
  uint32_t greeting_timeout_ms = 3000;
  /// The largest number of open connections, on all loops together, that have not authenticated themselves
  /// yet. Further ones are closed at once.
  int unproven_max = 128;
  /// Returns the current context for peers that begin with a TLS handshake, or null if they are refused.
  std::function<TlsContextPtr()> tls = [] { return nullptr; };
};

/// Listens on the port to which a node's peers connect. It runs on one loop. From the first message of a
/// connection, it learns which loop of the peer has dialled. It then hands the socket to the matching
/// loop, whose transport completes the greeting. If the other side is not a peer, it closes the connection
/// and logs a line.
///
/// Owned by the node. Must be destroyed before the loops of the transports.
class PeerListener {
 public:
  /// transports: one for each loop of the node, in the order of the loops' indices. Fails with kIoError or
  /// kUnavailable if an address cannot be bound. Skips optional addresses that the machine does not have, but
  /// fails if no other address is left.
  static Result<std::unique_ptr<PeerListener>> Listen(UvLoop& loop, const PeerListenerOptions& options,
                                                      const std::vector<PeerTransport*>& transports,
                                                      std::function<void(const std::string&)> on_note);
  ~PeerListener();
  PeerListener(const PeerListener&) = delete;
  PeerListener& operator=(const PeerListener&) = delete;

  uint16_t port() const;
  uint64_t refused_count() const;
  /// May be called on any thread.
  int unproven_count() const;

  struct Impl;

 private:
  explicit PeerListener(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace orrery::runtime
