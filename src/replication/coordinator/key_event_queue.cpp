#include "replication/coordinator/key_event_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

void KeyEventQueue::Add(SlotId slot, Events events) {
  const bool is_short = events.size() <= options_.key_events_per_turn;
  if (is_short && (!bursts_.contains(slot) || ORRERY_MUTATION("notifications-overtake-a-burst"))) {
    std::ranges::move(events, std::back_inserter(due_));
    return;
  }
  if (is_short) short_added_ += events.size();
  waiting_ += events.size();
  bursts_[slot].commands.push_back(std::move(events));
}

// The share grows with the short commands, so that a busy slot catches up.
KeyEventQueue::Events KeyEventQueue::TakeDue(bool has_room) {
  const size_t share = options_.key_events_per_turn + std::exchange(short_added_, 0);
  for (size_t left = has_room ? share : 0; left > 0 && !bursts_.empty();) {
    auto turn = bursts_.lower_bound(next_slot_);
    if (turn == bursts_.end()) turn = bursts_.begin();
    next_slot_ = static_cast<SlotId>(turn->first + 1);
    auto& [commands, next] = turn->second;
    for (; left > 0 && next < commands.front().size(); --left, --waiting_)
      due_.push_back(std::move(commands.front()[next++]));
    if (next < commands.front().size()) break;
    commands.pop_front();
    next = 0;
    if (commands.empty()) bursts_.erase(turn);
  }
  return std::exchange(due_, {});
}

}  // namespace orrery::replication
