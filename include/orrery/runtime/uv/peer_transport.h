#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/runtime/peer_links.h"
#include "orrery/runtime/random.h"
#include "orrery/runtime/uv/loop.h"

namespace orrery::runtime {

/// The links of one loop to its peers, over TCP (docs/internals/peer-protocol.md). Owned by the node and used
/// on the loop's thread only, except for intake() and SetSecurity(). It must also be created and destroyed on
/// that thread, or while the loop does not run.
///
/// Loop i is linked to the peer's loop (i modulo the peer's number of loops). The link carries frames in both
/// directions. Either side may dial, and only one link remains.
///
/// If the peer has more loops than this node, its surplus loops open additional links. These carry frames
/// only from the peer to this node; answers go through this loop's own link. Two things follow. A frame may
/// arrive on a loop that does not own its slot, so the receiver must pass it on. And OnFrame() may be called
/// for a peer whose own link to this loop is down.
///
/// PeerEvents are never called from inside a function of this class.
class PeerTransport final : public PeerLinks {
 public:
  PeerTransport(UvLoop& loop, Random& random, const PeerTransportOptions& options, PeerEvents& events,
                PeerTransportHooks hooks);
  ~PeerTransport() override;
  PeerTransport(const PeerTransport&) = delete;
  PeerTransport& operator=(const PeerTransport&) = delete;

  /// The frames of a turn leave together at its end. A frame longer than frame_max_bytes is dropped and
  /// breaks the link.
  void Send(NodeId peer, std::string frame) override;
  size_t UnsentBytes(NodeId peer) const override;

  void SetPeers(const std::vector<PeerAddress>& peers) override;
  void Dial(const std::string& host, uint16_t port) override;
  void StopDialing(const std::string& host, uint16_t port) override;
  void SetBlocked(const std::set<NodeId>& peers) override;
  void RetryNow(NodeId peer) override;
  void PushOutput() override;
  std::vector<PeerLink> Links() const override;
  const PeerTransportStats& stats() const override;

  /// Breaks the link to the peer, if there is one, and dials again. For a peer whose frames make no sense.
  void Break(NodeId peer, const std::string& reason);
  /// Gives this node a new incarnation. All links are broken and greeted again.
  void SetIncarnation(uint64_t incarnation);

  /// Applies to all further greetings, and breaks the links that it does not allow. May be called on any
  /// thread, and takes effect in a later turn.
  void SetSecurity(LinkSecurity security);

  bool IsUp(NodeId peer) const;

  struct Impl;
  /// Receives the sockets that a PeerListener has accepted for this loop. Any thread may hold it.
  struct Intake;
  std::shared_ptr<Intake> intake() const;

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace orrery::runtime
