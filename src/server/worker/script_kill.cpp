#include "server/worker/script_kill.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "orrery/base/marks.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

constexpr uint64_t kKillRetryUs = 10'000;

/// The highest value among all scripts decides the reply.
enum class KillOutcome : uint8_t { kNothingRuns, kNotYet, kOtherKindIsBusy, kKilled };

struct KillRequest {
  bool kills_functions;
  uint64_t received_ms;
};

struct KillResult {
  KillOutcome outcome = KillOutcome::kNothingRuns;
  std::set<std::string> killed = {};  ///< their names
};

bool IsBusy(Worker& worker, const commands::RunningScript& script) {
  return worker.loop().WallMs() >= script.started_ms + worker.config().busy_reply_threshold_ms;
}

// A busy script that is away must first come back. Only then is it known which script of its batch it is.
bool RecallOrFindBusy(Worker& worker, const commands::RunningScript& script) {
  if (!IsBusy(worker, script)) return false;
  if (script.recall) script.recall();
  return !script.is_away;
}

KillResult KillOnLoop(const KillRequest& request, Worker& worker) {
  KillResult result;
  KillOutcome& outcome = result.outcome;
  for (commands::RunningScript& script : worker.runner().running_scripts()) {
    if (script.killed) continue;
    const bool is_function = !script.statement->script->function.empty();
    if (!RecallOrFindBusy(worker, script)) {
      if (script.started_ms <= request.received_ms) outcome = std::max(outcome, KillOutcome::kNotYet);
    } else if (is_function != request.kills_functions) {
      outcome = std::max(outcome, KillOutcome::kOtherKindIsBusy);
    } else {
      script.killed = true;
      outcome = KillOutcome::kKilled;
      result.killed.insert(script.statement->script->Name());
    }
  }
  return result;
}

// Clients that time out send an endless script again. Redis refuses these calls with BUSY. Here they may be
// waiting for its slots, and each would need a kill of its own.
void KillRepeats(Worker& worker, const std::vector<KillResult>& results, const ReplyTicket& ticket) {
  std::set<std::string> names;
  for (const KillResult& result : results) names.insert(result.killed.begin(), result.killed.end());
  const auto kill = [names](Worker& each) {
    for (commands::RunningScript& script : each.runner().running_scripts()) {
      const bool is_repeat = IsBusy(each, script) && names.contains(script.statement->script->Name());
      if (!is_repeat || ORRERY_MUTATION("repeats-outlive-a-kill")) continue;
      script.killed = true;
      if (script.recall) script.recall();
    }
    return KillOutcome::kKilled;
  };
  worker.state().Gather<KillOutcome>(worker, kill,
                                     [ticket](const auto& /*outcomes*/) { ticket.Answer("+OK\r\n"); });
}

void KillOnAllLoops(Worker& worker, const KillRequest& request, const ReplyTicket& ticket) {
  const auto done = [&worker, request, ticket](const std::vector<KillResult>& results) {
    switch (std::ranges::max(results, {}, &KillResult::outcome).outcome) {
      case KillOutcome::kNothingRuns:
        return ticket.Answer("-NOTBUSY No scripts in execution right now.\r\n");
      case KillOutcome::kNotYet:
        worker.loop().After(kKillRetryUs,
                            [&worker, request, ticket] { KillOnAllLoops(worker, request, ticket); });
        return;
      case KillOutcome::kOtherKindIsBusy:
        return ticket.Answer(std::string(commands::BusyError(!request.kills_functions)));
      case KillOutcome::kKilled:
        return KillRepeats(worker, results, ticket);
    }
  };
  worker.state().Gather<KillResult>(worker, std::bind_front(KillOnLoop, request), done);
}

}  // namespace

void KillScripts(ServerCall& call) {
  KillOnAllLoops(call.worker, {false, call.worker.loop().WallMs()}, call.Defer());
}

void KillFunctions(ServerCall& call) {
  KillOnAllLoops(call.worker, {true, call.worker.loop().WallMs()}, call.Defer());
}

void KillAllBusy(Worker& worker) {
  for (commands::RunningScript& script : worker.runner().running_scripts()) {
    if (RecallOrFindBusy(worker, script)) script.killed = true;
  }
}

}  // namespace orrery::server
