#pragma once

#include <bitset>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/ports/command_runner.h"

namespace orrery::server {

/// The scripts that one client has sent in a row, and that have no reply yet. Each sees what the earlier ones
/// did. Confined scripts of different slots cannot affect each other, so they run side by side. All others
/// queue up. Neighbours in the queue that use the same slots run as one transaction, so that they share its
/// round trips and its commit.
/// Owned by the client's session, and by the callback of the running scripts.
class ScriptPipeline : public std::enable_shared_from_this<ScriptPipeline> {
 public:
  /// Returns true if CLIENT PAUSE holds such scripts back now. It then calls `retry` when the pause ends.
  using AwaitPause = std::function<bool(bool may_write, std::function<void()> retry)>;

  /// written: see Batch.
  ScriptPipeline(CommandRunner* runner, std::bitset<kSlotCount>* written, AwaitPause await_pause)
      : runner_(*runner), written_(written), await_pause_(std::move(await_pause)) {}

  bool empty() const { return scripts_.empty() && side_by_side_.empty(); }
  bool is_full() const { return scripts_.size() + side_by_side_.size() >= 2 * kGroupMax; }
  /// Calls done as CommandRunner::RunBatch does. is_confined: see ConfinedScripts.
  /// REQUIRES: all scripts in the pipeline have the same caller.
  void Add(commands::Statement statement, bool is_confined, const Caller& caller, CommandRunner::Done done);
  /// The client is gone, so scripts that have not started get an empty reply instead.
  void Abandon() { is_abandoned_ = !empty(); }

 private:
  /// A longer transaction would keep other clients from its slots for too long.
  static constexpr size_t kGroupMax = 32;

  struct Script {
    commands::Statement statement;
    CommandRunner::Done done;
    std::string error = {};  ///< the reply of a script that was killed with its group
  };

  void RunBesideOthers(SlotId slot, commands::Statement statement, CommandRunner::Done done);
  size_t GroupSize() const;
  bool WaitsForPause(size_t count);
  void RunNext();
  void OnReply(size_t count, std::string reply);
  void OnGroupFailed(size_t count, const std::string& error);
  void AnswerFirst(std::string reply);

  CommandRunner& runner_;
  std::bitset<kSlotCount>* const written_;
  const AwaitPause await_pause_;
  Caller caller_;
  std::vector<SlotId> side_by_side_;  ///< the slots of the running scripts that have skipped the queue
  std::deque<Script> scripts_;        ///< the queue; it waits until those have ended
  size_t singles_ = 0;  ///< how many of the first scripts run one by one, because their group has failed
  commands::BatchFailure failure_;
  bool is_running_ = false;
  bool is_abandoned_ = false;
};

}  // namespace orrery::server
