#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/operation.h"
#include "orrery/commands/blocked_call.h"
#include "orrery/replication/queue_place.h"

namespace orrery::commands {

/// The waiting half of a blocking command (docs/internals/features.md). It leaves a blocked request with the
/// coordinator of every slot until one reports news. The subclass then tries to take the data.
///
/// Waiting only reads, so it is safe to repeat after a change of coordinator, and every few seconds anyway.
/// The client gets its place in the queue at the start and keeps it throughout. A client may wait in
/// thousands of slots, so its requests leave over several turns.
class WaitingOperation : public Operation {
 public:
  using Operation::Operation;

 protected:
  /// Call this first. The connection uses `blocked` to interrupt the wait; it may be null. A timeout of 0
  /// means forever.
  void Enqueue(std::vector<SlotId> slots, uint64_t timeout_ms, std::shared_ptr<BlockedCall> blocked,
               uint64_t demand = replication::QueuePlace::kWholeKey);
  /// Fills in the blocked request for its slot.
  virtual void BuildBlocked(replication::Request* request) const = 0;
  /// The subclass must send a request with place() to the slot, which ends the client's reservation there.
  virtual void OnReady(SlotId slot, const std::string& news) = 0;
  /// For data that becomes ready with time alone, which no coordinator reports: the wait is interrupted at
  /// this interval, and `retry` is called.
  void PollEvery(uint64_t interval_ms, std::function<void()> retry);

  /// Both finish the operation instead if its time is up.
  void Wait();
  void WaitLater();
  /// Withdraws the blocked requests and reservations.
  void Leave(SlotId except = kSlotCount);
  /// Like Finish, and stops the timers.
  void Conclude(std::string reply);

  std::string NullReply() const;
  /// True for transient errors that applied nothing.
  static bool IsTransient(std::string_view error);
  const std::string& place() const { return place_; }
  bool has_waited() const { return has_waited_; }
  bool timed_out() const { return timed_out_; }
  /// Nothing may be taken for a client that has disconnected.
  bool is_abandoned() const { return blocked_ != nullptr && blocked_->abandoned(); }

 private:
  /// One request for each slot.
  struct Pass {
    size_t slots_left = 0;
    bool leaves = false;
    SlotId except = kSlotCount;
  };

  void BeginPass(Pass pass);
  void GoOnWithPass(size_t slots_max);
  void SubmitBlocked(SlotId slot);
  void SubmitLeave(SlotId slot);
  void OnWoken(uint64_t round, SlotId slot, const replication::Response& response);
  void SchedulePoll();
  bool BeginWaiting();
  void StopWaiting();
  void End(BlockedCall::End end);
  std::shared_ptr<WaitingOperation> self() {
    return std::static_pointer_cast<WaitingOperation>(shared_from_this());
  }

  std::vector<SlotId> slots_;
  Pass pass_;
  size_t next_slot_ = 0;  ///< a pass begins where the last one stopped, so that no slot is always too late
  bool is_pass_posted_ = false;
  std::string place_;
  std::shared_ptr<BlockedCall> blocked_;
  std::function<void()> poll_;
  uint64_t poll_ms_ = 0;
  uint64_t round_ = 0;  ///< replies from earlier rounds are ignored
  bool has_waited_ = false;
  bool waiting_ = false;    ///< false while the subclass tries to take data
  bool timed_out_ = false;  ///< the timeout fired during such a try
  uint64_t timeout_timer_ = 0;
  uint64_t retry_timer_ = 0;
  uint64_t poll_timer_ = 0;
};

}  // namespace orrery::commands
