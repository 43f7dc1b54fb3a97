#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/keyspace/expiry_schedule.h"

namespace orrery::replication {

/// Purges expired rows in the slots that this node coordinates. A purge is an ordinary event, so all replicas
/// agree. It must not remove what an acknowledged EXPIRE or PERSIST has kept alive. So it first reads from
/// all participants, and waits while the absent members could form a write quorum
/// (docs/internals/data-model.md).
///
/// Commands do not see expired rows anyway, so the sweeper normally takes its time. A round over all slots
/// takes a second if few of them have deadlines, and some seconds if all have. Only while clients listen for
/// changes does it purge a slot as soon as a row expires. Owned by the Shard; used on its loop.
class ExpirySweeper {
 public:
  ExpirySweeper(ShardContext* context, Coordinator* coordinator, ExpirySchedule* schedule)
      : context_(*context), coordinator_(*coordinator), schedule_(*schedule) {}

  void Tick();
  /// For tests: whether expired rows are purged.
  void SetActive(bool active) { active_ = active; }

 private:
  bool HasRowsInService(SlotId slot) const;
  void SweepDueSlots(uint64_t now_ms);
  /// more_rows: than a usual purge removes.
  void Sweep(SlotId slot, uint64_t now_ms, uint64_t more_rows = 0);
  void Purge(SlotId slot, uint64_t more_rows);
  void InvalidateExpired(SlotId slot);

  ShardContext& context_;
  Coordinator& coordinator_;
  ExpirySchedule& schedule_;
  /// For slots that cannot be purged: keys that expired before this time are already invalidated.
  std::map<SlotId, uint64_t> invalidated_ms_;
  /// Table::kExpiry shows only a hash's first deadline. More of its fields may expire while the purge waits.
  std::map<SlotId, std::set<std::string>> overdue_hashes_;
  std::set<SlotId> purging_;  ///< the slots with a purge in flight
  int due_slots_left_ = 0;    ///< in this tick
  SlotId next_ = 0;
  bool active_ = true;
};

}  // namespace orrery::replication
