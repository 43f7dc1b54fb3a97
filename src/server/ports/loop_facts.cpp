#include <algorithm>

#include "server/ports/node_access.h"

namespace orrery::server {

uint64_t LoopFacts::counter(std::string_view name) const {
  const auto found = std::ranges::find(counters, name, &std::pair<std::string_view, uint64_t>::first);
  return found == counters.end() ? 0 : found->second;
}

HintFacts LoopFacts::AllHints() const {
  HintFacts all;
  for (const HintFacts& of_home : hints) {
    all.events += of_home.events;
    all.bytes += of_home.bytes;
  }
  return all;
}

void LoopFacts::Add(const LoopFacts& other) {
  for (const HintFacts& theirs : other.hints) {
    auto mine = std::ranges::find(hints, theirs.home, &HintFacts::home);
    if (mine == hints.end()) mine = hints.insert(mine, {theirs.home});
    mine->events += theirs.events;
    mine->bytes += theirs.bytes;
  }
  links.append_range(other.links);
  slots_held += other.slots_held;
  slots_in_service += other.slots_in_service;
  rows += other.rows;
  backlog_bytes += other.backlog_bytes;
  writes_stopped = writes_stopped || other.writes_stopped;
  if (!other.writes_stopped_reason.empty()) writes_stopped_reason = other.writes_stopped_reason;
  counters.resize(std::max(counters.size(), other.counters.size()));
  for (size_t i = 0; i < other.counters.size(); ++i)
    counters[i] = {other.counters[i].first, counters[i].second + other.counters[i].second};
}

void ActivityFacts::Add(const ActivityFacts& other) {
  keyspace.Add(other.keyspace);
  peer_bytes_received += other.peer_bytes_received;
  peer_bytes_sent += other.peer_bytes_sent;
  merges += other.merges;
  repairs += other.repairs;
  evicted_keys += other.evicted_keys;
}

}  // namespace orrery::server
