#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "orrery/replication/cluster_view.h"
#include "orrery/storage/disk_space.h"
#include "server/node/node_access.h"

namespace orrery::server {

/// Decides what the free space of a node's disk means: when the disk is full, and when a node whose disk has
/// failed may start again (docs/operate/production.md). The caller supplies the time. Used on the first loop,
/// except for facts().
class DiskWatch {
 public:
  struct Hooks {
    /// Returns nothing if the disk does not tell. It then counts as having room.
    std::function<std::optional<storage::DiskSpace>()> measure;
    /// How much of the disk the node's data takes.
    std::function<uint64_t()> own_bytes;
    std::function<void(const storage::DiskSpace&)> keep_spare;
    std::function<void()> release_spare;
    /// Tries to write and sync a small file.
    std::function<bool()> takes_writes;
    std::function<void(const std::string&)> log;
  };

  explicit DiskWatch(Hooks hooks) : hooks_(std::move(hooks)) {}

  /// Measures the disk and updates the state. Returns the time until the next call.
  uint64_t Look(const Config& config);
  /// A commit has failed. The state is kFailed from now on.
  void OnFailed(uint64_t now_us);
  /// Whether a new incarnation should take over from this failed one. Call it about once a second.
  bool MayStartAgain(const replication::ClusterView& view, uint64_t now_us);

  replication::DiskState state() const { return state_.load(std::memory_order_relaxed); }
  /// As of the last Look. Thread-safe.
  DiskFacts facts() const { return {state(), total_bytes_, free_bytes_, reserve_bytes_}; }

 private:
  replication::DiskState WhoFills(const storage::DiskSpace& disk) const;
  void Enter(replication::DiskState state);

  const Hooks hooks_;
  std::atomic<replication::DiskState> state_ = replication::DiskState::kOk;
  std::atomic<uint64_t> total_bytes_ = 0;
  std::atomic<uint64_t> free_bytes_ = 0;
  std::atomic<uint64_t> reserve_bytes_ = 0;
  bool has_spare_ = false;
  uint64_t failed_us_ = 0;
};

/// The hooks for a real directory, except own_bytes and log.
DiskWatch::Hooks DiskHooksFor(const std::string& dir);
/// Call this before opening the database. Gives up the spare file if the disk is too full for a start.
void MakeRoomToStart(const std::string& dir);

}  // namespace orrery::server
