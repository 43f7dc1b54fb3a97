#pragma once

#include <compare>
#include <cstdint>

#include "orrery/base/codec.h"
#include "orrery/base/node_id.h"

namespace orrery::causality {

/// One incarnation of a node. A node takes a new incarnation number at every start, so two events never
/// get the same dot.
struct Actor {
  NodeId node;
  uint64_t incarnation = 0;

  auto operator<=>(const Actor&) const = default;
};

/// Identifies an event of a slot: the counter-th event of this actor in the slot. Counters start at 1 and
/// have no gaps (Preguiça et al., "Dotted Version Vectors").
struct Dot {
  Actor actor;
  uint64_t counter = 0;

  auto operator<=>(const Dot&) const = default;
};

inline constexpr size_t kDotBytesMax = sizeof(NodeId::value) + 2 * Encoder::kVarintBytesMax;

// Out is any of the encoders.
template <typename Out>
void Encode(const Actor& actor, Out* out) {
  out->PutU64(actor.node.value);
  out->PutVarint(actor.incarnation);
}

template <typename Out>
void Encode(const Dot& dot, Out* out) {
  Encode(dot.actor, out);
  out->PutVarint(dot.counter);
}

inline Actor DecodeActor(Decoder* in) {
  const NodeId node{in->GetU64()};
  return {node, in->GetVarint()};
}

inline Dot DecodeDot(Decoder* in) {
  const Actor actor = DecodeActor(in);
  return {actor, in->GetVarint()};
}

}  // namespace orrery::causality
