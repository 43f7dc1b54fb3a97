#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "orrery/base/status.h"
#include "orrery/messaging/bus.h"
#include "orrery/runtime/uv/loop.h"
#include "server/clients/command_runner.h"
#include "server/config/config.h"
#include "server/node/node_access.h"
#include "server/process/log.h"

namespace orrery::server {

/// The parts that one loop provides to the server. They must outlive the Server and must not call back after
/// it is destroyed, because commands in flight point to their connections.
struct LoopParts {
  runtime::UvLoop* loop = nullptr;
  CommandRunner* runner = nullptr;
  NodeAccess* node = nullptr;
  messaging::Bus* bus = nullptr;
};

struct ServerOptions {
  ConfigStore* config = nullptr;
  Log* log = nullptr;
  std::vector<LoopParts> loops;
  /// Called once, on the first loop, when every client has been answered after SHUTDOWN, BeginShutdown() or
  /// CloseClients(). The owner must still sync the store, notify the peers and stop the loops.
  std::function<void()> on_stopped;
  /// See ClientMemory. 0: half of the memory that the process may use.
  uint64_t unread_bytes_max = 0;
};

/// The client side of a node: listens, spreads connections over the loops, and answers. The first loop
/// accepts sockets and assigns them round-robin. After that, a connection stays on its loop.
///
/// main creates it before the loop threads start and destroys it after joining them. Each method documents
/// its own threading rules.
class Server {
 public:
  explicit Server(ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Binds every address of `bind`. Before the loops run, or on the first loop. kIoError with the address and
  /// reason.
  Status Listen();
  /// The port that clients connect to; the system's choice if the setting is 0. After Listen().
  uint16_t port() const;

  /// Stops accepting connections, gives commands in flight up to shutdown-timeout to finish, closes the
  /// connections, then calls on_stopped. Idempotent and thread-safe.
  void BeginShutdown();
  /// Like BeginShutdown, but the process will continue with another Server. A shutdown can still be requested
  /// in the meantime. Thread-safe.
  void CloseClients();
  /// Whether a client or BeginShutdown() has asked for a shutdown. Any thread.
  bool is_shutting_down() const;

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace orrery::server
