#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orrery/runtime/transport.h"
#include "replication/protocol/messages.h"

namespace orrery::replication {

struct PieceSizes {
  size_t whole_bytes_max = 128 << 10;  ///< a larger value travels in pieces
  size_t piece_bytes = 512 << 10;      ///< on a link that keeps up
  size_t unacknowledged_max = 8;       ///< the window, in whole pieces
  /// If more waits, pieces leave without acknowledgements. The link then applies its own limit.
  size_t waiting_bytes_max = size_t{2} << 30;
  /// If more replies wait behind the message that is on its way, the lane is backed up.
  size_t backed_up_bytes = 256 << 20;
  size_t piece_bytes_min = 8 << 10;  ///< at first, and on a slow link
};

/// The bytes that travel in pieces. They may lie in several places.
class LongValue {
 public:
  LongValue() = default;
  explicit LongValue(std::vector<SharedBytes> parts);

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t taken() const { return taken_; }
  /// Returns the next bytes. They are in *buffer if they span several parts. REQUIRES: some are left.
  std::string_view Take(size_t bytes_max, std::string* buffer);

 private:
  std::string_view TakeFromOnePart(size_t bytes_max);

  std::vector<SharedBytes> parts_;  ///< without what was taken
  size_t next_ = 0;
  size_t size_ = 0;
  size_t taken_ = 0;
};

/// One message in a SlowLane.
struct Parcel {
  /// These take the message's value out of it. REQUIRES: HasSeparableValue.
  static Parcel Split(SlotId slot, const Message& message);
  static Parcel SplitReply(SlotId slot, ForwardReplyMessage&& reply);
  static Parcel Whole(SlotId slot, const Message& message);

  SlotId slot = 0;
  std::string frame;
  LongValue value = {};    ///< empty if the frame has all of the message
  size_t reply_bytes = 0;  ///< the size of that value, if it is a reply
  /// A request whose age begins only when its last byte leaves. Otherwise the peer would give back all that
  /// have waited in a long line, and they would make the line just as long again.
  bool stays_young = false;
  uint64_t lined_up_tick = 0;
};

/// True for requests, events and hints.
bool HasSeparableValue(const Message& message);
/// Undoes the split. Returns false if the frame is malformed, or if the value does not fit its message.
[[nodiscard]] bool JoinParcel(std::string_view frame, std::string value, Message* message);

/// Sends long messages to one peer in pieces, so that they do not hold up the link
/// (docs/internals/peer-protocol.md). A slot's messages stay in order, but other slots overtake a long
/// message. Owned by the Outbox; it ends with its link.
class SlowLane {
 public:
  SlowLane(const PieceSizes& sizes, uint16_t loop, runtime::Transport* transport, NodeId peer)
      : sizes_(sizes), loop_(loop), transport_(*transport), peer_(peer) {}

  bool empty() const { return counts_.empty(); }
  bool is_backed_up() const;
  /// Whether the slot's next message must take this lane.
  bool Has(SlotId slot) const { return counts_.contains(slot); }
  /// How many parcels have come, and how many of them have gone.
  uint64_t added() const { return added_; }
  uint64_t gone() const { return added_ - now_.size() - durable_.size() - line_.size(); }
  /// The parcel waits for Release.
  void Add(Parcel parcel, bool is_durable);
  /// Drops unreleased parcels that wait for the commit.
  void DropDurableIf(const std::function<bool(const Parcel&)>& condition);
  /// Puts parcels in line, and sends what may leave. frame_start: from BeginFrame.
  void Release(bool durable_ones, const std::string& frame_start);

  /// The slot's requests are no longer awaited, so their time in line counts.
  void LetRequestsAge(SlotId slot);
  /// When the last request has left that stayed young, if one has.
  std::optional<uint64_t> renewed_ms() const { return renewed_ms_; }

  void OnAck(uint64_t number);
  /// Returns for how many ticks the first parcel has waited, or 0 if the line has not moved since the last.
  uint64_t Tick();

 private:
  size_t smallest_piece() const { return std::min(sizes_.piece_bytes_min, sizes_.piece_bytes); }
  size_t WindowOf(size_t piece_bytes) const { return sizes_.unacknowledged_max * piece_bytes; }
  bool IsLongQueue(size_t unsent_bytes) const { return unsent_bytes > WindowOf(smallest_piece()); }
  void FitPiecesToLink();
  /// The size of the next piece, or 0 if it must wait.
  size_t RoomForPiece() const;
  void Acknowledge(uint64_t number);
  uint64_t acknowledged() const { return sent_ - unacknowledged_.size(); }
  /// Returns whether it was the last of the first parcel.
  bool SendPiece(const std::string& frame_start, size_t bytes_max);
  void Renew(const std::string& frame_start, std::string* frame);
  void Uncount(const Parcel& parcel);

  const PieceSizes sizes_;
  const uint16_t loop_;
  runtime::Transport& transport_;
  const NodeId peer_;
  std::vector<Parcel> now_;
  std::vector<Parcel> durable_;
  std::deque<Parcel> line_;
  std::map<SlotId, size_t> counts_;  ///< of all these parcels
  size_t bytes_ = 0;                 ///< likewise
  size_t reply_bytes_ = 0;           ///< likewise
  uint64_t added_ = 0;
  uint64_t sent_ = 0;                  ///< pieces
  std::deque<size_t> unacknowledged_;  ///< their sizes
  size_t unacknowledged_bytes_ = 0;
  size_t piece_bytes_ = smallest_piece();
  bool has_shrunk_ = false;
  uint64_t sent_before_fit_ = 0;
  std::optional<uint64_t> renewed_ms_;
  uint64_t ticks_ = 0;
  uint64_t silent_ticks_ = 0;  ///< that pieces have waited since the last acknowledgement
};

/// Puts the pieces from one loop of a peer together.
class PieceCollector {
 public:
  /// Returns the value with its last piece. Ignores a value of which it has missed pieces.
  std::optional<std::string> Add(const PieceMessage& piece);

 private:
  std::string value_;
};

}  // namespace orrery::replication
