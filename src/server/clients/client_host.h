#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "orrery/base/packed_strings.h"
#include "server/session/command_index.h"

namespace orrery::server {

class ClientConnection;

/// A command that a client has sent. Its name and its number of arguments are valid.
struct ClientCommand {
  ClientConnection& client;
  const CommandEntry& entry;
  commands::Args args;
  size_t request_bytes = 0;
  /// The multibulk request in the input buffer, if it still is there and has exactly these arguments.
  std::string_view request = {};
  /// Owns the arguments, unless a copy of them is cheap.
  const SharedStringsPtr& shared_args = kNotShared;
};

/// What becomes of a command.
enum class CheckResult : uint8_t {
  kRun,
  kJoinBatches,  ///< a command on keys runs in the client's BatchPipeline
  kWait,         ///< until its earlier replies are done, its turn has come, or ClientList::ResumePostponed
  kPaused,       ///< waits for the end of CLIENT PAUSE
  kQueued,       ///< for EXEC
  kRefused,
};

inline CheckResult WaitIf(bool must_wait) {
  return must_wait ? CheckResult::kWait : CheckResult::kRun;
}

/// All that connections need from the features above them. One per loop; outlives its connections.
class ClientHost {
 public:
  virtual ~ClientHost() = default;

  /// Called before each command, and again whenever one that waits may go on. With kRefused, sets *error to
  /// the reply without its "-".
  virtual CheckResult Check(const ClientCommand& command, std::string* error) = 0;
  /// Runs a command that has a handler or joins the batches. Returns its reply, unless the handler has
  /// deferred it. The handler may change *silent, which says that the client does not get the reply.
  virtual std::optional<std::string> RunHandler(const ClientCommand& command, bool* silent) = 0;
  /// The connection answers a command with an error and does not run it. entry is null if it is unknown.
  virtual void OnRejected(ClientConnection& client, const CommandEntry* entry) = 0;
  /// The connection has taken all commands that it can take for now.
  virtual void AfterCommands(ClientConnection& client) = 0;
  /// Ends the waiting scripts of a client that is reset or has been closed, and at most this many of its
  /// subscriptions. Returns how many these were.
  virtual size_t StopListening(ClientConnection& client, size_t subscriptions_max) = 0;
};

}  // namespace orrery::server
