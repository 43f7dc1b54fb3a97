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
#include "server/scripts/convoy_policy.h"
#include "server/scripts/pipeline_member.h"

namespace orrery::server {

/// The scripts and transactions that one client has sent in a row, and that have no reply yet. A few commands
/// may be between them. Each sees what the earlier ones did. *Confined* ones cannot affect each other unless
/// they share a slot, so they run side by side, and may overtake each other. Neighbouring commands overlap as
/// they do elsewhere. All others run alone.
///
/// Those that wait for the same slots run as one batch, so that they share its round trips and its commit.
/// So does a convoy (ConvoyPolicy). Owned by the client's session, and by the callbacks of what runs.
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

  bool empty() const { return unanswered_ == 0 && !is_delayed_; }
  bool is_full() const { return unanswered_ >= 2 * kGroupMax; }
  ConvoyPolicy& convoys() { return convoys_; }
  /// Calls its `done` as the CommandRunner does. REQUIRES: all in the pipeline have the same caller, and no
  /// EXEC has a script.
  void Add(PipelineMember member, const Caller& caller);
  /// For a `done` that needs more turns: its member counts as unanswered until EndDelay, and the next
  /// one waits. REQUIRES: the member is a transaction, and its `done` has been called.
  void Delay() { is_delayed_ = true; }
  void EndDelay(const std::function<void()>& answer);
  /// A later command of the client starts before all members have ended.
  void OnOvertaken() { last_effective_ = arrivals_; }
  /// The client is gone, so what has not started gets an empty reply instead, unless it has been overtaken.
  void Abandon() { is_abandoned_ = !empty(); }

 private:
  using Member = PipelineMember;
  static constexpr size_t kGroupMax = Member::kSharedMembersMax;

  /// Members that run as one batch, and then get their parts of its reply.
  struct Group {
    absl::InlinedVector<Member, 1> members;
    commands::BatchFailure failure;
    std::string reply;
    std::optional<resp::ElementWalker> elements;  ///< of the reply, if there are several members
    size_t answered = 0;
    bool is_convoy = false;
    bool is_confined = false;
  };
  using GroupPtr = std::shared_ptr<Group>;
  using Positions = absl::InlinedVector<size_t, kGroupMax>;

  void Advance();
  bool IsUnwanted(const Member& member) const { return is_abandoned_ && member.number > last_effective_; }
  bool AnswerFirstUnstarted();
  bool StartNext();
  Positions ChooseConvoy() const;
  Positions ChooseGroup() const;
  bool AwaitsPause(const Positions& positions);
  void ResumeAfterPause();
  void Start(const GroupPtr& group);
  commands::Batch BatchOf(Group* group) const;
  void OnReply(const GroupPtr& group, std::string reply);
  size_t CountEnded(Group* group);
  void OnFailed(Group* group);
  bool AnswerNext();
  void Answer(Member* member, std::string reply);

  CommandRunner& runner_;
  std::bitset<kSlotCount>* const written_;
  const AwaitPause await_pause_;
  const Recheck recheck_;
  Caller caller_;
  ConvoyPolicy convoys_;
  std::deque<Member> queue_;     ///< those that wait for their start, in the order of arrival
  std::vector<SlotId> busy_;     ///< the slots of the running members that are confined
  std::vector<GroupPtr> ended_;  ///< whose members wait for their answers
  size_t running_ = 0;           ///< groups
  size_t running_confined_ = 0;  ///< of these
  size_t running_plain_ = 0;     ///< of these
  size_t unanswered_ = 0;        ///< members
  uint64_t arrivals_ = 0;
  uint64_t last_effective_ = 0;  ///< the latest member that has run or has been overtaken
  bool is_advancing_ = false;
  bool is_paused_ = false;
  bool is_delayed_ = false;
  bool is_abandoned_ = false;
};

}  // namespace orrery::server
