#pragma once

#include <absl/functional/function_ref.h>

#include <atomic>
#include <mutex>

namespace orrery::runtime {

/// Lets other threads use the data of one thread, the host, while that thread sleeps. Only one visitor is
/// inside at a time. A visitor never waits, and the host waits for one visit at most.
class VisitorDoor {
 public:
  /// Calls `visit` if the door is open. Otherwise it only knocks. For any thread but the host.
  void TryVisit(absl::FunctionRef<void()> visit) {
    has_knocked_.store(true, std::memory_order_relaxed);
    const std::unique_lock inside(inside_, std::try_to_lock);
    if (inside && is_open_.load()) visit();
  }

  /// Whether someone has come during the host's last few sleeps.
  bool ExpectsVisitors() {
    if (has_knocked_.load(std::memory_order_relaxed)) {
      has_knocked_.store(false, std::memory_order_relaxed);
      sleeps_left_ = kSleepsAfterAKnock;
    }
    return sleeps_left_ > 0;
  }
  /// Calls `sleep`, which must not touch the host's data. REQUIRES: ExpectsVisitors().
  void OpenDuring(absl::FunctionRef<void()> sleep) {
    --sleeps_left_;
    is_open_.store(true);
    sleep();
    is_open_.store(false);
    const std::scoped_lock last_visitor_has_left(inside_);
  }

 private:
  static constexpr int kSleepsAfterAKnock = 64;

  std::mutex inside_;
  std::atomic<bool> is_open_{false};
  std::atomic<bool> has_knocked_{false};
  int sleeps_left_ = 0;
};

}  // namespace orrery::runtime
