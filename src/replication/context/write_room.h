#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "orrery/base/slot.h"
#include "orrery/replication/eviction.h"

namespace orrery::replication {

/// Keeps large writes from filling the disk before the reserve stops the writers. A large event or merge
/// first takes its room from what the node has, and gives it back when it is written. Without room, a command
/// is refused, and a home stays behind in that slot. One per loop.
class WriteRoom {
 public:
  /// Sets no limit.
  WriteRoom() = default;
  /// node: may be null, which sets no limit. Writes of up to small_bytes take no room.
  WriteRoom(NodeFill* node, uint64_t small_bytes) : node_(node), small_bytes_(small_bytes) {}

  bool IsLarge(uint64_t bytes) const { return bytes > small_bytes_ && node_ != nullptr; }
  /// The most bytes that a command may write. Less than would fit now, because the room may shrink
  /// until all homes have it.
  uint64_t ForCommand(SlotId slot) const;
  /// Half as much, because the commit record holds a second copy.
  uint64_t ForTransaction() const;

  /// Takes the room for an event of this size, in place of the slot's earlier event.
  void TakeForEvent(SlotId slot, uint64_t bytes) {
    if (IsLarge(bytes)) SetTaken({slot, Kind::kEvent}, RoomFor(bytes));
  }
  /// The same, but returns false and takes nothing if the node lacks the room. REQUIRES: IsLarge(bytes).
  bool TryTakeForEvent(SlotId slot, uint64_t bytes) { return TryTake({slot, Kind::kEvent}, bytes); }
  /// The same, with the limit of ForCommand.
  bool TryTakeForCommand(SlotId slot, uint64_t bytes);
  /// bytes: all that the merge has brought so far. The slot may write an event meanwhile.
  bool TryTakeForMerge(SlotId slot, uint64_t bytes) {
    return !IsLarge(bytes) || TryTake({slot, Kind::kMerge}, bytes);
  }
  bool HasRoomFor(uint64_t bytes) const {
    return !IsLarge(bytes) || node_->disk_room_taken + RoomFor(bytes) <= node_->disk_room;
  }
  /// As far as those that have their reserve have reported.
  bool HavePeersRoomFor(uint64_t bytes) const {
    return !IsLarge(bytes) || RoomFor(bytes) <= node_->peer_disk_room;
  }

  /// The slot stays behind for lack of room. It counts as lacking until then, or until EndLack.
  void NoteLack(SlotId slot, uint64_t until_us) { lacking_until_us_[slot] = until_us; }
  void EndLack(SlotId slot) { lacking_until_us_.erase(slot); }
  bool Lacks(SlotId slot) const { return lacking_until_us_.contains(slot); }
  size_t lacking_slots() const { return lacking_until_us_.size(); }

  /// Gives back the room of the slots that have ended their writes. While a slot lacks room, asks the node to
  /// free the space of deleted data.
  void Tick(uint64_t now_us, const std::function<bool(SlotId)>& is_writing);

 private:
  enum class Kind : uint8_t { kEvent, kMerge };
  using Write = std::pair<SlotId, Kind>;
  struct Taken {
    uint64_t room = 0;
    uint64_t idle_ticks = 0;  ///< since the slot has written
  };

  /// A large write is stored as pieces and then as rows, or in the log and then in a table file.
  static uint64_t RoomFor(uint64_t bytes) { return bytes / 2 * 5; }

  bool TryTake(Write write, uint64_t bytes);
  /// Returns what the whole node has taken now.
  uint64_t SetTaken(Write write, uint64_t room);
  /// own: the part of the taken room that counts as free.
  uint64_t CommandBytes(uint64_t own) const;

  NodeFill* node_ = nullptr;
  uint64_t small_bytes_ = 0;
  std::map<Write, Taken> taken_;
  std::map<SlotId, uint64_t> lacking_until_us_;
};

}  // namespace orrery::replication
