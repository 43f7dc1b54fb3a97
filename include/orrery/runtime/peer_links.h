#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/runtime/peer_versions.h"
#include "orrery/runtime/tls_context.h"
#include "orrery/runtime/transport.h"

namespace orrery::runtime {

/// The address at which a peer listens for other nodes.
struct PeerAddress {
  NodeId id;
  std::string host;
  uint16_t port = 0;
};

/// What an authenticated peer has said in its greeting.
struct PeerGreeting {
  NodeId id;
  uint64_t incarnation = 0;
  uint16_t loop_count = 1;
  /// The greatest incarnation of this node that the peer knows, or 0. If this is not less than our own
  /// incarnation, this node was restored from an old disk image. It must then take a greater one:
  /// SetIncarnation().
  uint64_t known_incarnation = 0;
};

/// How nodes prove themselves. While a cluster changes over, a node takes both the old way and the new one.
/// It dials in the new way first.
struct LinkSecurity {
  std::string secret;
  std::string next_secret = {};  ///< empty: none
  TlsContextPtr tls = nullptr;   ///< for dialling; null: dial without TLS
  bool allows_plain = true;
};

struct PeerTransportOptions {
  std::string cluster;  ///< at most 64 bytes
  LinkSecurity security;
  NodeId id;
  uint64_t incarnation = 0;
  uint16_t loop_index = 0;  ///< index of this transport's loop in the node
  uint16_t loop_count = 1;
  PeerVersions versions;
  uint32_t greeting_timeout_ms = 3000;
  uint32_t reconnect_min_ms = 50;
  uint32_t reconnect_max_ms = 1000;
  /// How long a peer's machine may leave sent bytes unacknowledged before the link is broken. This does not
  /// detect a stopped process, because its kernel still acknowledges.
  uint32_t unacknowledged_max_ms = 10'000;
  size_t frame_max_bytes = size_t{64} << 20;
  /// How many bytes may wait for a peer that does not read, for each link. A single frame may be larger if
  /// nothing else waits.
  size_t output_max_bytes = size_t{256} << 20;
};

/// Functions that the transport calls, on the loop's thread. They may call the transport, but not destroy it.
struct PeerTransportHooks {
  /// Returns the greatest incarnation of the peer that this node knows, or 0. The greeting passes it
  /// on to the peer.
  std::function<uint64_t(NodeId)> known_incarnation;
  /// Called just before OnPeerUp.
  std::function<void(const PeerGreeting&)> on_greeted;
  /// A node has answered at an address that was passed to Dial(). It may be this node itself, or one that has
  /// a link already. Otherwise it is not authenticated yet. This hook must not call the transport.
  std::function<void(const PeerAddress&)> on_reached;
  /// Receives lines for the log: which connection was refused and why, or which link broke. Repeated lines
  /// are suppressed.
  std::function<void(const std::string&)> on_note;
};

struct PeerTransportStats {
  uint64_t frames_sent = 0;
  uint64_t frames_received = 0;
  uint64_t bytes_sent = 0;
  uint64_t bytes_received = 0;
  uint64_t corrupt_links = 0;   ///< links broken because a frame's checksum was wrong
  uint64_t slow_links = 0;      ///< links broken because the peer read too slowly
  uint64_t refused = 0;         ///< incoming connections that failed the greeting
  uint64_t frames_dropped = 0;  ///< frames not sent: the link was down, or had to be broken
};

/// A link that is up, as shown by CLUSTER LINKS.
struct PeerLink {
  NodeId peer;
  std::string address;
  bool dialled = false;  ///< this node has opened the link
  uint64_t up_since_us = 0;
  size_t queued_bytes = 0;
};

/// The links of one loop, as its node manages them. A shard sees only the Transport. Used on the loop's
/// thread.
class PeerLinks : public Transport {
 public:
  /// Sets the peers to which links are kept. This node itself is ignored. A peer that was in the last list
  /// but is not in this one loses its link. Peers that were never listed may still dial this node: the
  /// membership decides what happens to them.
  virtual void SetPeers(const std::vector<PeerAddress>& peers) = 0;
  /// Dials an address without knowing which node listens there. Once the greeting has shown this, the link is
  /// kept as if the node were listed. If the node turns out to be this one, the address is forgotten.
  virtual void Dial(const std::string& host, uint16_t port) = 0;
  /// Stops dialling an address that was passed to Dial() and has not been reached yet.
  virtual void StopDialing(const std::string& host, uint16_t port) = 0;
  /// Breaks the links to these peers and refuses new ones, until this is called without them.
  virtual void SetBlocked(const std::set<NodeId>& peers) = 0;
  /// Dials the peer at once if there is no link. Call this when there is reason to believe that it can be
  /// reached again.
  virtual void RetryNow(NodeId peer) = 0;

  /// Hands output to the operating system now instead of at the end of the turn, as far as the system accepts
  /// it. For turns that take long. Makes no callbacks: a broken link is reported in a later turn.
  virtual void PushOutput() = 0;

  virtual std::vector<PeerLink> Links() const = 0;
  virtual const PeerTransportStats& stats() const = 0;
};

}  // namespace orrery::runtime
