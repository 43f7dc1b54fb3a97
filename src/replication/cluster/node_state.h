#pragma once

#include <cstdint>

#include "orrery/base/status.h"
#include "orrery/causality/dot.h"
#include "orrery/membership/member.h"
#include "orrery/replication/catalog.h"
#include "orrery/runtime/random.h"
#include "orrery/storage/row_store.h"

namespace orrery::replication {

/// What a node stores about itself in Table::kNode: its id, which lasts as long as the disk, its latest
/// incarnation, and the members that it knows.
struct NodeState {
  NodeId id;
  uint64_t incarnation = 0;
  membership::MembershipMap members;
  /// It is a newcomer that no member has admitted yet (ClusterView::awaits_meeting).
  bool awaits_meeting = false;
  bool is_first_incarnation = false;     ///< not stored: the disk was empty when this incarnation began
  bool is_from_earlier_release = false;  ///< a release before 0.3 has made this disk
  /// Loaded with the rest, but saved by CatalogReplica, which takes it over.
  CatalogPtr catalog = std::make_shared<const Catalog>();
};

/// An empty store gives a state without an id. Returns kCorruption if the state cannot be decoded.
Result<NodeState> LoadNodeState(const storage::RowStore& store);
/// Adds the state to the store's pending batch.
void SaveNodeState(const NodeState& state, storage::RowStore* store);

/// Chooses a new incarnation, greater than the stored one and than any that peers know. It comes from the
/// wall clock and has random low bits, so that an actor never repeats, even after lost writes or with an old
/// disk.
uint64_t NextIncarnation(uint64_t stored, uint64_t known_to_peers, uint64_t wall_ms, runtime::Random* random);

/// The first thing that a node does with its store: folds the journals, loads the state, assigns fresh_id if
/// the disk is empty, takes the next incarnation, and syncs. Returns the store's errors.
Result<NodeState> BeginIncarnation(storage::RowStore* store, NodeId fresh_id, uint64_t wall_ms,
                                   runtime::Random* random);

}  // namespace orrery::replication
