#pragma once

#include <cstddef>
#include <functional>
#include <utility>

namespace orrery::replication {

/// Counts the bytes that a turn processes, and sends heartbeats during long turns so that peers do not take
/// this node for dead. Owned by ShardContext; used on the shard's loop.
class WorkMeter {
 public:
  using StepRunner = std::function<void(size_t bytes, const std::function<void()>& step)>;

  static constexpr size_t kSilentBytesMax = size_t{4} << 20;  ///< a few milliseconds of work
  static constexpr size_t kLongStepBytes = size_t{1} << 20;

  WorkMeter() = default;
  /// See Shard::Parts. Both may be empty.
  WorkMeter(std::function<void()> sign_of_life, StepRunner run_step)
      : sign_of_life_(std::move(sign_of_life)), run_step_(std::move(run_step)) {}

  /// Reports bytes of a command, an event or a reply that this turn reads or copies.
  void Add(size_t bytes) {
    turn_bytes_ += bytes;
    silent_bytes_ += bytes;
    if (silent_bytes_ < kSilentBytesMax) return;
    silent_bytes_ = 0;
    if (sign_of_life_) sign_of_life_();
  }
  /// Runs a step that processes this many bytes. If it may take long, the node sends heartbeats meanwhile.
  /// The step may therefore use all of the shard except the outbox and the hybrid clock.
  template <typename Step>
  void RunStep(size_t bytes, const Step& step) const {
    if (bytes < kLongStepBytes || !run_step_) return step();
    run_step_(bytes, step);
  }
  /// Like RunStep, for a step with a result.
  template <typename Step>
  auto ResultOf(size_t bytes, const Step& step) const {
    if (bytes < kLongStepBytes) return step();
    decltype(step()) result;
    RunStep(bytes, [&] { result = step(); });
    return result;
  }
  /// Like RunStep, for the turn's commit. Even a small commit may take long: it may wait for a large one of
  /// another loop, or until the store has made room after one.
  template <typename Step>
  void RunCommit(const Step& commit) const {
    if (!run_step_) return commit();
    run_step_(turn_bytes_, commit);
  }

  size_t turn_bytes() const { return turn_bytes_; }
  void EndTurn() { turn_bytes_ = 0; }

 private:
  size_t turn_bytes_ = 0;
  size_t silent_bytes_ = 0;  ///< since the last heartbeat
  std::function<void()> sign_of_life_;
  StepRunner run_step_;
};

}  // namespace orrery::replication
