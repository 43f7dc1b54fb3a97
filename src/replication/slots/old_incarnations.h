#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "orrery/causality/slot_clock.h"
#include "orrery/causality/voided_set.h"

namespace orrery::replication {

/// An incarnation owns this many actor numbers, from its own number on. It needs the next one in a slot when
/// a transaction there ends in doubt (docs/internals/features.md).
inline constexpr uint64_t kActorsPerIncarnation = uint64_t{1} << 16;

/// Whether the actor is one of those that the incarnation owns.
inline bool BelongsTo(const causality::Actor& actor, const causality::Actor& incarnation) {
  return actor.node == incarnation.node &&
         actor.incarnation - incarnation.incarnation < kActorsPerIncarnation;
}

/// The ended incarnations of which a slot still has a trace, and the events of them that were applied there.
/// They are pruned together (docs/internals/replication.md). Value type.
struct OldIncarnations {
  /// All incarnations of the node from `from` up to, but not including, `to`. `from` is the node's floor in
  /// the slot's clock.
  struct Span {
    NodeId node;
    uint64_t from = 0;
    uint64_t to = 0;
    bool operator==(const Span&) const = default;
  };
  std::vector<Span> spans;            ///< ascending by node
  causality::VersionVector counters;  ///< the latest applied event of each incarnation

  bool empty() const { return spans.empty(); }
  /// Whether the actor is one of these incarnations, or an earlier one of the same node.
  bool Has(const causality::Actor& actor) const;
  bool operator==(const OldIncarnations&) const = default;
};

/// The current incarnation of each node, as far as this node has been told. Pure. Owned by ShardContext; used
/// on the shard's loop.
class NodeIncarnations {
 public:
  /// The node itself has reported this incarnation, so its earlier ones have ended. Ignores lower numbers.
  void Learn(NodeId node, uint64_t incarnation);
  void SetRemoved(std::set<NodeId> removed) { removed_ = std::move(removed); }
  /// Whether the incarnation is known to have ended. All incarnations of a removed member have.
  bool IsOver(const causality::Actor& actor) const;
  /// The ended incarnations that the slot's clock or voided set still mentions. If a node has any, its span
  /// covers all of its incarnations before the current one. heard_of: further incarnations to consider,
  /// although no event of them may have been applied.
  OldIncarnations FindEnded(const causality::SlotClock& clock, const causality::VoidedSet& voided,
                            const std::set<causality::Actor>& heard_of = {}) const;

 private:
  std::map<NodeId, uint64_t> current_;
  std::set<NodeId> removed_;
};

/// Whether the clock has exactly these events of the incarnations, and the same floors below them.
bool HasExactly(const causality::SlotClock& clock, const OldIncarnations& incarnations);
/// Whether the clock's floors already cover the incarnations.
bool HasPruned(const causality::SlotClock& clock, const OldIncarnations& incarnations);

void EncodeOldIncarnations(const OldIncarnations& incarnations, Encoder* out);
/// Fails the decoder if a span is empty or the spans are not in ascending order.
OldIncarnations DecodeOldIncarnations(Decoder* in);

}  // namespace orrery::replication
