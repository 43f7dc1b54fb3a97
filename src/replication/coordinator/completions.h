#pragma once

#include <utility>

#include "replication/coordinator/pending_queue.h"

namespace orrery::replication {

/// Counts a coordinator's open requests and collects those that have their response. A callback may submit
/// the next request, so callbacks run only in DeliverAll, when no slot is being changed. Owned by the
/// Coordinator.
class Completions {
 public:
  /// Counts a request as open.
  void Open() { ++open_; }
  /// Stops counting a request that blocks or goes to another coordinator.
  void Withdraw() { --open_; }
  /// Ends an open request.
  void Finish(PendingPtr pending) {
    --open_;
    finished_.push_back(std::move(pending));
  }
  void Finish(PendingPtr pending, Response&& response) {
    pending->response = std::move(response);
    Finish(std::move(pending));
  }
  void FinishAll(PendingQueue all, const Response& response) {
    while (!all.empty()) Finish(all.pop_front(), Response(response));
  }
  /// Ends a request that was withdrawn.
  void Add(PendingPtr pending, Response&& response) {
    Open();
    Finish(std::move(pending), std::move(response));
  }

  void DeliverAll() {
    while (!finished_.empty()) Deliver(finished_.pop_front());
  }

  size_t open() const { return open_; }
  bool has_finished() const { return !finished_.empty(); }

 private:
  size_t open_ = 0;
  PendingQueue finished_;
};

}  // namespace orrery::replication
