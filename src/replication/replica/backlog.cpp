#include "replication/replica/backlog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "orrery/base/marks.h"

namespace orrery::replication {

using causality::Actor;
using causality::EventPtr;
using causality::SlotClock;

void Backlog::Append(const EventPtr& event) {
  if (ring_ != nullptr) ring_->Append(event, std::exchange(newest_, ring_->end()));
}

void Backlog::Clear() {
  cleared_to_ = newest_;
  kept_.reset();
}

// In apply order.
std::vector<const Backlog::Record*> Backlog::Records() const {
  std::vector<const Record*> records;
  for (uint64_t at = newest_; at > cleared_to_ && at >= ring_->begin(); at = records.back()->previous)
    records.push_back(&(*ring_)[at]);
  if (kept_ != nullptr) {
    for (auto record = kept_->records.end(); record != kept_->records.begin();) records.push_back(&*--record);
  }
  std::ranges::reverse(records);
  return records;
}

std::optional<std::vector<EventPtr>> Backlog::Since(const SlotClock& from, const SlotClock& have,
                                                    size_t bytes_max) const {
  // The events that a floor covers are not available one by one.
  for (const auto& floor : have.floors()) {
    if (from.FloorOf(floor.node) < floor.incarnation && !ORRERY_MUTATION("floors-do-not-count"))
      return std::nullopt;
  }
  std::map<Actor, uint64_t> reached;
  for (const auto& entry : have.counters().entries()) {
    if (!from.Covers({entry.actor, entry.counter})) reached[entry.actor] = from.Get(entry.actor);
  }
  std::vector<EventPtr> missing;
  size_t bytes_before_last = 0;
  for (const Record* event : Records()) {
    const auto it = reached.find(event->dot.actor);
    if (it == reached.end() || event->dot.counter != it->second + 1) continue;
    it->second = event->dot.counter;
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
  for (const Record* event : Records()) {
    if (event->dot.actor == actor && event->dot.counter == from + found.size() + 1 &&
        event->dot.counter <= to) {
      found.push_back(event->Event());
    }
  }
  if (from + found.size() < to) return std::nullopt;
  return found;
}

uint64_t Backlog::LastMissing(const causality::Dot& upto) const {
  uint64_t missing = 0;
  uint64_t previous = 0;
  for (const Record* event : Records()) {
    if (event->dot.actor != upto.actor || event->dot.counter > upto.counter) continue;
    if (event->dot.counter != previous + 1) missing = event->dot.counter - 1;
    previous = event->dot.counter;
  }
  return previous == upto.counter ? missing : upto.counter;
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
