#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "orrery/causality/hybrid_clock.h"
#include "orrery/runtime/transport.h"
#include "replication/protocol/event_pacer.h"
#include "replication/protocol/messages.h"
#include "replication/protocol/slow_lane.h"

namespace orrery::replication {

/// Gathers the messages of a turn into frames, usually one per peer and queue. Messages in the first queue
/// may leave at any time. Those in the second promise that something is durable, so they leave only after the
/// turn's commit. Owned by the Shard; used on its loop.
class Outbox {
 public:
  /// Runs a step that handles this many bytes and does not use the outbox. Meanwhile, Send and FlushNow may
  /// be called.
  using RunStep = std::function<void(size_t bytes, const std::function<void()>& step)>;
  /// run_step: runs the copying of large messages; may be empty.
  explicit Outbox(runtime::Transport* transport, RunStep run_step = {})
      : transport_(transport), run_step_(std::move(run_step)) {}
  Outbox(const Outbox&) = delete;
  Outbox& operator=(const Outbox&) = delete;

  /// For events, probes and requests. The message leaves with the next FlushNow, whether or not the turn is
  /// committed.
  void Send(NodeId peer, const Message& message) { Add(peer, message, &now_); }
  /// For acknowledgements, and for answers that show rows or clocks. The message leaves after the commit.
  void SendDurable(NodeId peer, const Message& message) { Add(peer, message, &durable_); }
  /// Like SendDurable. slot: that of the request.
  void SendReply(NodeId peer, SlotId slot, ForwardReplyMessage&& reply);

  /// For events that a peer has missed.
  EventPacer& pacer() { return pacer_; }

  /// The times go into the frames: the hybrid clock, and the monotonic clock in milliseconds.
  void FlushNow(causality::HybridTime time, uint64_t now_ms) { Flush(&now_, time, now_ms); }
  void FlushDurable(causality::HybridTime time, uint64_t now_ms) { Flush(&durable_, time, now_ms); }
  /// Discards the messages that wait for the commit, because it has failed.
  void DropDurable();
  /// Discards the messages of this turn that show the slot's clock, because the slot has lost data since they
  /// were written. The other nodes will ask again.
  void DropClaims(SlotId slot);
  bool empty() const { return now_.empty() && durable_.empty(); }

  /// A peer has a SlowLane while its link is up.
  void OpenLane(NodeId peer, const PieceSizes& sizes, uint16_t loop);
  void CloseLane(NodeId peer);
  /// From now on, larger values travel in pieces. SIZE_MAX: none does.
  void SplitAbove(size_t bytes) { whole_bytes_max_ = bytes; }
  void OnPieceAck(NodeId peer, uint64_t number);
  /// The place in the peer's lane of the message that was just sent for this slot; 0 if it does not wait
  /// there.
  uint64_t PlaceInLane(NodeId peer, SlotId slot) {
    const SlowLane* const lane = has_parcels_ ? LaneFor(peer, slot, /*is_long=*/false) : nullptr;
    return lane != nullptr ? lane->added() : 0;
  }
  bool IsStillInLane(NodeId peer, uint64_t place) const;
  /// See SlowLane for these three. Tick returns the longest wait.
  void LetRequestsAge(NodeId peer, SlotId slot);
  std::optional<uint64_t> RenewedMs(NodeId peer) const;
  uint64_t Tick();
  bool has_parcels() const { return has_parcels_; }
  /// Whether any lane is.
  bool is_backed_up() const;

 private:
  /// Usually one frame. There are more if a turn sends more than fits into a frame.
  using Frames = std::vector<std::string>;
  using Queue = std::map<NodeId, Frames>;
  void Add(NodeId peer, const Message& message, Queue* queue);
  bool IsLongStep(size_t value_bytes) const;
  /// Returns null if the message need not take the lane.
  SlowLane* LaneFor(NodeId peer, std::optional<SlotId> slot, bool is_long);
  void Append(const Message& message, size_t value_bytes, Frames* frames);
  void Flush(Queue* queue, causality::HybridTime time, uint64_t now_ms);

  runtime::Transport* transport_;
  RunStep run_step_;
  Queue now_;
  Queue durable_;
  std::map<NodeId, SlowLane> lanes_;
  EventPacer pacer_{this};
  size_t whole_bytes_max_ = SIZE_MAX;
  bool has_parcels_ = false;  ///< true if a lane has any
};

}  // namespace orrery::replication
