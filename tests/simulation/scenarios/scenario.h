#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "simulation/checkers.h"
#include "simulation/cluster.h"
#include "simulation/run.h"
#include "simulation/workload.h"

namespace orrery::simulation {

/// A cluster of five nodes whose faults and commands are under the test's control. All checkers watch. The
/// test uses one slot, whose preference list is home(0), home(1), home(2), followed by the fallbacks away(0),
/// away(1). The scenario starts when all nodes know each other.
class Scenario {
 public:
  explicit Scenario(Options options = Sizes(), uint64_t seed = 1);
  ~Scenario();

  /// Five nodes, N = 3, R = W = 2, one slot, no random clients or faults. Each read goes to its coordinator.
  static Options Sizes();
  static Options WithHomeReads();
  /// Transactions keep their slots while they wait for long work, as beside a member of an older version.
  static Options WithoutWithdrawals(Options options) {
    options.shard.withdrawals_max = 0;
    return options;
  }
  /// Like Sizes(), for a cluster that four more nodes can join.
  static Options GrowingFrom(size_t nodes);

  Cluster& cluster() { return cluster_; }
  Checkers& checkers() { return checkers_; }
  size_t home(size_t i) { return cluster_.IndexOf(cluster_.Homes(slot())[i]); }
  size_t away(size_t i) { return cluster_.IndexOf(cluster_.Fallbacks(slot())[i]); }
  SlotId slot() const { return cluster_.slots()[0]; }
  /// The slot's key of this kind (key_kinds.h).
  std::string Key(char name) const;

  void RunFor(uint64_t duration_us);
  /// Steps until a new line of the trace contains the text. Fails after a virtual minute.
  void RunUntilTraced(const std::string& text);
  /// Cuts the link between two nodes in both directions, or mends it.
  void Cut(size_t a, size_t b, bool cut = true);
  /// Cuts these nodes off from all others, or reconnects them.
  void Isolate(const std::set<size_t>& nodes, bool cut = true);
  /// Sends a command without waiting for the reply.
  Call* Send(size_t entry, char key, const std::string& command, const std::vector<std::string>& rest = {});
  Call* Send(size_t entry, Command command) { return workload_.Submit(entry, std::move(command)); }
  /// Waits until the call is answered or given up, and returns what the client got.
  std::string Await(const Call* call);
  /// Sends a command, waits until it is answered or given up, and returns what the client got.
  std::string Do(size_t entry, char key, const std::string& command,
                 const std::vector<std::string>& rest = {});
  static std::string Seen(const Call& call);
  /// Ends all faults. The cluster must come to rest, with all checks passed.
  void Settle();

 private:
  Cluster cluster_;
  Checkers checkers_;
  Workload workload_;
};

/// After this time, all nodes have noticed a failure.
inline constexpr uint64_t kNoticedUs = 6'000'000;

/// How often this process has reached the mark.
uint64_t Times(const std::string& mark);

}  // namespace orrery::simulation
