#pragma once

#include <map>
#include <string_view>
#include <tuple>
#include <vector>

#include "orrery/storage/hint_store.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// Lists the parts of the commit records that a loop keeps as hints. A hint may be the last copy of a record,
/// so its parts are pending like those of a stored record.
class HintedRecords {
 public:
  HintedRecords(ShardContext* context, const storage::HintStore* store)
      : context_(*context), store_(*store) {}

  /// Reads the hints that the store has already.
  void Load();
  void OnHintAdded(NodeId home, std::string_view event_bytes);
  /// Forgets the records whose hints have been delivered.
  void Sweep();

 private:
  ShardContext& context_;
  const storage::HintStore& store_;
  std::map<std::tuple<NodeId, SlotId, causality::Dot>, std::vector<PendingParts::Entry>> records_;
};

}  // namespace orrery::replication
