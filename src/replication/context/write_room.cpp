#include "replication/context/write_room.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {
namespace {

// Ordinary deletions must work on a full disk.
constexpr uint64_t kCommandBytesMin = uint64_t{1} << 20;
// Several ticks.
constexpr uint64_t kWishUs = 1'000'000;

// A write is committed before its flush has taken its room, and before the disk is measured again.
uint64_t TicksToFlush(uint64_t room) {
  constexpr uint64_t kRoomPerTick = uint64_t{4} << 20, kTicksMax = 30;
  return ORRERY_MUTATION("room-given-back-before-the-flush") ? 0 : std::min(room / kRoomPerTick, kTicksMax);
}

}  // namespace

uint64_t WriteRoom::ForCommand(SlotId slot) const {
  const auto own = taken_.find({slot, Kind::kEvent});
  return std::max(CommandBytes(own == taken_.end() ? 0 : own->second.room), kCommandBytesMin);
}

uint64_t WriteRoom::ForTransaction() const {
  return std::max(CommandBytes(0) / 2, kCommandBytesMin);
}

uint64_t WriteRoom::CommandBytes(uint64_t own) const {
  if (node_ == nullptr || ORRERY_MUTATION("writes-of-any-size-fit")) return UINT64_MAX;
  const uint64_t room = node_->disk_room.load(std::memory_order_relaxed);
  const uint64_t others = node_->disk_room_taken.load(std::memory_order_relaxed) - own;
  const uint64_t of_peers = node_->peer_disk_room.load(std::memory_order_relaxed);
  return std::min(room - std::min(room, others), of_peers) / 7 * 2;
}

// Takes first, so that two loops cannot both get the last room.
bool WriteRoom::TryTake(Write write, uint64_t bytes) {
  const uint64_t all = SetTaken(write, RoomFor(bytes));
  if ((ORRERY_MUTATION("each-write-gets-all-room") ? RoomFor(bytes) : all) <= node_->disk_room) return true;
  SetTaken(write, 0);
  return false;
}

bool WriteRoom::TryTakeForCommand(SlotId slot, uint64_t bytes) {
  if (!ORRERY_MUTATION("commands-take-their-room-late")) TakeForEvent(slot, bytes);
  if (bytes <= ForCommand(slot)) return true;
  SetTaken({slot, Kind::kEvent}, 0);
  return false;
}

uint64_t WriteRoom::SetTaken(Write write, uint64_t room) {
  return node_->disk_room_taken += room - std::exchange(taken_[write], {room}).room;  // modulo 2^64
}

void WriteRoom::Tick(uint64_t now_us, const std::function<bool(SlotId)>& is_writing) {
  for (auto it = taken_.begin(); it != taken_.end();) {
    Taken& taken = it->second;
    taken.idle_ticks = is_writing(it->first.first) ? 0 : taken.idle_ticks + 1;
    if (taken.idle_ticks <= TicksToFlush(taken.room) || ORRERY_MUTATION("room-never-given-back")) {
      ++it;
    } else {
      node_->disk_room_taken -= taken.room;
      it = taken_.erase(it);
    }
  }
  std::erase_if(lacking_until_us_,
                [&](const auto& lack) { return now_us > lack.second && !is_writing(lack.first); });
  if (!lacking_until_us_.empty()) node_->wants_room_until_us = now_us + kWishUs;
}

}  // namespace orrery::replication
