#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orrery/runtime/stream.h"
#include "simulation/key_kinds.h"

namespace orrery::simulation {

class SimNode;

/// Makes one call over a connection of its own, in the Redis protocol. Besides Redis's commands, a call may
/// be:
///
///   MULTI a ; b ; ...    runs the commands between MULTI and EXEC
///   PIPELINE a ; b ; ... sends the commands at once, and replies with an array of their replies
///   CAS key other        increments the key with WATCH, GET and SET, and sets the other key in the same
///   EXEC.
///                        Replies with the new value, or with a null array if the key has changed.
class SimClient : public std::enable_shared_from_this<SimClient> {
 public:
  using Done = std::function<void(std::string reply)>;

  /// Calls done with the reply, unless the node refuses or closes the connection, or crashes. REQUIRES:
  /// called in a task of the node's first loop.
  static void Call(SimNode* node, uint64_t call, const Command& command, Done done);

  SimClient(SimNode* node, Command command, Done done)
      : node_(*node), command_(std::move(command)), done_(std::move(done)) {}

 private:
  class Socket;

  void Begin();
  void IncrementBoth(const std::string& value);
  /// Sends the commands at once, and passes on the last reply.
  void Ask(const std::vector<Command>& commands, Done on_reply);
  void OnBytes(const std::string& bytes);
  void Finish(std::string reply);
  void Later(std::function<void()> task);

  SimNode& node_;
  const Command command_;
  const Done done_;
  size_t loop_ = 0;
  runtime::StreamHandler* server_ = nullptr;  ///< null while there is no connection
  std::string received_;
  std::string earlier_replies_;
  size_t replies_missing_ = 0;
  Done on_reply_;
};

}  // namespace orrery::simulation
