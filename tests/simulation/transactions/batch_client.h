#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "orrery/commands/batch_runner.h"
#include "simulation/key_kinds.h"

namespace orrery::simulation {

/// Does for the simulated clients what a connection does for real ones: it turns their commands into batches.
///
///   MULTI a ; b ; ...    runs the commands between MULTI and EXEC
///   EVAL ...             as in Redis
///   CAS key other        increments the key with WATCH, GET and SET, and sets the other key in the same
///   EXEC.
///                        Replies with the new value, or with a null array if the key has changed.
class BatchClient {
 public:
  using Done = commands::Dispatcher::Done;

  BatchClient(commands::Dispatcher* dispatcher, const commands::ScriptHost* host)
      : dispatcher_(*dispatcher), runner_(dispatcher, host) {}

  static bool Handles(const Command& command);
  void Run(const Command& command, Done done);

 private:
  void ReadAndSet(const commands::WatchedKey& watched, const std::string& other, const Done& done);

  commands::Dispatcher& dispatcher_;
  commands::BatchRunner runner_;
};

Command Multi(const std::vector<Command>& statements);
/// The commands of a MULTI, or else the command itself.
std::vector<Command> StatementsOf(const Command& command);
/// The elements of an array reply, each as a complete reply.
std::vector<std::string> ElementsOfReply(std::string_view reply);
/// The number in an integer or bulk reply; 0 for null.
int64_t NumberInReply(std::string_view reply);

}  // namespace orrery::simulation
