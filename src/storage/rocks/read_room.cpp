#include "storage/rocks/read_room.h"

#include <cstdint>
#include <utility>

namespace orrery::storage {

ReadRoom::Claim::Claim(std::shared_ptr<ReadRoom> room) : room_(std::move(room)) {
  const std::lock_guard lock(room_->mutex_);
  bytes_ = room_->claims_.insert(room_->claims_.end(), 0);
}

ReadRoom::Claim::~Claim() {
  const std::lock_guard lock(room_->mutex_);
  room_->bytes_ -= *bytes_;
  room_->claims_.erase(bytes_);
  room_->has_shrunk_.notify_all();
}

bool ReadRoom::Claim::HasRoomLocked() const {
  constexpr size_t kSmallClaimsPerRoom = 64;
  return *bytes_ < room_->bytes_max_ / kSmallClaimsPerRoom || room_->bytes_ < room_->bytes_max_ ||
         bytes_ == room_->claims_.begin();
}

bool ReadRoom::Claim::HasRoom() const {
  const std::lock_guard lock(room_->mutex_);
  return HasRoomLocked();
}

void ReadRoom::Claim::AwaitRoom() const {
  std::unique_lock lock(room_->mutex_);
  room_->has_shrunk_.wait(lock, [this] { return HasRoomLocked(); });
}

void ReadRoom::Claim::Add(size_t bytes) {
  const std::lock_guard lock(room_->mutex_);
  *bytes_ += bytes;
  room_->bytes_ += bytes;
}

void ReadRoom::Lift() {
  const std::lock_guard lock(mutex_);
  bytes_max_ = SIZE_MAX;
  has_shrunk_.notify_all();
}

}  // namespace orrery::storage
