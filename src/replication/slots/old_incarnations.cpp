#include "replication/slots/old_incarnations.h"

#include <algorithm>

namespace orrery::replication {

using causality::Actor;
using causality::SlotClock;

namespace {

constexpr size_t kSpanBytesMin = 10;

// Finds each node's latest incarnation that has ended and is not pruned yet, among the actors given to Look.
class EndedFinder {
 public:
  explicit EndedFinder(const NodeIncarnations& incarnations, const SlotClock& clock)
      : incarnations_(incarnations), clock_(clock) {}

  void Look(const Actor& actor) {
    if (clock_.IsPruned(actor) || !incarnations_.IsOver(actor)) return;
    uint64_t& last = last_[actor.node];
    last = std::max(last, actor.incarnation);
  }
  const std::map<NodeId, uint64_t>& last() const { return last_; }

 private:
  const NodeIncarnations& incarnations_;
  const SlotClock& clock_;
  std::map<NodeId, uint64_t> last_;
};

}  // namespace

bool OldIncarnations::Has(const Actor& actor) const {
  return std::any_of(spans.begin(), spans.end(), [&](const Span& span) {
    return span.node == actor.node && actor.incarnation < span.to;
  });
}

void NodeIncarnations::Learn(NodeId node, uint64_t incarnation) {
  uint64_t& known = current_[node];
  known = std::max(known, incarnation);
}

bool NodeIncarnations::IsOver(const Actor& actor) const {
  if (removed_.contains(actor.node)) return true;
  const auto it = current_.find(actor.node);
  return it != current_.end() && actor.incarnation < it->second;
}

OldIncarnations NodeIncarnations::FindEnded(const SlotClock& clock, const causality::VoidedSet& voided,
                                            const std::set<Actor>& heard_of) const {
  EndedFinder finder(*this, clock);
  for (const Actor& actor : heard_of) finder.Look(actor);
  for (const auto& entry : clock.counters().entries()) finder.Look(entry.actor);
  for (const Actor& actor : voided.Actors()) finder.Look(actor);
  OldIncarnations ended;
  for (const auto& [node, last] : finder.last()) {
    const auto current = current_.find(node);
    const uint64_t to = removed_.contains(node) ? last + 1 : current->second;
    ended.spans.push_back({node, clock.FloorOf(node), to});
  }
  for (const auto& entry : clock.counters().entries()) {
    if (ended.Has(entry.actor)) ended.counters.Raise(entry.actor, entry.counter);
  }
  return ended;
}

bool HasExactly(const SlotClock& clock, const OldIncarnations& incarnations) {
  for (const auto& span : incarnations.spans) {
    if (clock.FloorOf(span.node) != span.from) return false;
  }
  size_t found = 0;
  for (const auto& entry : clock.counters().entries()) {
    if (!incarnations.Has(entry.actor)) continue;
    if (incarnations.counters.Get(entry.actor) != entry.counter) return false;
    ++found;
  }
  return found == incarnations.counters.entries().size();
}

bool HasPruned(const SlotClock& clock, const OldIncarnations& incarnations) {
  return std::all_of(incarnations.spans.begin(), incarnations.spans.end(),
                     [&](const OldIncarnations::Span& span) { return clock.FloorOf(span.node) >= span.to; });
}

void EncodeOldIncarnations(const OldIncarnations& incarnations, Encoder* out) {
  out->PutVarint(incarnations.spans.size());
  for (const auto& span : incarnations.spans) {
    out->PutU64(span.node.value);
    out->PutVarint(span.from);
    out->PutVarint(span.to);
  }
  incarnations.counters.Encode(out);
}

OldIncarnations DecodeOldIncarnations(Decoder* in) {
  OldIncarnations incarnations;
  const uint64_t n = in->GetCount(kSpanBytesMin);
  for (uint64_t i = 0; i < n && in->ok(); ++i) {
    const NodeId node{in->GetU64()};
    const uint64_t from = in->GetVarint();
    const uint64_t to = in->GetVarint();
    if (from >= to || (i > 0 && !(incarnations.spans.back().node < node))) in->Fail();
    incarnations.spans.push_back({node, from, to});
  }
  incarnations.counters = causality::VersionVector::Decode(in);
  return incarnations;
}

}  // namespace orrery::replication
