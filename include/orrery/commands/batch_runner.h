#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orrery/commands/batch.h"
#include "orrery/commands/dispatcher.h"

namespace orrery::commands {

/// A script of a client of this loop, as SCRIPT KILL and FUNCTION STATS see it.
struct RunningScript {
  const Statement* statement = nullptr;
  uint64_t started_ms = 0;  ///< since the epoch
  /// Set this to end the script at its next call or pause. Its whole batch then changes nothing.
  bool killed = false;
  /// Each batch has one such entry, for its first script, even while it is at a coordinator or waits for its
  /// slots. A script that runs on this loop has a second entry, and `killed` ends only such a script.
  bool is_away = false;
  /// Makes it come back, once it has outlasted its budget there. Null unless it is still there.
  std::function<void()> recall = nullptr;
};

struct HeldJob;

/// Runs batches for the clients of one loop. If the keys seem to be in one slot, it sends the whole batch to
/// that slot's coordinator (RunSlotBatch). Otherwise, or if a script turns out to need more, the batch runs
/// here, as a transaction that holds its slots.
///
/// A batch may take several rounds, so the caller treats it like a command that RunsAlone. Callbacks run
/// exactly once, after the call has returned.
class BatchRunner {
 public:
  /// REQUIRES: the dispatcher has transactions.
  BatchRunner(Dispatcher* dispatcher, const ScriptHost* host)
      : environment_(dispatcher->environment()), host_(*host) {}

  /// If the batch as a whole fails, the reply is one error.
  void Run(const SessionOptions& session, Batch batch, Dispatcher::Done done);
  /// The reply is an error or the key's WatchedKey::version, which is valid at every node.
  void Watch(const SessionOptions& session, std::string_view key, Dispatcher::Done done);

  std::list<RunningScript>& running_scripts() { return running_scripts_; }

 private:
  bool RefuseIfUnavailable(Dispatcher::Done* done);
  bool MustStayHere(const Script& script) const;
  std::optional<SlotId> LikelySlot(const Batch& batch);
  void RememberWideScripts(const Batch& batch);
  /// The batch's entry in running_scripts_, or their end if it has none.
  using Away = std::list<RunningScript>::iterator;
  Away NoteAway(const Batch& batch);
  void Recall(SlotId slot);
  void ForgetAway(Away away);
  void RunInSlot(const SessionOptions& session, SlotId slot, size_t source_bytes_max, Batch batch, Away away,
                 Dispatcher::Done done);
  /// sole_slot: see HeldJob.
  void RunWithHolds(const SessionOptions& session, Batch batch, Away away, Dispatcher::Done done,
                    std::optional<SlotId> sole_slot = {});
  void RunJob(const std::shared_ptr<HeldJob>& job, Away away, Dispatcher::Done done);
  void GiveWay(Away away, Dispatcher::Done done);
  void RunJobUnlessChanged(const std::shared_ptr<HeldJob>& job, Away away, Dispatcher::Done done);

  DispatchEnvironment& environment_;
  const ScriptHost& host_;
  std::list<RunningScript> running_scripts_;
  std::set<SlotId> recalled_slots_;  ///< those with a recall under way
  /// Scripts that did not fit one slot, by name: how many more runs go straight to holds.
  std::map<std::string, int> wide_scripts_;
};

}  // namespace orrery::commands
