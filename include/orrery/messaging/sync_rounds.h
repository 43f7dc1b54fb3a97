#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "orrery/base/node_id.h"

namespace orrery::messaging {

/// Counts the answers to a loop's Sync records. All callers of one turn share a round, and rounds end in
/// order.
class SyncRounds {
 public:
  /// confirmed: every loop of every node has answered.
  using Done = std::function<void(bool confirmed)>;

  /// Adds a caller to the next round.
  void Join(Done done) { joined_.push_back(std::move(done)); }
  bool has_joined() const { return !joined_.empty(); }
  /// Starts the next round and returns its number. It gives up after this many ticks.
  uint64_t Start(const std::set<NodeId>& nodes, int ticks, uint64_t sent_bytes);
  /// The sent_bytes of the last round that has ended.
  uint64_t synced_bytes() const { return synced_bytes_; }

  /// One loop has answered, of a node that has `loops` of them.
  void OnAnswer(uint64_t number, NodeId node, uint16_t loops);
  void OnNodeLost(NodeId node);
  void Tick();

  /// Calls the callers of the rounds that have ended.
  void Deliver();

 private:
  struct Round {
    std::map<NodeId, uint16_t> awaited;  ///< with the number of loops that have answered
    std::vector<Done> callers;
    uint64_t sent_bytes = 0;
    int ticks_left = 0;
    bool confirmed = true;
  };

  std::vector<Done> joined_;
  std::deque<Round> rounds_;
  uint64_t synced_bytes_ = 0;
  uint64_t first_ = 0;  ///< the number of rounds_.front()
};

}  // namespace orrery::messaging
