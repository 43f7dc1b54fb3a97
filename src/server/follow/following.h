#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "orrery/base/status.h"
#include "orrery/runtime/timers.h"
#include "server/context/loop_context.h"
#include "server/follow/records.h"

namespace orrery::server {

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

  struct Hooks {
    /// Runs a command that the node answers itself. Calls done in a later task.
    std::function<void(const CommandEntry& entry, commands::Args args, CommandRunner::Done done)> run_on_node;
    /// Runs the task later, for the Following of each loop.
    std::function<void(const std::function<void(Following&)>& task)> on_each_loop;
    /// Ends the blocking commands of this loop's clients with this error.
    std::function<void(const std::string& error)> fail_blocked;
  };

  Following(LoopContext* context, Hooks hooks);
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

  LoopContext& context_;
  const Hooks hooks_;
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

}  // namespace orrery::server
