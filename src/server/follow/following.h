#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "orrery/base/status.h"
#include "orrery/runtime/timers.h"
#include "server/follow/records.h"

namespace orrery::server {

class CommandQueue;
class Worker;
namespace follow {
class Environment;
class Follower;
}  // namespace follow

inline constexpr std::string_view kReadOnlyReplica = "READONLY You can't write against a read only replica.";

/// What one loop knows and does about REPLICAOF. The first loop also drives the node's Follower. Owned by the
/// Worker, and used on its thread.
class Following {
 public:
  using Done = std::function<void(Status)>;

  explicit Following(Worker* worker);
  ~Following();
  Following(const Following&) = delete;
  Following& operator=(const Following&) = delete;

  const follow::Order& order();
  bool is_active() { return order().is_active(); }
  bool RefusesWrites();
  /// The linking node's last report, corrected for what this node knows. REQUIRES: is_active().
  follow::Report CurrentReport();

  /// Makes the cluster follow the source. Calls done before anybody has connected to it. Unless it
  /// `replaces`, it fails with kRefused if the cluster has writes of its own.
  void Begin(const follow::Address& source, bool replaces, Done done);
  /// Cuts over. After a success, no slot runs another command of the source. Refuses an unsafe cut-over
  /// unless it is forced. REQUIRES: is_active().
  void End(bool is_forced, Done done);

 private:
  void Give(follow::Order next, const Done& done);
  void CheckOwnWrites(const Done& done);
  bool HasOwnLibraries();
  void Tick();
  void ApplyDirective();
  void OnDirectiveGiven(const Status& status);
  void Store(replication::CatalogChange change);

  Worker& worker_;
  replication::CatalogPtr catalog_;  ///< the snapshot that order_ comes from
  follow::Order order_;
  std::unique_ptr<follow::Environment> environment_;
  std::unique_ptr<follow::Follower> follower_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  bool has_read_directive_ = false;
  bool ignores_directive_ = false;
  bool refused_writes_ = false;  ///< at the last tick
  bool is_storing_ = false;
};

/// A Sentinel remembers its master's replicas for good, and keeps sending them a transaction that changes
/// their role and kills their clients. Returns why this transaction must not run, or an empty string.
std::string RefuseSentinel(Worker& worker, CommandQueue& queue);

/// The lines that replace "role:master" in INFO, and the values of master_replid and master_repl_offset.
struct ReplicaInfo {
  std::string role_lines;
  std::string replication_id;
  uint64_t offset = 0;
};
/// REQUIRES: the cluster follows a source.
ReplicaInfo DescribeReplica(Worker& worker);

}  // namespace orrery::server
