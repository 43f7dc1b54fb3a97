#include "simulation/transactions/isolation_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "simulation/linearizability.h"
#include "simulation/node_time.h"
#include "simulation/transactions/batches.h"
#include "simulation/transactions/transaction_kinds.h"

namespace orrery::simulation {

std::string AuditViolation(const std::vector<const Call*>& calls) {
  for (const Call* call : calls) {
    if (!call->succeeded() || !IsAudit(call->args)) continue;
    int64_t sum = 0;
    for (const std::string& balance : ElementsOfReply(*call->reply)) sum += NumberInReply(balance);
    if (sum != 0) return Describe(*call) + " saw the sum " + std::to_string(sum);
  }
  return {};
}

std::string TwinViolation(const std::vector<const Call*>& calls) {
  std::vector<KeyStep> steps;
  for (const Call* call : calls) {
    Command first = StatementsOf(call->args).front();
    if (IsMsetScript(first)) first = {"SET", first[3], first[4]};
    if (first.size() < 2 || first[1][0] != 't' || call->refused()) continue;
    std::string reply = call->succeeded() ? *call->reply : "";
    if (reply.starts_with('*')) {
      const std::vector<std::string> values = ElementsOfReply(reply);
      if (std::set(values.begin(), values.end()).size() > 1) return Describe(*call) + " saw different values";
      reply = values.front();
    }
    if (first[0] == "MSET") first = {"SET", first[1], first[2]};
    steps.push_back({call->invoked_us, call->replied_us, first, reply});
  }
  return WhyNotLinearizable(std::move(steps), NodeClock::kEpochMs);
}

std::string WatchViolation(const std::vector<const Call*>& calls) {
  std::set<std::pair<std::string, std::string>> written;
  for (const Call* call : calls) {
    if (call->args[0] != "CAS" || !call->succeeded()) continue;
    const auto wrote_meanwhile = [call](const Call* other) {
      return other->args[0] == "CAS" && other->args[1] == call->args[1] && other->reply != "*-1\r\n" &&
             other->invoked_us <= call->replied_us && call->invoked_us <= other->replied_us;
    };
    if (call->reply->starts_with(':')) {
      if (!written.emplace(call->args[1], *call->reply).second)
        return Describe(*call) + " overwrote an update";
    } else if (std::none_of(calls.begin(), calls.end(), wrote_meanwhile)) {
      return Describe(*call) + " failed although nobody wrote the key";
    }
  }
  return {};
}

}  // namespace orrery::simulation
