#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/replication/request.h"
#include "simulation/sim_executor.h"

namespace orrery::simulation {

struct Call;
class TracedAttempt;

/// One request to one slot, from its invocation to its reply: a client's command, or the part of it that
/// concerns this slot.
struct Operation {
  uint64_t id = 0;
  uint64_t call = 0;
  const Call* caller = nullptr;  ///< the call with that number; lives as long as the workload
  size_t entry = 0;              ///< the node that the client is connected to
  SlotId slot = 0;
  std::vector<std::string> args;
  replication::Traits traits;
  uint64_t invoked_us = 0;
  uint64_t replied_us = 0;
  /// Unset until the reply arrives.
  std::optional<replication::Response> response;
  bool given_up = false;  ///< the client has stopped waiting
  /// All executions, in order. More than one if the request was tried on several nodes.
  std::vector<Execution> executions;
  /// The acknowledged event. Counter 0 if there is none, or if it could be either of two.
  causality::Dot promised;
  /// The slot's acknowledged events at the time of the invocation.
  causality::SlotClock acknowledged_before;

  bool acknowledged() const {
    return response && response->outcome == replication::Outcome::kReply &&
           !response->reply.starts_with("-BUSY ");
  }
};

/// Whether the reply says that the cluster could not run the command, and that nothing has changed.
inline bool IsRefusal(std::string_view reply) {
  return reply.starts_with("-NOREPLICAS") || reply.starts_with("-CLUSTERDOWN") ||
         reply.starts_with("-MISCONF") || reply.starts_with("-BUSY ");
}

/// One command of one client.
struct Call {
  uint64_t id = 0;
  size_t client = 0;
  size_t entry = 0;
  std::vector<std::string> args;
  std::vector<Operation*> operations;          ///< the requests that the command sent
  std::vector<const TracedAttempt*> attempts;  ///< if it ran as a transaction with holds
  uint64_t invoked_us = 0;
  uint64_t replied_us = UINT64_MAX;
  std::optional<std::string> reply;
  uint64_t entry_run = 0;  ///< SimNode::run() when it was sent
  bool given_up = false;   ///< the client has stopped waiting

  bool succeeded() const { return reply && !reply->starts_with('-'); }
  bool refused() const { return reply && IsRefusal(*reply); }
};

std::string Describe(const Operation& operation);
std::string Describe(const Call& call);

}  // namespace orrery::simulation
