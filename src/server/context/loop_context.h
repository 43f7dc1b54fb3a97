#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "orrery/messaging/bus.h"
#include "orrery/runtime/event_loop.h"
#include "orrery/runtime/stream.h"
#include "server/config/config.h"
#include "server/metrics/hot_keys.h"
#include "server/metrics/latency_monitor.h"
#include "server/metrics/metrics.h"
#include "server/metrics/slowlog.h"
#include "server/ports/command_runner.h"
#include "server/ports/node_access.h"
#include "server/process/log.h"
#include "server/session/command_index.h"
#include "server/users/acl_log.h"
#include "server/users/user_table.h"

namespace orrery::server {

/// The parts that one loop provides to the server. They must outlive the Server and must not call back after
/// it is destroyed, because commands in flight point to their connections.
struct LoopParts {
  runtime::EventLoop* loop = nullptr;
  CommandRunner* runner = nullptr;
  NodeAccess* node = nullptr;
  messaging::Bus* bus = nullptr;
  /// Connects to another server, for REPLICAOF and MIGRATE. The handler learns the result later.
  std::function<std::unique_ptr<runtime::Stream>(const std::string& host, uint16_t port,
                                                 runtime::StreamHandler& handler)>
      connect = nullptr;
};

/// What all loops of a server share. Each field is constant while the loops run, or thread-safe.
struct ServerContext {
  explicit ServerContext(size_t loops) : hot_keys(loops) {}

  ConfigStore* config = nullptr;
  Log* log = nullptr;
  const CommandIndex* commands = nullptr;
  const CommandIndex* sentinel_commands = nullptr;  ///< null if no client can have the Sentinel face
  uint16_t port = 0;
  Slowlog slowlog;
  Slowlog large_requests;
  Slowlog large_replies;
  AclLog acl_log;
  LatencyMonitor latency;
  HotKeys hot_keys;
};

/// What all parts of one loop share. Used on that loop's thread; any thread may read the metrics.
class LoopContext {
 public:
  LoopContext(ServerContext* server, size_t index, LoopParts parts)
      : server_(*server),
        index_(index),
        parts_(std::move(parts)),
        config_(server->config->Get()),
        users_(*parts_.node->Catalog(), config_),
        sentinel_users_(UserTable::OfPassword(config_->sentinel_password)),
        metrics_(
            (server->sentinel_commands != nullptr ? server->sentinel_commands : server->commands)->id_end()) {
  }
  LoopContext(const LoopContext&) = delete;
  LoopContext& operator=(const LoopContext&) = delete;

  size_t index() const { return index_; }
  ServerContext& server() const { return server_; }
  Log& log() const { return *server_.log; }
  const CommandIndex& commands() const { return *server_.commands; }
  const CommandIndex& commands(Face face) const {
    return face == Face::kSentinel ? *server_.sentinel_commands : commands();
  }

  const LoopParts& parts() const { return parts_; }
  runtime::EventLoop& loop() const { return *parts_.loop; }
  CommandRunner& runner() const { return *parts_.runner; }
  NodeAccess& node() const { return *parts_.node; }
  messaging::Bus& bus() const { return *parts_.bus; }

  /// This loop's copy of the settings.
  const Config& config() const { return *config_; }
  const ConfigPtr& config_ptr() const { return config_; }
  const UserTable& users() const { return users_; }
  /// The Sentinel face knows none of the cluster's users, only its own password.
  const UserTable& users(Face face) const { return TraitsOf(face).has_users ? users_ : sentinel_users_; }
  LoopMetrics& metrics() { return metrics_; }

 protected:
  ~LoopContext() = default;
  void ReplaceConfig(ConfigPtr config) {
    if (config->sentinel_password != config_->sentinel_password)
      sentinel_users_ = UserTable::OfPassword(config->sentinel_password);
    config_ = std::move(config);
  }
  /// Returns false if no user can have changed.
  bool RefreshUsers() { return users_.Refresh(*node().Catalog(), config_); }

 private:
  ServerContext& server_;
  const size_t index_;
  const LoopParts parts_;
  ConfigPtr config_;
  UserTable users_;
  UserTable sentinel_users_;
  LoopMetrics metrics_;
};

}  // namespace orrery::server
