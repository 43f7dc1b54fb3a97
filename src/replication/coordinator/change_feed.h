#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "orrery/messaging/invalidator.h"
#include "orrery/storage/key_event.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/key_event_queue.h"
#include "replication/replica/row_listener.h"

namespace orrery::replication {

/// Tells listening clients what happens to a shard's keys (docs/internals/features.md). Keyspace
/// notifications come from the commands that run here. Invalidations come from the rows, so they also cover
/// merges and the events of other nodes. Owned by the Shard; used on its loop.
class ChangeFeed final : public RowListener {
 public:
  ChangeFeed(const ShardContext* context, messaging::Bus* bus)
      : context_(*context), bus_(*bus), invalidator_(bus), key_events_(&context->options) {}

  messaging::Invalidator& invalidator() { return invalidator_; }
  /// The classes that are turned on, or 0 if no client listens.
  storage::KeyEventClasses WantedKeyEvents() const;
  /// Whether commands must wait until the listeners' nodes have caught up.
  bool IsBackedUp() const { return (bus_.is_flooded() || key_events_.is_full()) && WantedKeyEvents() != 0; }
  /// Whether the next turn would publish notifications that have waited.
  bool has_work() const { return key_events_.has_bursts() && bus_.is_ready() && bus_.has_spare_room(); }
  /// Whether a change in the slot may invalidate a cached key.
  bool IsWatched(SlotId slot) const { return invalidator_.HasReaders(slot) || ServesPrefixes(slot); }
  /// Whether some client would hear that a key of the slot has expired.
  bool ReportsExpiry(SlotId slot) const;

  /// Until the next call, rows change because this client's command ran here. nullptr: they do not.
  void SetWriter(const messaging::Tracker* writer);
  /// Takes the events of a command that has taken effect.
  void AddKeyEvents(SlotId slot, std::vector<storage::KeyEvent> events) {
    key_events_.Add(slot, std::move(events));
  }
  /// Invalidates the key that the row belongs to.
  void Invalidate(SlotId slot, std::string_view row_key);

  /// Publishes the key events of the turn.
  void AfterCommit();
  void OnReachChanged();

  void OnRowChange(const storage::ObservedChange& change) override;
  void OnElementsRemoved(SlotId slot, std::string_view key_prefix) override;
  void OnValueReplaced(SlotId slot, std::string_view row_key) override { Invalidate(slot, row_key); }
  void OnFlush(SlotId slot) override;
  void OnKeyWillChange(SlotId slot, std::string_view key_prefix) override;

 private:
  bool IsReported(SlotId slot) const;
  bool ServesPrefixes(SlotId slot) const;

  const ShardContext& context_;
  messaging::Bus& bus_;
  messaging::Invalidator invalidator_;
  KeyEventQueue key_events_;
  const messaging::Tracker* writer_ = nullptr;
  std::string last_key_prefix_;  ///< a command that changes many rows of a key reports it once
};

}  // namespace orrery::replication
