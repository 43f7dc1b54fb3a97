#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/runtime/task_thread.h"
#include "orrery/runtime/uv/loop.h"
#include "server/clients/client_memory.h"
#include "server/config/config.h"
#include "server/messages/read_slots.h"
#include "server/metrics/latency_monitor.h"
#include "server/metrics/sampler.h"
#include "server/metrics/slowlog.h"
#include "server/process/log.h"
#include "server/scripts/script_cache.h"

namespace orrery::server {

class Worker;

/// Checkpoint status for SAVE, BGSAVE, LASTSAVE and INFO.
struct CheckpointState {
  std::mutex mutex;
  bool in_progress = false;
  bool shutdown_follows = false;  ///< a SHUTDOWN SAVE is waiting and has not been aborted
  bool last_ok = true;
  uint64_t last_save_s = 0;
  uint64_t started_us = 0;
  int64_t last_duration_s = -1;
  uint64_t saves = 0;
};

/// State shared by a server's loops. Each field is a constant pointer, an atomic, or guarded by a lock that
/// only rare commands take. Owned by the Server; outlives its workers.
struct ServerState {
  explicit ServerState(uint64_t unread_max) : client_memory(unread_max) {}

  ConfigStore* config = nullptr;
  Log* log = nullptr;
  std::vector<std::unique_ptr<Worker>> workers;
  uint16_t port = 0;

  uint64_t started_us = 0;
  uint64_t started_wall_ms = 0;
  std::string executable;  ///< its path
  std::string run_id;      ///< 40 hexadecimal digits, new at every start
  uint64_t startup_memory_bytes = 0;

  std::atomic<uint32_t> client_count{0};
  ClientMemory client_memory;
  std::atomic<uint64_t> tracked_keys{0};             ///< in the tracking tables of all loops
  ReadSlots read_slots;                              ///< while a client of this node listens to a prefix
  std::atomic<uint64_t> next_foreign_warning_us{0};  ///< rate-limits warnings about HTTP connections
  Slowlog slowlog;
  LatencyMonitor latency;
  Sampler sampler;
  CheckpointState checkpoint;
  ScriptCache script_cache;

  std::mutex blocked_mutex;
  std::set<NodeId> blocked_links;  ///< DEBUG LINK DROP

  /// Any thread; see Server::BeginShutdown. kNow does not wait for commands in flight.
  enum class Shutdown : uint8_t { kGraceful, kNow };
  std::function<void(Shutdown)> begin_shutdown;

  /// The index of the worker that serves the client.
  size_t WorkerOf(uint64_t client_id) const { return client_id % workers.size(); }
  /// Runs the function on that worker's loop, later.
  void Post(size_t index, std::function<void(Worker&)> task);
  void PostAll(const std::function<void(Worker&)>& task);

  /// Asks every loop, and hands the answers, in the loops' order, to done() on the asking loop.
  template <typename T>
  void Gather(Worker& asking, std::function<T(Worker&)> ask, std::function<void(std::vector<T>)> done);

  /// Runs read() on a thread that may wait for files, then done() with its result on the asking loop.
  template <typename T>
  void ReadAside(Worker& asking, std::function<T()> read, std::function<void(T)> done);

  runtime::TaskThread reader;  ///< runs ReadAside; declared last because its tasks use the fields above
};

}  // namespace orrery::server
