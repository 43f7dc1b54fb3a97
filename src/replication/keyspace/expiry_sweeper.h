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
  /// Goes on if the turn had no room for more purges.
  void EndTurn();
  /// For tests: whether expired rows are purged.
  void SetActive(bool active) { active_ = active; }

 private:
  bool HasRowsInService(SlotId slot) const;
  size_t StepsToOutrun(uint64_t deadlines) const;
  bool IsTurnUsedUp() const;
  bool HasRoom() const;
  void SweepOn();
  void SweepDueSlots(uint64_t now_ms);
  void GoOnWithRound(uint64_t now_ms);
  void Sweep(SlotId slot, uint64_t now_ms);
  bool IsReadyForPurge(SlotId slot, uint64_t now_ms);
  size_t StepsOfPurge(SlotId slot, uint64_t now_ms) const;
  /// It removes more_keys besides the usual rows.
  void Purge(SlotId slot, size_t steps, uint64_t more_keys);
  void InvalidateExpired(SlotId slot);

  ShardContext& context_;
  Coordinator& coordinator_;
  ExpirySchedule& schedule_;
  /// For slots that cannot be purged: keys that expired before this time are already invalidated.
  std::map<SlotId, uint64_t> invalidated_ms_;
  /// Table::kExpiry shows only a hash's first deadline. More of its fields may expire while the purge waits.
  std::map<SlotId, std::set<std::string>> overdue_hashes_;
  std::map<SlotId, size_t> purging_;  ///< the slots with a purge in flight, and its steps
  size_t steps_in_flight_ = 0;
  // For this turn.
  size_t turn_steps_ = 0;  ///< of the purges that it has begun
  size_t turn_steps_max_ = 0;
  // For this tick.
  uint64_t deadlines_written_ = 0;
  size_t steps_max_ = 0;
  int due_slots_left_ = 0;
  int passes_left_ = 0;
  int looks_left_ = 0;

  SlotId next_ = 0;
  bool active_ = true;
};

}  // namespace orrery::replication
