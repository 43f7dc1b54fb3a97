#pragma once

#include <cstdint>
#include <vector>

#include "orrery/ring/ring.h"

namespace orrery::ring {

/// Chooses the token seed of a node that is about to join. Of a number of candidates, it returns the seed
/// that leaves the loads most even: its tokens take homes from the fullest members. The node writes the seed
/// into its own membership entry before its first join, so the ring stays a pure function of the membership
/// entries. The seed must never change later, because that would move all of the node's data.
///
/// The choice matters in large clusters, where each node has few slots and random differences in load are
/// large. With chosen seeds, the loads of 1000 nodes are even and a join moves little more than the minimum.
/// Without them, the load limits still hold, but more homes move (docs/internals/cluster.md). A node that
/// knows only some of the members, or joins at the same time as others, chooses slightly worse. This does no
/// harm.
///
/// A pure function, usable on any thread. Takes tens of milliseconds to half a second.
/// REQUIRES: as Ring::Build. newcomer.token_seed is ignored. The members may already contain the newcomer.
uint32_t ChooseTokenSeed(std::vector<RingMember> members, const RingMember& newcomer, int replication_factor);

}  // namespace orrery::ring
