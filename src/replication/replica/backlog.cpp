#include "replication/replica/backlog.h"

#include <algorithm>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

using causality::Actor;
using causality::Dot;
using causality::EventPtr;
using causality::SlotClock;

void Backlog::Append(const EventPtr& event) {
  if (ring_ != nullptr) ring_->Append(event, std::exchange(newest_, ring_->end()));
}

void Backlog::Clear() {
  cleared_to_ = newest_;
  kept_.reset();
}

// The newest records in apply order, back to the one for which is_first is true. Most questions are about the
// last few events, while those of a hot slot may fill the whole ring.
std::vector<const Backlog::Record*> Backlog::Records(const IsFirst& is_first) const {
  std::vector<const Record*> records;
  bool is_complete = false;
  const auto add = [&](const Record& record) {
    records.push_back(&record);
    is_complete = is_first && is_first(record.dot);
  };
  for (uint64_t at = newest_; !is_complete && at > cleared_to_ && at >= ring_->begin();
       at = records.back()->previous)
    add((*ring_)[at]);
  if (kept_ != nullptr) {
    for (auto record = kept_->records.end(); !is_complete && record != kept_->records.begin();)
      add(*--record);
  }
  std::ranges::reverse(records);
  return records;
}

// Includes all of the actor's records after this dot, and may include others.
std::vector<const Backlog::Record*> Backlog::RecordsAfter(const Dot& before) const {
  return Records(
      [&](const Dot& dot) { return dot.actor == before.actor && dot.counter <= before.counter + 1; });
}

std::optional<std::vector<EventPtr>> Backlog::Since(const SlotClock& from, const SlotClock& have,
                                                    size_t bytes_max) const {
  // The events that a floor covers are not available one by one.
  for (const auto& floor : have.floors()) {
    if (from.FloorOf(floor.node) < floor.incarnation && !ORRERY_MUTATION("floors-do-not-count"))
      return std::nullopt;
  }
  std::vector<Dot> reached;
  for (const auto& entry : have.counters().entries()) {
    if (!from.Covers({entry.actor, entry.counter})) reached.push_back({entry.actor, from.Get(entry.actor)});
  }
  const auto find_before = [&](const Dot& dot) {
    return std::ranges::find(reached, Dot{dot.actor, dot.counter - 1});
  };
  size_t actors_left = reached.size();
  const auto is_first = [&](const Dot& dot) {
    if (find_before(dot) != reached.end()) --actors_left;
    return actors_left == 0;
  };
  std::vector<EventPtr> missing;
  size_t bytes_before_last = 0;
  for (const Record* event : Records(is_first)) {
    const auto before = find_before(event->dot);
    if (before == reached.end()) continue;
    *before = event->dot;
    if (bytes_before_last >= bytes_max) continue;
    if (!missing.empty()) bytes_before_last += missing.back()->bytes.size();
    missing.push_back(event->Event());
  }
  for (const auto& [actor, counter] : reached) {
    if (counter != have.Get(actor) && !ORRERY_MUTATION("end-of-backlog-means-current")) return std::nullopt;
  }
  return missing;
}

std::optional<std::vector<EventPtr>> Backlog::Of(const Actor& actor, uint64_t from, uint64_t to) const {
  std::vector<EventPtr> found;
  for (const Record* event : RecordsAfter({actor, from})) {
    if (event->dot.actor == actor && event->dot.counter == from + found.size() + 1 &&
        event->dot.counter <= to) {
      found.push_back(event->Event());
    }
  }
  if (from + found.size() < to) return std::nullopt;
  return found;
}

uint64_t Backlog::LastMissing(const Actor& actor, uint64_t from, uint64_t to) const {
  uint64_t missing = from;
  uint64_t previous = from;
  for (const Record* event : RecordsAfter({actor, from})) {
    if (event->dot.actor != actor || event->dot.counter <= from || event->dot.counter > to) continue;
    if (event->dot.counter != previous + 1) missing = event->dot.counter - 1;
    previous = event->dot.counter;
  }
  return previous == to ? missing : to;
}

std::vector<EventPtr> Backlog::All() const {
  std::vector<EventPtr> all;
  for (const Record* record : Records()) all.push_back(record->Event());
  return all;
}

void Backlog::KeepOldestOfRing() {
  if (ring_->begin() <= cleared_to_ || ORRERY_MUTATION("unsettled-events-leave-the-backlog")) return;
  Record record = (*ring_)[ring_->begin()];
  record.owner = record.Event();
  record.bytes = record.owner->bytes;
  if (kept_ == nullptr) kept_ = std::make_unique<Kept>();
  kept_->bytes += BacklogRing::CostOf(record.bytes.size());
  kept_->records.push_back(std::move(record));
}

void Backlog::DropKept(const causality::VersionVector& committed) {
  while (kept_ != nullptr && committed.Covers(kept_->records.front().dot)) {
    kept_->bytes -= BacklogRing::CostOf(kept_->records.front().bytes.size());
    kept_->records.pop_front();
    if (kept_->records.empty()) kept_.reset();
  }
}

}  // namespace orrery::replication
