#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "server/scripts/pipeline_member.h"

namespace orrery::server {

/// Whether a command does the same in a convoy as by itself, and needs no round trip of its own there.
enum class ConvoyFit : uint8_t {
  kNever,
  kWithGuesses,  ///< only if the leader can guess the rows that it fetches
  kAlways,
};
ConvoyFit FitForConvoy(const commands::CommandSpec& spec, commands::Args args);

/// Members of a BatchPipeline that must keep their order each wait for a round trip or two. A *convoy* runs
/// many of them as one transaction, whatever their slots. This decides when that is worth its holds. Pure.
class ConvoyPolicy {
 public:
  /// How many of the first members should form a convoy now; 0 for none. scripts_of_loop: those that run.
  size_t LengthFor(const std::deque<PipelineMember>& queue, size_t scripts_of_loop) const;

  /// Whether plain commands should join the pipeline, because more transactions will probably follow.
  bool TakesCommands() const { return switches_ >= kSwitchesMin && rest_ == 0; }

  /// The client has had to wait with its next command.
  void OnWait() { has_waited_ = true; }
  /// For each command that runs, in the pipeline or not. is_first: no reply is pending.
  void OnArrival(bool is_first) {
    if (!std::exchange(has_waited_, false) && is_first) switches_ = commands_ = 0;
  }
  void OnPlainCommand() {
    if (++commands_ >= kCommandsMax) switches_ = 0;
  }
  void OnTransaction(bool may_join_convoy) {
    if (const size_t run = std::exchange(commands_, 0); run > 0 && run < kCommandsMax) ++switches_;
    if (!may_join_convoy) switches_ = 0;
  }
  /// Members that are no convoy have started while nothing ran.
  void OnStep() { rest_ -= std::min<size_t>(rest_, 1); }
  /// A convoy that ends after a few members has slow ones, or gets no guesses.
  void OnCommitted(size_t members, size_t ended) {
    if (ended < std::min(members, kEndedMin)) return OnFailure();
    next_rest_ = std::max(next_rest_ / 2, kRestMin);
  }
  /// A chance conflict is over after a few steps. At a busy key, convoys would only take turns.
  void OnFailure() {
    rest_ = next_rest_;
    next_rest_ = std::min(4 * next_rest_, kRestMax);
  }

 private:
  static constexpr size_t kRestMin = 2, kRestMax = 4096;
  /// A longer run of plain commands is faster outside the pipeline.
  static constexpr size_t kCommandsMax = 16;
  static constexpr size_t kEndedMin = 4;
  static constexpr size_t kSwitchesMin = 2;

  size_t commands_ = 0;  ///< plain ones since the last transaction
  size_t switches_ = 0;  ///< from a short run of these to a transaction, since the client was last idle
  bool has_waited_ = false;
  size_t rest_ = 0;  ///< steps until the next convoy
  size_t next_rest_ = kRestMin;
};

}  // namespace orrery::server
