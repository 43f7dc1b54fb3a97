#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "replication/protocol/messages.h"
#include "replication/slots/slot_rota.h"

namespace orrery::replication {

class Outbox;

/// Sends old events, from backlogs and hints, only as fast as a peer reads them. Otherwise they would fill
/// the link, and delay the requests of all slots. An EchoMessage follows some events, and its answer makes
/// room for more. The slots take turns. Owned by the Outbox.
class EventPacer {
 public:
  /// For one peer between two ticks. Half of it is kept for events that a client waits for.
  static constexpr size_t kBytesPerTickMax = size_t{16} << 20;

  /// has_waited: newer events of the slot may have overtaken these.
  using OnSent = std::function<void(bool has_waited)>;

  explicit EventPacer(Outbox* outbox) : outbox_(*outbox) {}

  /// About the most events that a peer may have yet to read; large ones count several times. SIZE_MAX: no
  /// limit, and no echoes.
  void SetWindow(size_t events) { window_ = events; }

  /// Calls on_sent when the last event is in the outbox, which may be at once. It must not call Send.
  void Send(NodeId peer, SlotId slot, std::vector<EventMessage> events, OnSent on_sent);
  /// Whether events of the slot wait here.
  bool Has(NodeId peer, SlotId slot) const;
  /// Also true while they wait in the slow lane.
  bool HasYetToSend(NodeId peer, SlotId slot) const;
  /// Whether the peer has had kBytesPerTickMax. It is then too early to fetch more events.
  bool IsSated(NodeId peer) const;
  /// Whether it has had half of that, or events of any slot wait. Then only fetch those that a client waits
  /// for.
  bool IsBusy(NodeId peer) const;
  /// Calls fetch when the peer is no longer busy, one such call after the other. REQUIRES: IsBusy(peer).
  void WhenIdle(NodeId peer, std::function<void()> fetch, bool goes_first = false);
  /// Whether no events and no calls wait here.
  bool empty() const;

  void OnEcho(NodeId from, const EchoMessage& echo);
  /// Drops all that waits, including the calls.
  void OnPeerDown(NodeId peer) { peers_.erase(peer); }
  /// The same for all peers.
  void Clear() { peers_.clear(); }
  void Tick();

 private:
  struct Line {
    std::deque<EventMessage> events;
    std::vector<OnSent> on_sent;
  };
  struct Peer {
    bool is_sated() const { return bytes >= kBytesPerTickMax; }
    bool is_busy() const { return !lines.empty() || bytes >= kBytesPerTickMax / 2; }

    std::map<SlotId, Line> lines;
    SlotRota rota;  ///< of the lines
    std::deque<std::function<void()>> fetches;
    std::map<SlotId, uint64_t> places_in_lane;  ///< of each slot's last event there
    size_t bytes = 0;                           ///< given to Send since the last tick
    // Numbers of events.
    uint64_t sent = 0;
    uint64_t asked = 0;  ///< were sent before the last echo
    uint64_t read = 0;
    uint64_t silent_ticks = 0;
  };

  bool HasRoom(const Peer& peer) const;
  void SendOne(NodeId id, const EventMessage& message, Peer* peer);
  void SendOfNextSlot(NodeId id, Peer* peer);
  void SendMore(NodeId id, Peer* peer);

  Outbox& outbox_;
  size_t window_ = SIZE_MAX;
  std::map<NodeId, Peer> peers_;
};

}  // namespace orrery::replication
