#pragma once

#include <utility>
#include <vector>

#include "orrery/replication/request.h"

namespace orrery::replication {

/// Counts a coordinator's open requests and collects their responses. A callback may submit the next request,
/// so callbacks run only in Deliver, when no slot is being changed. Owned by the Coordinator.
class Completions {
 public:
  /// Counts a request as open.
  void Open() { ++open_; }
  /// Stops counting a request that blocks or goes to another coordinator.
  void Withdraw() { --open_; }
  /// Ends an open request.
  void Finish(Callback&& done, Response&& response) {
    --open_;
    Add(std::move(done), std::move(response));
  }
  /// Ends a request that was withdrawn.
  void Add(Callback&& done, Response&& response) {
    finished_.emplace_back(std::move(done), std::move(response));
  }

  void Deliver() {
    while (!finished_.empty()) {
      auto finished = std::exchange(finished_, std::move(spare_));
      for (auto& [done, response] : finished) done(std::move(response));
      finished.clear();
      spare_ = std::move(finished);
    }
  }

  size_t open() const { return open_; }
  bool has_finished() const { return !finished_.empty(); }

 private:
  size_t open_ = 0;
  std::vector<std::pair<Callback, Response>> finished_;
  std::vector<std::pair<Callback, Response>> spare_;  ///< reused memory of Deliver
};

}  // namespace orrery::replication
