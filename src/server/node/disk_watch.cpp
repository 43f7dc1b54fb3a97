#include "server/node/disk_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace orrery::server {

using replication::DiskState;

namespace {

// A fast disk takes a gigabyte a second, so it is measured more often as it nears the reserve.
constexpr uint64_t kLookAtDiskUsMin = 10'000;
constexpr uint64_t kLookAtDiskUsMax = 250'000;
constexpr uint64_t kFastBytesPerUs = 1000;
// A start rewrites the states of all slots.
constexpr uint64_t kStartBytes = uint64_t{3} << 20;
// Each start disconnects the node's clients, so a node that would probably fail again does not hurry.
constexpr uint64_t kStartWithoutRoomUs = 60'000'000;

bool OthersCanServe(const replication::ClusterView& view) {
  return view.alive.size() - view.alive.count(view.self) >= std::max(view.R(), view.W());
}

}  // namespace

uint64_t DiskWatch::Look(const Config& config) {
  const std::optional<storage::DiskSpace> disk = room_.Measure();
  if (!disk) return kLookAtDiskUsMax;
  const uint64_t reserve =
      config.disk_reserve_bytes.value_or(storage::WorkingRoom(disk->total, config.write_buffer_bytes));
  total_bytes_ = disk->total;
  free_bytes_ = disk->free;
  reserve_bytes_ = reserve;
  if (state() == DiskState::kFailed) return kLookAtDiskUsMax;
  // The margin keeps the state from changing with every write.
  const uint64_t needed = state() == DiskState::kOk ? reserve : reserve + reserve / 16;
  if (disk->free < needed) {
    Enter(WhoFills(*disk));
    return kLookAtDiskUsMax;
  }
  Enter(DiskState::kOk);
  const uint64_t above = disk->free - reserve;
  if (above > 2 * storage::SpareFile::BytesFor(disk->total) && !std::exchange(has_spare_, true))
    room_.KeepSpare(*disk);
  return std::clamp(above / kFastBytesPerUs, kLookAtDiskUsMin, kLookAtDiskUsMax);
}

// The rest is for the log and the flushes of all other writes.
uint64_t DiskWatch::RoomForLargeWrites() const {
  const uint64_t free = free_bytes_, reserve = reserve_bytes_;
  return reserve == 0 ? UINT64_MAX : free - std::max(free / 8, std::min(reserve / 4, free / 2));
}

DiskState DiskWatch::WhoFills(const storage::DiskSpace& disk) const {
  return 2 * room_.OwnBytes() >= disk.total - disk.free ? DiskState::kFull : DiskState::kCrowded;
}

void DiskWatch::Enter(DiskState state) {
  if (state_.exchange(state) == state) return;
  const std::string space = fmt::format("{} MB are free, and disk-reserve is {} MB", free_bytes_.load() >> 20,
                                        reserve_bytes_.load() >> 20);
  if (state == DiskState::kOk) return log_.Warning("The disk has room again: {}", space);
  log_.Warning("{}: {}", state == DiskState::kFull ? "The disk is full" : "Other files crowd the disk",
               space);
}

bool DiskWatch::HoldWrites(bool holds, uint64_t now_us) {
  constexpr uint64_t kWarningIntervalUs = 60'000'000;
  if (holds_writes_.exchange(holds) == holds) return false;
  if (holds) ++write_holds_;
  if (holds && now_us >= next_warning_us_) {
    next_warning_us_ = now_us + kWarningIntervalUs;
    log_.Warning("The members' disks are too slow for this load: writes wait until they have caught up");
  }
  return true;
}

void DiskWatch::OnFailed(uint64_t now_us) {
  if (state_.exchange(DiskState::kFailed) != DiskState::kFailed) failed_us_ = now_us;
}

// Without room, a node is of use only for deletions. These need it if the others cannot serve, or if it has
// to shrink its own data.
bool DiskWatch::MayStartAgain(const replication::ClusterView& view, uint64_t now_us) {
  std::optional<storage::DiskSpace> disk = room_.Measure();
  if (!disk || disk->free >= std::max(reserve_bytes_.load(), kStartBytes)) return room_.TakesWrites();
  const bool must_shrink = now_us >= failed_us_ + kStartWithoutRoomUs && WhoFills(*disk) == DiskState::kFull;
  if (OthersCanServe(view) && !must_shrink) return false;
  if (disk->free < kStartBytes) {
    room_.ReleaseSpare();
    disk = room_.Measure();
  }
  return disk && disk->free >= kStartBytes && room_.TakesWrites();
}

}  // namespace orrery::server
