#pragma once

#include <functional>
#include <memory>

#include "orrery/base/status.h"
#include "server/config/config.h"
#include "server/process/log.h"

namespace orrery::server {

/// Why Node::Run returned.
enum class NodeEnd {
  kStopped,         ///< it was shut down, and everything is on disk
  kNewIncarnation,  ///< it needs a new incarnation: its disk works again, or a peer knows a later one
  kReset,           ///< CLUSTER RESET: a new node starts in the same directory, after it is wiped
};

/// Where a node comes from.
enum class NodeOrigin {
  kProcess,   ///< the process has just started: the configuration lists the seeds
  kReset,     ///< it was reset when it was alone: it does not dial seeds, and serves alone
  kTakenOut,  ///< it was reset after it had left a cluster: it serves nothing until CLUSTER MEET
};

/// A whole node on libuv and RocksDB: loops, store, links, shards and clients. Create, run and destroy it on
/// the main thread. Each incarnation is a new Node in the same directory.
class Node {
 public:
  /// Opens the store, takes a new incarnation, and binds both ports. After an error, log it and exit.
  static Result<std::unique_ptr<Node>> Open(ConfigStore* config, Log* log, NodeOrigin origin);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  /// Serves until it is shut down (SIGTERM, SIGINT, SHUTDOWN), is reset, or needs a new incarnation.
  NodeEnd Run();
  /// After Run: the origin of the next node in this process.
  NodeOrigin next_origin() const;

 private:
  struct Impl;
  explicit Node(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace orrery::server
