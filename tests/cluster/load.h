#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {

/// What a client knows about its keys: the last acknowledged value, and later values whose outcome is
/// unknown.
struct Ledger {
  std::map<std::string, int> acknowledged;
  std::map<std::string, std::set<int>> doubtful;
  int64_t counted = 0;
  int64_t doubtful_counts = 0;
};

/// Clients on threads that write until they are stopped. Each sets its own keys to increasing values, and all
/// increment a common counter. A client that loses its node uses the next one. REQUIRES: Stop() before the
/// ledgers are read.
class Load {
 public:
  explicit Load(const Processes& nodes);
  ~Load() { Stop(); }
  void Stop();
  int64_t written() const { return written_; }
  const std::vector<Ledger>& ledgers() const { return ledgers_; }
  /// The seconds from `start` to the last error; 0 if there was none.
  double SecondsUntilLastError(std::chrono::steady_clock::time_point start) const;

 private:
  void Work(const Processes& nodes, int client);
  void NoteError() { last_error_ = std::chrono::steady_clock::now().time_since_epoch().count(); }

  std::atomic<bool> stop_ = false;
  std::atomic<int64_t> written_ = 0;
  std::atomic<int64_t> last_error_ = 0;
  std::vector<Ledger> ledgers_;
  std::vector<std::thread> threads_;
};

/// Whether the reply to a write guarantees that nothing was applied.
bool NothingWasApplied(const std::string& reply);

/// Waits until this many more SETs are acknowledged. Fails the test if the load makes no progress.
void WaitForWrites(const Load& load, int64_t more);

/// The keys that the load has written, including its counter. REQUIRES: Stop().
std::vector<std::string> KeysOf(const Load& load);

/// Checks that all hints are delivered and all replicas are equal within the promised time, and prints how
/// long it took. REQUIRES: all nodes are back, and the load is stopped.
void ExpectHandedOverSoon(Processes* nodes, const Load& load);

/// On every node, each key must show its last acknowledged value or one that was tried later, and the counter
/// must be between the number of acknowledged increments and the number of tries. In the end replicas must be
/// equal, without any hints left.
void ExpectNothingLost(Processes* nodes, const Load& load);

}  // namespace orrery::cluster
