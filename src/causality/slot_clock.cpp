#include "orrery/causality/slot_clock.h"

#include <algorithm>
#include <string>

#include "orrery/base/check.h"
#include "orrery/base/hash.h"

namespace orrery::causality {
namespace {

constexpr size_t kFloorBytesMin = 9;

std::optional<Dot> FirstUncovered(const SlotClock& clock, const VersionVector& counters) {
  for (const auto& [actor, counter] : counters.entries()) {
    if (!clock.Covers({actor, counter})) return Dot{actor, counter};
  }
  return std::nullopt;
}

}  // namespace

bool SlotClock::Covers(const Dot& dot) const {
  return counters_.Covers(dot) || IsPruned(dot.actor);
}

bool SlotClock::CoversAll(const SlotClock& other) const {
  return !FirstUncovered(*this, other.counters_);
}

// Only a floor covers the greatest counter.
std::optional<Dot> SlotClock::FindLacking(const SlotClock& other) const {
  if (const auto dot = FirstUncovered(*this, other.counters_)) return dot;
  for (const auto& [node, incarnation] : other.floors_) {
    if (FloorOf(node) < incarnation) return Dot{{node, incarnation - 1}, UINT64_MAX};
  }
  return std::nullopt;
}

void SlotClock::Advance(const Dot& dot) {
  ORRERY_CHECK(dot.counter == counters_.Get(dot.actor) + 1);
  counters_.Raise(dot);
}

void SlotClock::Join(const SlotClock& other) {
  counters_.Join(other.counters_);
  for (const Floor& floor : other.floors_) RaiseFloor(floor.node, floor.incarnation);
  DropClosed();
}

void SlotClock::Raise(const Dot& dot) {
  if (!IsPruned(dot.actor)) counters_.Raise(dot);
}

void SlotClock::JoinCounters(const VersionVector& counters) {
  counters_.Join(counters);
  DropClosed();
}

uint64_t SlotClock::FloorOf(NodeId node) const {
  for (const Floor& floor : floors_) {
    if (floor.node == node) return floor.incarnation;
  }
  return 0;
}

void SlotClock::RaiseFloor(NodeId node, uint64_t incarnation) {
  if (incarnation <= FloorOf(node)) return;
  auto it = std::lower_bound(floors_.begin(), floors_.end(), node,
                             [](const Floor& floor, NodeId id) { return floor.node < id; });
  if (it != floors_.end() && it->node == node) {
    it->incarnation = incarnation;
  } else {
    floors_.insert(it, {node, incarnation});
  }
  DropClosed();
}

void SlotClock::DropClosed() {
  if (floors_.empty()) return;
  std::vector<Actor> pruned;
  for (const auto& entry : counters_.entries()) {
    if (IsPruned(entry.actor)) pruned.push_back(entry.actor);
  }
  for (const Actor& actor : pruned) counters_.Erase(actor);
}

void SlotClock::Encode(Encoder* out) const {
  const size_t floors_bytes_max = kVarintBytesMax + kDotBytesMax * floors_.size();
  out->PutAtMost(counters_.EncodedBytesMax() + floors_bytes_max, [this](RawEncoder* raw) {
    counters_.Encode(raw);
    raw->PutVarint(floors_.size());
    for (const Floor& floor : floors_) causality::Encode(Actor{floor.node, floor.incarnation}, raw);
  });
}

SlotClock SlotClock::Decode(Decoder* in) {
  SlotClock clock;
  clock.counters_ = VersionVector::Decode(in);
  const uint64_t n = in->GetCount(kFloorBytesMin);
  for (uint64_t i = 0; i < n && in->ok(); ++i) {
    const NodeId node{in->GetU64()};
    const uint64_t incarnation = in->GetVarint();
    if (incarnation == 0 || (i > 0 && !(clock.floors_.back().node < node))) in->Fail();
    clock.floors_.push_back({node, incarnation});
  }
  clock.DropClosed();
  return clock;
}

uint64_t SlotClock::Hash() const {
  static thread_local std::string bytes;  // a survey hashes the clocks of all slots
  bytes.clear();
  Encoder out(&bytes);
  Encode(&out);
  return Hash64(bytes);
}

}  // namespace orrery::causality
