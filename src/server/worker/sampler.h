#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "orrery/runtime/task_thread.h"
#include "server/ports/node_access.h"
#include "server/process/memory_budget.h"
#include "server/process/memory_facts.h"

namespace orrery::server {

/// Facts that come from the allocator, the system and RocksDB. They take too long to read on a loop.
struct FileFacts {
  MemoryFacts memory{};
  std::map<std::string, uint64_t> store{};  ///< NodeAccess::StoreProperties()
};

/// Keeps a recent copy of the FileFacts for INFO. Any thread.
class Sampler {
 public:
  static constexpr uint64_t kTickUs = 100'000;

  /// Reads all facts now, on this thread.
  FileFacts Read(const NodeAccess& node);
  /// Has the reader renew all facts once a second, and the memory at every tick after a command.
  /// Call it every kTickUs, on one loop. commands: the number that the node has run.
  /// The reader also keeps the process within the budget: it limits the caches, and gives freed pages back to
  /// the system.
  void Tick(NodeAccess* node, uint64_t commands, const MemoryBudget& budget, runtime::TaskThread* reader);

  FileFacts Latest() const;
  /// The most memory that any sample has found allocated.
  uint64_t peak_bytes() const;

 private:
  MemoryFacts ReadMemory();
  MemoryFacts ReadAndFitCaches(NodeAccess* node, const MemoryBudget& budget);

  mutable std::mutex mutex_;  ///< guards the next two
  FileFacts latest_;
  uint64_t peak_bytes_ = 0;

  CacheFitter fitter_;  ///< used by the reader
  std::atomic<bool> is_reading_ = false;
  int ticks_since_read_ = 0;
  uint64_t commands_ = 0;
};

}  // namespace orrery::server
