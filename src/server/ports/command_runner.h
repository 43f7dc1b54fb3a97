#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "orrery/commands/batch_runner.h"
#include "orrery/commands/blocked_call.h"
#include "orrery/commands/command.h"
#include "orrery/commands/replay.h"
#include "server/ports/face.h"

namespace orrery::server {

/// The client on whose behalf a command runs.
struct Caller : commands::SessionOptions {
  bool is_cluster_client = false;  ///< understands MOVED
  Face face = Face::kShared;
  bool uses_tls = false;
  uint64_t client_id = 0;
  /// Lets the connection interrupt a blocking command. Null for other commands.
  std::shared_ptr<commands::BlockedCall> blocked = {};
  SharedStringsPtr shared_args = {};           ///< see Dispatcher::Dispatch
  std::optional<SlotId> slot_of_one_key = {};  ///< likewise
};

/// Runs the commands that touch keys, which the server does not answer itself. One per loop, used on its
/// thread. Must outlive the server's connections.
class CommandRunner {
 public:
  using Done = std::function<void(std::string reply)>;

  virtual ~CommandRunner() = default;
  /// Calls done exactly once with a complete RESP reply, on this loop and after Run has returned. args must
  /// stay valid only until Run returns. Commands from one caller for one slot run in order.
  /// REQUIRES: args resolve to `command` and satisfy its arity.
  virtual void Run(const commands::CommandSpec& command, std::span<const std::string_view> args,
                   const Caller& caller, Done done) = 0;
  /// These call done as Run does. commands::BatchRunner describes the replies.
  virtual void RunBatch(commands::Batch batch, const Caller& caller, Done done) = 0;
  virtual void Watch(std::string_view key, const Caller& caller, Done done) = 0;
  /// See commands::Replay.
  virtual void Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
                      commands::ReplayDone done) = 0;

  /// The runner provides the engine, and the server sets the other fields.
  virtual commands::ScriptHost& script_host() = 0;
  virtual std::list<commands::RunningScript>& running_scripts() = 0;
};

}  // namespace orrery::server
