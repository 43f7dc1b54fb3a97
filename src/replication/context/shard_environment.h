#pragma once

#include <functional>
#include <string>

#include "orrery/causality/hybrid_clock.h"
#include "orrery/replication/request.h"
#include "orrery/runtime/clock.h"
#include "orrery/runtime/random.h"
#include "orrery/runtime/timers.h"
#include "orrery/storage/row_store.h"
#include "replication/context/loop_messenger.h"
#include "replication/protocol/outbox.h"
#include "replication/replica/slot_table.h"
#include "replication/slots/pending_parts.h"

namespace orrery::replication {

class ChangeFeed;
class WatchedKeys;

/// A shard's identity and the services that its parts use. Constant once the Shard is constructed. The
/// services outlive the parts.
struct ShardEnvironment {
  causality::Actor self;

  // Provided by the node.
  runtime::Clock* clock = nullptr;
  runtime::Timers* timers = nullptr;
  runtime::Random* random = nullptr;
  storage::RowStore* store = nullptr;
  storage::RowObserver* observer = nullptr;
  PendingParts* pending_parts = nullptr;
  CommandExecutor* executor = nullptr;
  LoopMessenger* messenger = nullptr;  ///< may be null if there is only one loop
  std::function<void(const std::string&)> log;

  // Owned by the Shard.
  causality::HybridClock* hybrid = nullptr;
  Outbox* outbox = nullptr;
  SlotTable* slots = nullptr;
  const RemoteChanges* remote_changes = nullptr;
  ChangeFeed* feed = nullptr;
  WatchedKeys* watched_keys = nullptr;
};

}  // namespace orrery::replication
