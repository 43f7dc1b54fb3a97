#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "orrery/base/node_id.h"

namespace orrery::runtime {

/// Receives what happens on a loop's links to its peers. Called on the loop's thread.
class PeerEvents {
 public:
  virtual ~PeerEvents() = default;
  /// An authenticated link to the peer is up. From now on, frames arrive in order, or the link
  /// breaks. `incarnation` is the peer's current one: discard what is known about the state of an
  /// earlier incarnation.
  virtual void OnPeerUp(NodeId peer, uint64_t incarnation) = 0;
  /// The link is broken. The last frames sent since OnPeerUp may be lost, any number of them.
  virtual void OnPeerDown(NodeId peer) = 0;
  /// A complete frame with a correct checksum has arrived. The view is valid until the function returns.
  virtual void OnFrame(NodeId peer, std::string_view frame) = 0;
  /// Part of a long frame has arrived. Its checksum cannot be verified yet, but the link is authenticated, so
  /// this is a sign of life from the peer.
  virtual void OnPartOfFrame(NodeId /*peer*/) {}
};

/// Sends frames to the peers of a loop, in order. The loop has one link to each peer; broken links are
/// restored in the background. Owned by the loop and used on its thread only.
class Transport {
 public:
  virtual ~Transport() = default;
  /// Sends the frame if the link is up. Otherwise drops it: callers must react to OnPeerDown. Never blocks.
  /// If too many bytes wait for a peer that reads slowly, its link is broken.
  virtual void Send(NodeId peer, std::string frame) = 0;
  /// The bytes that wait at this end because the link cannot carry them yet. Takes a system call.
  virtual size_t UnsentBytes(NodeId /*peer*/) const { return 0; }
};

}  // namespace orrery::runtime
