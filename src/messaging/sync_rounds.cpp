#include "orrery/messaging/sync_rounds.h"

#include <utility>

namespace orrery::messaging {

uint64_t SyncRounds::Start(const std::set<NodeId>& nodes, int ticks, uint64_t sent_bytes) {
  Round& round = rounds_.emplace_back();
  for (const NodeId node : nodes) round.awaited[node] = 0;
  round.callers = std::exchange(joined_, {});
  round.sent_bytes = sent_bytes;
  round.ticks_left = ticks;
  return first_ + rounds_.size() - 1;
}

void SyncRounds::OnAnswer(uint64_t number, NodeId node, uint16_t loops) {
  if (number < first_ || number >= first_ + rounds_.size()) return;
  auto& awaited = rounds_[number - first_].awaited;
  const auto answers = awaited.find(node);
  if (answers != awaited.end() && ++answers->second >= loops) awaited.erase(answers);
}

void SyncRounds::OnNodeLost(NodeId node) {
  for (Round& round : rounds_) {
    if (round.awaited.erase(node) > 0) round.confirmed = false;
  }
}

void SyncRounds::Tick() {
  for (Round& round : rounds_) {
    if (round.awaited.empty() || --round.ticks_left > 0) continue;
    round.awaited.clear();
    round.confirmed = false;
  }
}

void SyncRounds::Deliver() {
  while (!rounds_.empty() && rounds_.front().awaited.empty()) {
    const Round round = std::move(rounds_.front());
    rounds_.pop_front();
    ++first_;
    synced_bytes_ = round.sent_bytes;
    for (const Done& done : round.callers) done(round.confirmed);
  }
}

}  // namespace orrery::messaging
