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
#include "server/clients/client_list.h"
#include "server/context/loop_context.h"
#include "server/metrics/traffic_history.h"
#include "server/pushes/tracking_table.h"
#include "server/scripts/script_cache.h"
#include "server/worker/sampler.h"

namespace orrery::server {

class FileExporter;
class Worker;

/// For SAVE, BGSAVE, LASTSAVE and INFO.
struct SaveState {
  std::mutex mutex;
  bool in_progress = false;
  std::set<uint64_t> waiting_shutdowns;  ///< the clients whose SHUTDOWN SAVE has not been aborted
  bool last_ok = true;
  uint64_t last_save_s = 0;
  uint64_t started_us = 0;
  int64_t last_duration_s = -1;
  uint64_t saves = 0;
};

/// State shared by a server's loops. Each field is a constant pointer, an atomic, or guarded by a lock that
/// only rare commands take. Owned by the Server; outlives its workers.
struct ServerState : ServerContext {
  ServerState(size_t loops, uint64_t unread_max);

  std::vector<std::unique_ptr<Worker>> workers;

  uint64_t started_us = 0;
  uint64_t started_wall_ms = 0;
  std::string executable;  ///< its path
  std::string run_id;      ///< 40 hexadecimal digits, new at every start
  uint64_t startup_memory_bytes = 0;

  AllClients clients;
  AllTracking tracking;
  Sampler sampler;
  SaveState save;
  FileExporter* dump_exporter = nullptr;  ///< used on the first loop; null on a simulated machine
  ScriptCache script_cache;

  // For the console.
  TrafficHistory traffic;
  std::atomic<uint64_t> watched_until_us = 0;  ///< on the monotonic clock
  std::atomic<size_t> lookups = 0;             ///< of keys, in flight

  std::mutex blocked_mutex;
  std::set<NodeId> blocked_links;  ///< DEBUG LINK DROP

  /// Any thread; see Server::BeginShutdown. kNow does not wait for commands in flight.
  enum class Shutdown : uint8_t { kGraceful, kNow };
  std::function<void(Shutdown)> begin_shutdown;
  bool stop_ends_process = false;

  /// Runs the function on the loop of the worker with this index, later.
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
