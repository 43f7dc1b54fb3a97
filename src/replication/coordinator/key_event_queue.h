#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/storage/key_event.h"
#include "replication/context/shard_options.h"

namespace orrery::replication {

/// The keyspace notifications that a loop has not published yet. Most go at the end of their turn. Those of a
/// command with very many form a *burst*, which goes a share at a time. Later ones of that slot follow
/// it, so each key's notifications keep their order.
class KeyEventQueue {
 public:
  using Events = std::vector<storage::KeyEvent>;

  explicit KeyEventQueue(const ShardOptions* options) : options_(*options) {}

  /// Takes the events of one command.
  void Add(SlotId slot, Events events);
  /// Returns the events to publish now. They include a share of the bursts if there is room for that.
  Events TakeDue(bool has_room);

  bool has_bursts() const { return waiting_ > 0; }
  /// Whether commands should wait, so that the bursts stay within bounds.
  bool is_full() const { return waiting_ > kWaitingTurnsMax * options_.key_events_per_turn; }

 private:
  static constexpr size_t kWaitingTurnsMax = 2048;

  struct Burst {
    std::deque<Events> commands;
    size_t next = 0;  ///< in the first of these
  };

  const ShardOptions& options_;
  Events due_;
  std::map<SlotId, Burst> bursts_;
  size_t waiting_ = 0;
  size_t short_added_ = 0;  ///< events of short commands that have joined a burst since the last share
  SlotId next_slot_ = 0;    ///< the bursts take turns
};

}  // namespace orrery::replication
