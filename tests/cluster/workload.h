#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <vector>

#include "cluster/processes.h"

namespace orrery::cluster {

/// How the commands ended, according to their replies.
struct Outcomes {
  int64_t acknowledged = 0;
  int64_t unknown = 0;
  int64_t refused = 0;  // nothing was applied
};

/// One kind of data that many clients change during faults, with a ledger of the replies that they got. The
/// ledger determines which data must exist at rest and which must not. Thread-safe.
class Workload {
 public:
  virtual ~Workload() = default;
  virtual const char* name() const = 0;
  /// Runs one operation of a client on the client's connection.
  void Step(size_t client, Client* connection, std::mt19937_64* random);
  /// Returns all differences between the ledger and the data on the nodes. REQUIRES: all nodes run and have
  /// converged.
  std::vector<std::string> Verify(const Processes& nodes);
  /// The keys that this round has changed.
  std::vector<std::string> Keys();
  Outcomes outcomes();

 protected:
  explicit Workload(std::string prefix) : prefix_(std::move(prefix)) {}
  virtual void DoStep(size_t client, Client* connection, std::mt19937_64* random) = 0;
  virtual void DoVerify(const Processes& nodes) = 0;
  virtual std::vector<std::string> KeyList() const = 0;

  enum class Outcome { kAcknowledged, kUnknown, kRefused };
  /// Classifies and counts the reply to a write.
  Outcome Judge(const std::string& reply);
  void Complain(const std::string& what) { complaints_.push_back(prefix_ + name() + ": " + what); }

  const std::string prefix_;  // of all keys
  std::mutex mutex_;          // protects everything except waiting for replies

 private:
  Outcomes outcomes_;
  std::vector<std::string> complaints_;  // of the last Verify()
  std::vector<std::string> unexpected_;  // replies that no fault explains
};

/// One workload of each kind. `round` keeps the keys of different rounds apart.
std::vector<std::unique_ptr<Workload>> MakeWorkloads(int round, size_t clients);

/// Splits "a|b|c", the form in which Client returns arrays. An empty text gives no elements.
std::vector<std::string> SplitReply(const std::string& reply, char at = '|');

}  // namespace orrery::cluster
