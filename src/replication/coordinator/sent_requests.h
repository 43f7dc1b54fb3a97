#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "orrery/base/node_id.h"
#include "orrery/replication/pending_request.h"

namespace orrery::replication {

/// A request with what the Router knows about it.
struct RoutedRequest {
  static constexpr uint64_t kExtensionMaxUs = 25'000'000;

  Request& request() const { return pending->request; }

  PendingPtr pending;  ///< null once it is answered
  NodeId peer = {};
  bool handed_over = false;  ///< by our coordinator, which gets it back if the peer does not run it
  bool takes_lane = false;   ///< so it may leave long after sent_us
  uint64_t deadline_us = 0;  ///< 0 until the request is forwarded or has to wait
  uint64_t sent_us = 0;      ///< to the peer
  uint64_t request_id = 0;
  uint64_t not_before_us = 0;
  uint64_t order = 0;                       ///< in which the router got the requests
  uint64_t extension_us = kExtensionMaxUs;  ///< how far busy receivers may still extend the deadline
};

/// The requests of one loop that peers have yet to answer, in the order in which they left. Most are answered
/// soon, so an id is a position in a queue. Those that stay, such as blocked ones, move out of it. Memory
/// thus depends on the unanswered requests, not on the traffic since the oldest one.
class SentRequests {
 public:
  /// first_number must differ in each incarnation, because a peer may still answer the previous one.
  SentRequests(size_t loop, uint64_t first_number)
      : loop_(loop), first_(first_number & kNumberMask), by_slot_(kSlotCount) {}

  static size_t LoopOf(uint64_t id) { return id >> kNumberBits; }
  size_t size() const { return unanswered_in_queue_ + lingering_.size(); }
  bool HasAny(SlotId slot) const { return by_slot_[slot].all != 0; }
  bool HasOnlyReads(SlotId slot) const { return by_slot_[slot].others == 0; }
  /// Includes the gaps that answered requests have left.
  size_t queue_length() const { return queue_.size(); }
  /// The id of the request that is added next.
  uint64_t NextId() const { return (loop_ << kNumberBits) | ((first_ + queue_.size()) & kNumberMask); }

  void Add(RoutedRequest&& sent) {
    Count(sent.request(), 1);
    queue_.push_back(std::move(sent));
    ++unanswered_in_queue_;
  }
  /// Returns null if the request has ended. The pointer is valid until one is taken.
  RoutedRequest* Find(uint64_t id);
  /// REQUIRES: `sent` comes from Find.
  RoutedRequest Take(RoutedRequest* sent);
  using Condition = std::function<bool(const RoutedRequest&)>;
  std::vector<RoutedRequest> TakeIf(const Condition& condition);
  void ForEach(const std::function<void(const RoutedRequest&)>& visit) const;
  bool AnyOf(const Condition& condition) const;

 private:
  static constexpr int kNumberBits = 48;
  static constexpr uint64_t kNumberMask = (uint64_t{1} << kNumberBits) - 1;

  struct Unanswered {
    int32_t all = 0;
    int32_t others = 0;  ///< than reads
  };

  void Count(const Request& request, int32_t change) {
    by_slot_[request.slot].all += change;
    if (request.traits.writes || request.traits.blocks || request.step)
      by_slot_[request.slot].others += change;
  }
  uint64_t NumberBeforeQueue(uint64_t id) const { return first_ - ((first_ - id) & kNumberMask); }
  void Trim();

  uint64_t loop_;
  uint64_t first_;  ///< the number of the queue's front; ids have only its low bits
  std::deque<RoutedRequest> queue_;
  size_t unanswered_in_queue_ = 0;
  std::map<uint64_t, RoutedRequest> lingering_;  ///< by number
  std::vector<Unanswered> by_slot_;
};

}  // namespace orrery::replication
