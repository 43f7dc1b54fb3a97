#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace orrery::commands {

/// Lets a connection interrupt the blocking command that it is waiting for. Used on one loop.
class BlockedCall {
 public:
  enum class End : uint8_t {
    kTimeout,  ///< as if it had timed out (CLIENT UNBLOCK id TIMEOUT)
    kError,    ///< with the error UNBLOCKED (CLIENT UNBLOCK id ERROR)
    kGone,     ///< the client has disconnected, so the command must not pop anything
  };

  /// The error for End::kError, unless Fail() sets another.
  static constexpr std::string_view kErrorText = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

  /// Whether the command is blocked. False while it is trying to pop.
  bool waits() const { return unblock_ != nullptr; }
  /// Calls the function whenever waits() may have changed. nullptr: no longer.
  void Observe(std::function<void()> observer) { observer_ = std::move(observer); }
  /// Returns false if the command is not blocked. The reply goes to the command's callback as usual.
  bool Unblock(End end) {
    if (!unblock_) return false;
    const auto unblock = std::exchange(unblock_, nullptr);
    if (observer_) observer_();
    unblock(end);
    return true;
  }
  /// Like Unblock, but also for a command that is trying to pop: it ends instead of blocking. Calls done as
  /// soon as it is known whether this has ended the command.
  void UnblockSoon(End end, std::function<void(bool)> done) {
    if (Unblock(end)) return done(true);
    if (on_unblocked_) return done(false);
    requested_end_ = end;
    on_unblocked_ = std::move(done);
  }
  /// The connection calls this when the command has its reply.
  void OnAnswered() {
    if (on_unblocked_) std::exchange(on_unblocked_, nullptr)(false);
  }
  /// Makes the command fail with this error instead of blocking, because the node is going out of service. A
  /// pop that is already in flight still delivers its element.
  void Fail(std::string error) {
    error_ = std::move(error);
    has_failed_ = true;
    Unblock(End::kError);
  }
  bool has_failed() const { return has_failed_; }
  std::string_view error() const { return has_failed_ ? error_ : kErrorText; }

  /// Call when the client disconnects, even if the command has not blocked yet. A pop in flight completes.
  void Abandon() {
    abandoned_ = true;
    Unblock(End::kGone);
  }
  bool abandoned() const { return abandoned_; }
  /// Keeps the command from blocking any longer. It may still pop an element that is already there.
  void StopWaiting() {
    never_waits_ = true;
    was_stopped_ = waits();
    Unblock(End::kGone);
  }
  /// Whether StopWaiting() cut the command short. If so, its reply is meaningless.
  bool was_stopped() const { return was_stopped_; }
  bool has_waited() const { return has_waited_; }

  /// The command calls this before it blocks. On false it must finish as for End::kGone.
  bool MayWait() {
    was_stopped_ = was_stopped_ || never_waits_;
    return !abandoned_ && !never_waits_;
  }
  /// nullptr: the command no longer blocks. After UnblockSoon, this calls `unblock` at once.
  void OnUnblock(std::function<void(End)> unblock) {
    has_waited_ = has_waited_ || unblock != nullptr;
    unblock_ = std::move(unblock);
    if (observer_) observer_();
    if (unblock_ && on_unblocked_) UnblockSoon(requested_end_, std::exchange(on_unblocked_, nullptr));
  }

 private:
  std::function<void(End)> unblock_;
  std::function<void()> observer_;
  std::function<void(bool)> on_unblocked_;  ///< set while UnblockSoon waits
  End requested_end_ = End::kTimeout;
  std::string error_;
  bool has_failed_ = false;
  bool abandoned_ = false;
  bool never_waits_ = false;
  bool was_stopped_ = false;
  bool has_waited_ = false;
};

}  // namespace orrery::commands
