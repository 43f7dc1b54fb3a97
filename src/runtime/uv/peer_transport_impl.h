#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "orrery/runtime/uv/peer_transport.h"
#include "runtime/backoff.h"
#include "runtime/note_filter.h"
#include "runtime/uv/peer_connection.h"

namespace orrery::runtime {

/// Passes sockets from the listener's thread to a transport's loop. It outlives the transport if sockets are
/// still on their way; these are then closed.
struct PeerTransport::Intake {
  explicit Intake(UvLoop& l, PeerTransport::Impl* t) : loop(l), transport(t) {}
  /// May be called on any thread.
  static void Deliver(const std::shared_ptr<Intake>& intake, std::shared_ptr<PeerArrival> arrival);

  UvLoop& loop;
  PeerTransport::Impl* transport;  ///< null once it is destroyed; used on the loop's thread only
};

using ConnectionPtr = std::shared_ptr<PeerConnection>;

/// The state of a loop's links. peer_transport.cpp has the functions that the node calls, and peer_links.cpp
/// those that the connections call.
struct PeerTransport::Impl final : PeerConnectionOwner {
  struct Peer {
    Peer(NodeId i, Backoff b) : id(i), backoff(b) {}
    const NodeId id;
    std::string host;
    uint16_t port = 0;                         ///< 0: the address is unknown, so the peer must dial
    bool listed = false;                       ///< in the last call of SetPeers
    ConnectionPtr dial;                        ///< this node's attempt to connect
    ConnectionPtr link;                        ///< set while the link is up
    std::map<uint16_t, ConnectionPtr> guests;  ///< links from surplus loops, by the peer's loop index
    uint64_t dead_link = 0;                    ///< a link that only the peer still has, or 0
    Backoff backoff;
    TimerId retry = kNoTimer;
    std::string trouble;  ///< the last error that was logged, so that it is logged only once
  };
  /// An address that was passed to Dial(). The node behind it is unknown until it has introduced itself.
  struct Seed {
    Seed(std::string h, uint16_t p, Backoff b) : host(std::move(h)), port(p), backoff(b) {}
    std::string host;
    uint16_t port;
    Backoff backoff;
    ConnectionPtr dial;
    TimerId retry = kNoTimer;
    std::string trouble;
  };

  Impl(UvLoop& l, Random& r, const PeerTransportOptions& o, PeerEvents& e, PeerTransportHooks h);
  ~Impl();

  // Called by connections.
  void OnChallenged(PeerConnection& connection) override;
  void OnWelcomed(PeerConnection& connection) override;
  void OnHello(PeerConnection& connection) override;
  void OnProven(PeerConnection& connection) override;
  void OnLinkFrame(PeerConnection& connection, std::string_view frame) override;
  void OnLinkBytes(PeerConnection& connection) override;
  void OnEnded(PeerConnection& connection, const PeerConnectionEnd& end) override;

  // Called by PeerTransport and by the functions above.
  void Send(NodeId id, std::string frame);
  void SetPeers(const std::vector<PeerAddress>& addresses);
  void StopDialing(const std::string& host, uint16_t port);
  void Break(NodeId id, const std::string& reason);
  void RetryNow(NodeId id);
  void SetBlocked(const std::set<NodeId>& ids);
  void SetIncarnation(uint64_t incarnation);
  void SetSecurity(const LinkSecurity& security);
  std::vector<ConnectionPtr> AllConnections() const;
  void AcceptSocket(PeerArrival* arrival);
  void RejectAnswer(PeerConnection& connection, const PeerConnectionEnd& end);
  bool ClaimSeed(PeerConnection& connection);
  void AcceptGuest(const ConnectionPtr& connection);
  std::optional<uint64_t> DuplicateOfProven(const PeerConnection& connection) const;
  void LinkUp(Peer& peer, const ConnectionPtr& connection);
  void OnDialEnded(Peer& peer, const PeerConnectionEnd& end);
  void OnSeedEnded(Seed& seed, const PeerConnectionEnd& end);
  void OnLinkEnded(Peer& peer, const PeerConnectionEnd& end);
  void AfterDuplicate(Peer& peer, uint64_t standing_link);

  // Dialling.
  void DialNow(Peer& peer);
  void DialLater(Peer& peer);
  void DialSeedNow(Seed& seed);
  void DialSeedLater(Seed& seed);
  void StopDial(Peer& peer);
  bool MayDial(const Peer& peer) const;
  ConnectionPtr NewConnection();
  ConnectionPtr NewDial(NodeId expected, const std::string& host, uint16_t port);

  // Dropping links. The call of OnPeerDown is owed until no function of the transport is on the stack.
  void DropLink(Peer& peer);
  void DropAll(Peer& peer);
  void DropIncomingOf(NodeId id);
  void OwePeerDown(NodeId id);
  void PayOwed();
  /// Deletes the entry of a peer if it has no state that is still needed.
  void ForgetIfIdle(NodeId id);

  Peer* Find(NodeId id) const;
  Peer& FindOrAdd(NodeId id);
  std::list<Seed>::iterator FindSeed(const PeerConnection& connection);
  Backoff NewBackoff() const;
  uint64_t KnownIncarnation(NodeId id) const;
  void Note(const std::string& line);
  bool IsBlocked(NodeId id) const { return blocked.contains(id); }

  UvLoop& loop;
  Random& random;
  PeerTransportOptions options;
  GreetingIdentity self;
  PeerEvents& events;
  PeerTransportHooks hooks;
  NoteFilter notes;
  PeerTransportStats stats;
  std::shared_ptr<Intake> intake;

  std::unordered_map<NodeId, std::unique_ptr<Peer>> peers;
  std::list<Seed> seeds;
  std::unordered_set<ConnectionPtr> incoming;  ///< accepted, with an incomplete greeting
  std::set<NodeId> blocked;
  std::vector<NodeId> owed_downs;  ///< peers for which OnPeerDown is still to be called
};

}  // namespace orrery::runtime
