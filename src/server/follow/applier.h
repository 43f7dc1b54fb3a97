#pragma once

#include <deque>
#include <list>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "server/follow/environment.h"

namespace orrery::server::follow {

/// One piece of work from a snapshot or a stream.
struct Task {
  enum class Kind : uint8_t {
    kKeys,     ///< waits for the earlier tasks of its slots
    kAnyKeys,  ///< may read other slots, too, so it runs alone
    kReset,    ///< begins the sync in its slot
    kNode,     ///< a command without keys; runs alone
    kMessage,  ///< a PUBLISH; waits for all earlier tasks, but delays no later one
    kPoint,    ///< no work: the tasks before it lead to `point`
  };
  Kind kind = Kind::kKeys;
  commands::ReplayUnit unit = {};
  StreamPoint point = {};
};

/// Applies the tasks of one sync. Each slot runs one job at a time, which takes the tasks that have queued up
/// there. Different slots work in parallel. A job is repeated until its outcome is known.
class Applier {
 public:
  /// Calls on_progress after each job. The callback may destroy the applier.
  Applier(Environment* environment, const commands::SyncId& sync, SlotRanges slots,
          std::function<void()> on_progress)
      : environment_(*environment),
        sync_(sync),
        ranges_(std::move(slots)),
        spares_own_writes_(environment->Settings().spares_own_writes),
        on_progress_(std::move(on_progress)) {}

  void Add(Task task);
  /// Starts the work that can start. Call it after Add, and from on_progress.
  void Continue();
  /// Repeats failed jobs, and verifies the slots if that is due. Call it about ten times a second.
  void Tick();
  /// A node may have applied a command that the others have not seen.
  void Doubt() { doubts_all_ = true; }

  /// Roughly the memory of the tasks.
  size_t bytes() const { return bytes_; }
  /// The last point before which all tasks are done.
  const std::optional<StreamPoint>& applied() const { return applied_; }
  /// Whether the homes of each slot have been compared since the last doubt about it.
  bool is_verified() const {
    return !doubts_all_ && doubted_.empty() && running_checks_ + repeated_jobs_ == 0;
  }
  /// Why jobs are being repeated. Empty if none is.
  std::string delay() const { return repeated_jobs_ > 0 ? delay_ : std::string(); }
  /// Once this is set, the applier starts nothing more.
  const std::optional<commands::ReplayResult>& failure() const { return failure_; }

 private:
  struct Entry : Task {
    size_t bytes = 0;
    bool is_done = false;
    bool runs_alone() const { return kind == Kind::kAnyKeys || kind == Kind::kNode; }
  };
  struct Job : commands::ReplayJob {
    std::vector<Entry*> entries;
    size_t bytes = 0;
    bool is_repeated = false;
    int times_behind = 0;
    int ticks_to_wait = 0;  ///< before it is repeated
  };
  using JobPtr = std::shared_ptr<Job>;
  struct Lane {
    std::list<Entry*> waiting;
    const Job* job = nullptr;
    size_t index_in_job = 0;
    uint64_t reached = 0;
  };

  void Retire();
  void Admit();
  void StartJob(SlotId slot);
  bool TakeNext(SlotId slot, Job* job);
  void Run(const JobPtr& job);
  void OnResult(const JobPtr& job, const commands::ReplayResult& result);
  void Finish(const Job& job);
  bool MayRepeat(const commands::ReplayResult& result, int* times_behind);
  void Verify();
  void OnChecked(SlotId slot, const commands::ReplayResult& result);

  Environment& environment_;
  const commands::SyncId sync_;
  const SlotRanges ranges_;
  const bool spares_own_writes_;
  const std::function<void()> on_progress_;

  std::deque<Entry> entries_;
  size_t admitted_ = 0;  ///< so many entries have entered their lanes
  size_t bytes_ = 0;
  std::unordered_map<SlotId, Lane> lanes_;
  std::deque<SlotId> candidates_;  ///< lanes that may be able to start a job
  size_t running_jobs_ = 0;
  size_t running_bytes_ = 0;
  std::vector<JobPtr> to_repeat_;
  size_t repeated_jobs_ = 0;
  std::string delay_;
  std::optional<StreamPoint> applied_;
  std::optional<commands::ReplayResult> failure_;

  bool doubts_all_ = true;
  std::set<SlotId> doubted_;
  size_t running_checks_ = 0;
  bool may_check_ = false;  ///< false from a failed check to the next tick
  int checks_behind_ = 0;
  CallbackGuard guard_;
};

}  // namespace orrery::server::follow
