#pragma once

#include <cstddef>

#include "orrery/base/marks.h"
#include "replication/context/shard_context.h"

namespace orrery::replication {

/// What it takes to apply an event.
struct EventWork {
  static constexpr size_t kBytesPerStep = 256;

  size_t changes = 0;
  size_t bytes = 0;
  size_t erased_rows = 0;  ///< by its scopes

  size_t steps() const { return kStepsPerChange * changes + bytes / kBytesPerStep + erased_rows; }
};

/// Keeps a turn short when *heavy* events come for many slots at once. All slots have one share together, and
/// further heavy work waits for a later turn. The share grows with the light events, so that purges and
/// evictions keep up with the writers. The Coordinator and CatchUp each have one.
class HeavyShare {
 public:
  explicit HeavyShare(ShardContext* context) : context_(*context) {}

  bool IsHeavy(size_t steps) const { return steps >= 2 * context_.options.slices.bulk_min; }
  /// Whether a scope can be heavy in this slot.
  bool HasManyElements(SlotId slot) const {
    const SlotReplica* const replica = context_.slots->Find(slot);
    return replica != nullptr && replica->collection_rows() >= context_.options.slices.bulk_min;
  }
  void OnApplied(size_t steps, bool is_heavy) { (is_heavy ? heavy_steps_ : light_steps_) += steps; }
  bool is_used_up() const { return heavy_steps_ > size_ && !ORRERY_MUTATION("turns-take-all-heavy-events"); }

  /// Call this once in each turn, just before the work that has waited. That is long work, so it may have to
  /// rest. slices: the least size of the share. Returns whether there is a new one.
  bool Renew(size_t slices, bool has_waiting) {
    // If each turn waits for the disk, short turns and rests would take too long in all.
    constexpr size_t kGrowthIfSynced = 8;
    const bool syncs = context_.options.sync == SyncPolicy::kAlways;
    if (has_waiting && !syncs && MustRest()) return false;
    size_ = slices * (syncs ? kGrowthIfSynced : 1) * context_.options.slices.slice;
    if (!ORRERY_MUTATION("heavy-events-fall-behind")) size_ += 2 * light_steps_;
    heavy_steps_ = light_steps_ = 0;
    return true;
  }

 private:
  // Heavy work may rest from the start. It moves from slot to slot, so no tick would notice that it lasts.
  // The turn counts as a step even if the share is unused: a TurnShare may have skipped the last turn.
  bool MustRest() {
    if (is_used_up() && !ORRERY_MUTATION("heavy-events-never-rest")) context_.rests.Allow(true);
    return !context_.TryLongStep() && is_used_up();
  }

  ShardContext& context_;
  size_t size_ = 0;
  size_t light_steps_ = 0;
  size_t heavy_steps_ = 0;
};

}  // namespace orrery::replication
