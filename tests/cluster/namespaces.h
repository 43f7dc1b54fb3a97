#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/processes.h"
#include "cluster/switchboard.h"

namespace orrery::cluster {

/// A network for real processes that can be partitioned. Each node lives in its own network namespace, whose
/// only device ends in a switch in the test's process. The switch silently drops packets between nodes that
/// must not reach each other, as a broken trunk does, while the test still reaches every node. The network is
/// invisible outside of the test and disappears with it.
///
/// Requires root or unprivileged user namespaces, TUN devices, and the program `ip`.
class Namespaces final : public Network {
 public:
  /// Moves this process into a new network namespace, once. Returns what is missing, or an empty string.
  /// REQUIRES: the process has a single thread.
  static std::string Enter();

  /// The seed decides which packets a lossy link drops. REQUIRES: Enter() has returned an empty string.
  explicit Namespaces(uint64_t seed = 1);
  ~Namespaces() override;

  /// Sets the quality in both directions.
  void SetLink(size_t a, size_t b, const LinkQuality& quality);
  /// Only nodes in the same group reach each other. The test reaches all of them.
  void Connect(size_t nodes, const std::vector<std::set<size_t>>& groups);
  /// Separates these nodes from all others. The nodes on each side still reach each other.
  void Partition(size_t nodes, const std::set<size_t>& side);
  void Heal() { switchboard_.Heal(); }
  Switchboard& switchboard() { return switchboard_; }

  // Network
  std::string HostOf(size_t node) const override;
  void LeaveHome(size_t node) override;
  void Plug(size_t node, pid_t process) override;
  void MoveIn(size_t node) override;

 private:
  Switchboard switchboard_;
  int send_device_ = -1, take_device_ = -1;  // a node's process passes its device to the test
};

}  // namespace orrery::cluster
