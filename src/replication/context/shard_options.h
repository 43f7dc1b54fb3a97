#pragma once

#include <cstddef>
#include <cstdint>

#include "orrery/replication/eviction_settings.h"
#include "orrery/replication/queue_place.h"
#include "orrery/replication/request.h"
#include "orrery/storage/chunk_sizes.h"
#include "orrery/storage/key_event.h"
#include "orrery/storage/transaction.h"
#include "replication/protocol/slow_lane.h"
#include "replication/replica/slot_table.h"

namespace orrery::replication {

/// When a commit counts as durable (redis.conf: appendfsync).
enum class SyncPolicy : uint8_t { kAlways, kEverySecond, kNo };

/// The settings of a shard. Most of them come from the node's configuration; tests change the others.
struct ShardOptions {
  size_t LoopOf(SlotId slot) const { return slot % loop_count; }
  bool Owns(SlotId slot) const { return LoopOf(slot) == loop_index; }

  size_t loop_index = 0;
  size_t loop_count = 1;
  SyncPolicy sync = SyncPolicy::kEverySecond;
  uint64_t request_timeout_us = 5'000'000;
  uint64_t anti_entropy_interval_us = 10'000'000;
  /// The time that 99 of 100 commands should not exceed while slots change hands. 0: no limit.
  uint64_t transfer_latency_target_us = 50'000;
  size_t backlog_bytes_max = 64 << 20;
  /// Fill the backlog even if no other member could ask for its events. For tests that read them there.
  bool lone_backlog = false;
  /// Whether scripts go on with guessed replies. Tests that need slow scripts turn it off.
  bool takes_guesses = true;
  /// The bundles of a script grow by one step for this many calls. A short script thus takes its slots at
  /// once.
  size_t calls_per_bundled_step = 32;
  /// A script asks for the HoldStamp after this many calls in a slot, even if no guess has needed it yet.
  /// The guesses then run the slot's writes again, which does not pay for a short script.
  size_t calls_before_stamp = 128;
  size_t guess_rows_max = 8192;     ///< a command that reads more gets no guess
  size_t home_read_rows_max = 256;  ///< a read of more is forwarded; 0: all are
  /// The two limits of LoadControl. A transaction is *wide* if it has at least wide_slots_min slots.
  size_t wide_slots_min = 32;
  size_t contenders_at_once = 8;
  /// A transaction that has waited this long behind long work gives up its other slots. It does so only a few
  /// times, because it may need two slots that take turns at long work.
  uint64_t slow_step_us_min = 15'000;
  int withdrawals_max = 4;
  /// A large transaction prepares and delivers its parts a few at a time, so that turns stay short.
  size_t part_bytes_at_once = 128 << 10;
  /// A commit record of more than four times this size is stored in such pieces.
  size_t record_piece_bytes = 256 << 10;
  size_t unread_events_max = 1024;  ///< see EventPacer
  size_t hint_bytes_max = size_t{1} << 30;
  /// Size limits. A command is refused if it would make a larger event or leave a larger row. Larger requests
  /// and replies are not forwarded. Links and stores take up to 4 GiB at once, so a row still fits if both
  /// sides of a partition have filled it.
  size_t event_bytes_max = size_t{1} << 30;
  size_t row_bytes_max = size_t{1} << 30;
  size_t request_bytes_max = kRequestBytesMax;
  size_t reply_bytes_max = kReplyBytesMax;
  size_t small_write_bytes = 1 << 20;  ///< an event or merge up to this size needs no WriteRoom
  SliceSizes slices;
  PieceSizes pieces;
  storage::ChunkSizes chunks;
  uint16_t deep_trim_min = storage::kUsualDeepTrimMin;
  uint16_t unshelved_rows = storage::kUsualUnshelvedRows;
  uint64_t spare_elements = kUsualSpareElements;  ///< see BlockedRequests
  size_t rows_between_breaks = 2048;              ///< of a long command
  size_t read_share_rows = 8192;                  ///< see HeavyReads
  size_t paused_bytes_max = 256 << 20;            ///< for all paused commands but the largest
  uint64_t rest_us_min = 0;  ///< after a step of long work; for simulations, whose steps take no time
  size_t merge_part_bytes = 256 << 10;
  size_t merge_whole_bytes = 8 << 10;  ///< an image up to this size is sent whole, without comparing
  size_t merge_leaf_bytes = 4 << 10;   ///< a range up to this size is not divided further
  size_t merge_fanout = 32;            ///< the number of pieces into which a range is divided
  uint64_t max_clock_ahead_ms = 300'000;
  /// A forwarded request that is older than this is not run. The sender may have turned to another
  /// coordinator, and a late run by a node that was paused could undo writes acknowledged since. Must be less
  /// than the time after which a silent node counts as down.
  uint64_t forward_age_max_ms = 500;
  /// For this long after its start, a node holds commands that it would refuse because links to other members
  /// are not up yet.
  uint64_t start_grace_us = 1'000'000;
  uint64_t probe_patience_us = 50'000;  ///< after this, all homes are asked, not just R - 1
  EvictionSettings eviction;
  uint64_t counted_bytes_per_tick = 16 << 20;  ///< of rows that were there before an evicting policy
  storage::KeyEventSettings key_events;
  size_t key_events_per_turn = 2048;  ///< see KeyEventQueue
  size_t tracked_keys_max = 0;        ///< see Invalidator
  uint64_t bus_patience_ms = 700;     ///< how long the message bus waits for a silent node
};

}  // namespace orrery::replication
