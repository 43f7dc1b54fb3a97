#include "simulation/sim_loop.h"

#include <algorithm>
#include <utility>

#include "simulation/sim_node.h"

namespace orrery::simulation {
namespace {

constexpr uint64_t kPostUs = 30;

}  // namespace

SimLoop::SimLoop(SimNode* node, size_t index)
    : node_(*node),
      quiet_timers_(&node->scheduler(), std::bind_front(&SimNode::RunQuietly, node, index), /*quiet=*/true),
      counted_timers_(&node->scheduler(), std::bind_front(&SimNode::Run, node, index), /*quiet=*/false) {}

uint64_t SimLoop::WallMs() const {
  return node_.clock().WallMs();
}

uint64_t SimLoop::MonotonicUs() const {
  return node_.clock().MonotonicUs();
}

// Runs the task some microseconds later, like a loop that reads its mailbox. Tasks keep their order.
void SimLoop::Post(std::function<void()> task) {
  last_post_us_ = std::max(last_post_us_, MonotonicUs() + 1 + node_.chance().Below(kPostUs));
  (node_.is_quiet() ? quiet_timers_ : counted_timers_).After(last_post_us_ - MonotonicUs(), std::move(task));
}

// A real loop may be busy at any time.
void SimLoop::TryVisit(absl::FunctionRef<void()> visit) {
  if (!turn_end_planned && node_.chance().Unit() < node_.options().visits) visit();
}

runtime::TurnEndId SimLoop::OnTurnEnd(std::function<void()> callback) {
  turn_ends_.emplace(++last_turn_end_, std::move(callback));
  return last_turn_end_;
}

void SimLoop::EndTurn() {
  for (const auto& [id, callback] : turn_ends_) callback();
}

}  // namespace orrery::simulation
