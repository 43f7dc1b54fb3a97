#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orrery/base/status.h"
#include "orrery/storage/disk_space.h"
#include "orrery/storage/rocks_database.h"

namespace orrery::server {

/// The space on a node's disk. Used on the first loop.
class DiskRoom {
 public:
  virtual ~DiskRoom() = default;

  /// Returns nothing if the disk does not tell. It then counts as having room.
  virtual std::optional<storage::DiskSpace> Measure() = 0;
  /// How much of the disk the node's data takes.
  virtual uint64_t OwnBytes() = 0;
  /// Makes and deletes the file that keeps enough space for a start.
  virtual void KeepSpare(const storage::DiskSpace& space) = 0;
  virtual void ReleaseSpare() = 0;
  /// Tries to write and sync a small file.
  virtual bool TakesWrites() = 0;
};

/// Where a node keeps its data: RocksDB in a directory, or the simulation's memory. Any thread, unless noted.
/// Outlives the node.
class Disk : public DiskRoom {
 public:
  /// Opens the store of one loop.
  virtual std::unique_ptr<storage::RowStore> OpenStore(storage::RowStoreOptions options) = 0;

  // RocksDatabase describes these.
  virtual bool IsBehind() = 0;
  virtual void SetShortOfRoom(bool is_short) = 0;
  virtual void SetDataLimit(uint64_t bytes) = 0;
  virtual void SetScrub(const storage::ScrubOptions& options) = 0;
  virtual std::map<std::string, uint64_t> Properties() = 0;
  virtual std::map<std::string, uint64_t> Counters() = 0;
  virtual Status Flush() = 0;
  virtual bool CompactSoon() = 0;
  virtual storage::CompactionRequests Compactions() = 0;

  /// See NodeAccess::LimitCaches. A simulated disk has no such cache.
  virtual void LimitBlockCache(uint64_t /*bytes*/) {}

  /// Makes a copy of the committed data under this name, in the background. Calls done on any thread.
  virtual void Checkpoint(const std::string& name, std::function<void(const Status&)> done) = 0;
  /// Makes the next node begin on an empty disk. Durable when it returns.
  virtual Status MarkForReset() = 0;
};

}  // namespace orrery::server
