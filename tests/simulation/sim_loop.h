#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "orrery/runtime/event_loop.h"
#include "simulation/node_time.h"

namespace orrery::simulation {

class SimNode;

/// An event loop under the virtual clock. Its SimNode runs the tasks and ends the turns.
class SimLoop final : public runtime::EventLoop {
 public:
  SimLoop(SimNode* node, size_t index);

  uint64_t WallMs() const override;
  uint64_t UnixTimeUs() const override { return WallMs() * 1000; }
  uint64_t MonotonicUs() const override;
  /// These timers are quiet, because most of them are chores that find nothing to do.
  runtime::TimerId After(uint64_t delay_us, std::function<void()> callback) override {
    return quiet_timers_.After(delay_us, std::move(callback));
  }
  void Cancel(runtime::TimerId id) override { quiet_timers_.Cancel(id); }
  void Post(std::function<void()> task) override;
  void TryVisit(absl::FunctionRef<void()> visit) override;
  runtime::TurnEndId OnTurnEnd(std::function<void()> callback) override;
  void RemoveTurnEnd(runtime::TurnEndId id) override { turn_ends_.erase(id); }
  void LimitTurn(size_t /*bytes*/) override {}
  void AddToTurn(size_t /*bytes*/) override {}

  /// Timers that count as steps of the run.
  runtime::Timers& counted_timers() { return counted_timers_; }
  void EndTurn();

  // The state of the current turn, managed by the node.
  bool turn_end_planned = false;
  bool turn_is_quiet = true;

 private:
  SimNode& node_;
  NodeTimers quiet_timers_;
  NodeTimers counted_timers_;
  std::map<runtime::TurnEndId, std::function<void()>> turn_ends_;
  runtime::TurnEndId last_turn_end_ = 0;
  uint64_t last_post_us_ = 0;
};

}  // namespace orrery::simulation
