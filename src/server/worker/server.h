#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/clients/connection.h"
#include "server/context/loop_context.h"

namespace orrery::server {

struct ServerState;

struct ServerOptions {
  ConfigStore* config = nullptr;
  Log* log = nullptr;
  const CommandIndex* commands = nullptr;
  const CommandIndex* sentinel_commands = nullptr;  ///< needed only for clients of the Sentinel face
  std::vector<LoopParts> loops;
  uint64_t random_seed = 0;
  /// Called once, on the first loop, when the server wants no more clients. May be empty.
  std::function<void()> on_draining;
  /// Called on the first loop when an orderly shutdown begins. The server waits for `done`, on the same loop,
  /// as it does for its clients. May be empty.
  std::function<void(std::function<void()> done)> hand_over;
  /// Called once, on the first loop, when every client has been answered after SHUTDOWN, BeginShutdown() or
  /// CloseClients(). The owner must still sync the store, notify the peers and stop the loops.
  std::function<void()> on_stopped;
  bool stop_ends_process = false;  ///< if so, the caller of SHUTDOWN stays connected until then
  /// See ClientMemory. 0: half of the memory that the process may use.
  uint64_t unread_bytes_max = 0;
};

/// The client side of a node: spreads connections over the loops, and answers. ClientPorts brings it the
/// sockets. A connection stays on its loop.
///
/// Create it before the loops run, and destroy it after they have stopped. Each method says where to call it.
class Server {
 public:
  explicit Server(ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// The port that INFO shows. Before the loops run.
  void SetPort(uint16_t port);
  /// Makes a thread read the process's memory and the store's figures regularly, for INFO. Before the loops
  /// run.
  void StartSampling();
  /// Whether a new client has to log in. Before the loops run.
  bool AsksForPassword() const;

  /// For the HTTP pages. Any thread; each field says who may use it.
  ServerState& state();

  /// Puts the current settings in force on this loop. Call it on that loop.
  void LoadConfig(size_t loop);

  /// Gives the client an id and a loop, round-robin. Returns the id, or nothing if there are maxclients
  /// already or if `has_room` is false. On the first loop.
  std::optional<uint64_t> Accept(const NewClient& client, bool has_room = true);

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
