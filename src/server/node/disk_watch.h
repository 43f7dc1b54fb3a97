#pragma once

#include <atomic>
#include <cstdint>

#include "orrery/replication/cluster_view.h"
#include "server/node/disk.h"
#include "server/ports/node_access.h"
#include "server/process/log.h"

namespace orrery::server {

/// Decides what the free space of a node's disk means: when the disk is full, and when a node whose disk has
/// failed may start again (docs/operate/production.md). The caller supplies the time. Used on the first loop,
/// except for facts().
class DiskWatch {
 public:
  DiskWatch(DiskRoom* room, Log* log) : room_(*room), log_(*log) {}

  /// Measures the disk and updates the state. Returns the time until the next call.
  uint64_t Look(const Config& config);
  /// A commit has failed. The state is kFailed from now on.
  void OnFailed(uint64_t now_us);
  /// Whether a new incarnation should take over from this failed one. Call it about once a second.
  bool MayStartAgain(const replication::ClusterView& view, uint64_t now_us);
  /// Says whether clients' writes must wait for slow disks. Returns whether that has changed.
  bool HoldWrites(bool holds, uint64_t now_us);

  /// As of the last Look. UINT64_MAX if the reserve is turned off, or the disk cannot be measured.
  uint64_t RoomForLargeWrites() const;
  replication::DiskState state() const { return state_.load(std::memory_order_relaxed); }
  /// As of the last Look. Thread-safe.
  DiskFacts facts() const {
    return {state(), total_bytes_, free_bytes_, reserve_bytes_, holds_writes_, write_holds_};
  }

 private:
  replication::DiskState WhoFills(const storage::DiskSpace& disk) const;
  void Enter(replication::DiskState state);

  DiskRoom& room_;
  Log& log_;
  std::atomic<replication::DiskState> state_ = replication::DiskState::kOk;
  std::atomic<uint64_t> total_bytes_ = 0;
  std::atomic<uint64_t> free_bytes_ = 0;
  std::atomic<uint64_t> reserve_bytes_ = 0;
  std::atomic<bool> holds_writes_ = false;
  std::atomic<uint64_t> write_holds_ = 0;
  uint64_t next_warning_us_ = 0;
  bool has_spare_ = false;
  uint64_t failed_us_ = 0;
};

}  // namespace orrery::server
