#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orrery/resp/reply_scanner.h"
#include "server/ports/command_runner.h"

namespace orrery::server {

/// The scripts and transactions that one client has sent in a row, and that have no reply yet. Each sees what
/// the earlier ones did. Confined scripts of different slots cannot affect each other, so they run side by
/// side, and may overtake each other. All others queue up. Neighbours of one kind that use the same slots run
/// as one batch, so that they share its round trips and its commit. Owned by the client's session, and by the
/// callback of the running batch.
class BatchPipeline : public std::enable_shared_from_this<BatchPipeline> {
 public:
  /// Returns true if CLIENT PAUSE holds such a batch back now. It then calls `retry` when the pause ends.
  using AwaitPause = std::function<bool(bool may_write, std::function<void()> retry)>;

  /// Returns the reply for a script or transaction that may no longer run, or else an empty string. A pause
  /// may last long, so the pipeline asks this after one.
  using Recheck = std::function<std::string(std::vector<commands::Statement>* statements, bool is_exec)>;

  /// written: see Batch.
  BatchPipeline(CommandRunner* runner, std::bitset<kSlotCount>* written, AwaitPause await_pause,
                Recheck recheck)
      : runner_(*runner),
        written_(written),
        await_pause_(std::move(await_pause)),
        recheck_(std::move(recheck)) {}

  bool empty() const { return queue_.empty() && side_by_side_.empty() && !is_delayed_; }
  bool is_full() const { return queue_.size() + side_by_side_.size() >= 2 * kGroupMax; }
  /// Calls done as CommandRunner::RunBatch does. may_overlap is only for ConfinedScripts.
  /// REQUIRES: all in the pipeline have the same caller.
  void AddScript(commands::Statement statement, bool may_overlap, const Caller& caller,
                 CommandRunner::Done done);
  /// The same for the commands of an EXEC. REQUIRES: none of them is a script.
  void AddTransaction(std::vector<commands::Statement> statements, const Caller& caller,
                      CommandRunner::Done done);
  /// For a `done` that needs more turns: its member counts as unanswered until EndDelay, and the next
  /// one waits. REQUIRES: the member is a transaction, and its `done` has been called.
  void Delay() { is_delayed_ = true; }
  void EndDelay(const std::function<void()>& answer);
  /// The client is gone, so what has not started gets an empty reply instead, unless a later script has
  /// overtaken it.
  void Abandon() { is_abandoned_ = !empty(); }

 private:
  /// A longer batch would keep other clients from its slots for too long.
  static constexpr size_t kGroupMax = 32;

  /// A script or a transaction.
  struct Member {
    std::vector<commands::Statement> statements;
    CommandRunner::Done done;
    bool is_exec = false;
    std::optional<SlotId> confined_to = {};
    uint64_t number = 0;     ///< in the order of arrival
    std::string error = {};  ///< the reply, if it was killed with its group or refused after a pause
  };

  /// The reply to a batch of several members, while they get their parts of it.
  struct SharedReply {
    explicit SharedReply(std::string reply) : bytes(std::move(reply)) {}

    const std::string bytes;
    resp::ElementWalker elements{bytes, resp::kNoReplyLimits};
    size_t members = 0;  ///< that wait for theirs
  };

  void Enqueue(Member member, const Caller& caller);
  size_t CountConfined() const;
  bool IsBatchBetter(size_t confined) const;
  std::deque<Member>::iterator FindNextBesideOthers();
  void NoteOvertaken(uint64_t number, size_t first_waiting);
  void RunBesideOthers(const std::deque<Member>::iterator& next);
  void GatherSlotOfFirst();
  size_t GroupSize() const;
  bool GroupMayWrite(size_t count) const;
  void ResumeAfterPause();
  void RunNext();
  void RunGroup();
  bool AwaitsPause(bool may_write);
  void OnReply(size_t count, std::string reply);
  void AnswerFromSharedReply();
  void OnGroupFailed(size_t count, const std::string& error);
  void AnswerFirst(std::string reply);

  CommandRunner& runner_;
  std::bitset<kSlotCount>* const written_;
  const AwaitPause await_pause_;
  const Recheck recheck_;
  Caller caller_;
  std::vector<SlotId> side_by_side_;  ///< the slots of the confined scripts that are running
  std::deque<Member> queue_;          ///< all other kinds wait until those have ended
  size_t singles_ = 0;  ///< how many of the first members run one by one, because their group has failed
  uint64_t arrivals_ = 0;
  uint64_t last_overtaken_ = 0;  ///< a Member::number
  commands::BatchFailure failure_;
  std::optional<SharedReply> shared_;
  bool is_delayed_ = false;
  bool is_running_ = false;
  bool is_abandoned_ = false;
};

}  // namespace orrery::server
