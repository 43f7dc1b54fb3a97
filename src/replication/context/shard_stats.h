#pragma once

#include <cstdint>

namespace orrery::replication {

/// Counters for INFO and tests. Only the shard's loop changes them.
struct ShardStats {
  uint64_t events_made = 0;
  uint64_t events_applied = 0;
  uint64_t events_duplicate = 0;
  uint64_t events_early = 0;
  uint64_t events_foreign = 0;  ///< for slots of which this node is not a home
  uint64_t evicted_keys = 0;
  uint64_t probes_sent = 0;
  uint64_t probes_joined = 0;  ///< reads that shared one question to another home with the whole turn
  uint64_t probes_spared = 0;  ///< reads whose entry node had already answered for them
  uint64_t home_reads = 0;     ///< reads that ran on our copy instead of being forwarded
  uint64_t reads_repaired = 0;
  uint64_t hints_stored = 0;
  uint64_t hints_delivered = 0;
  uint64_t hints_refused = 0;
  uint64_t merges_done = 0;
  uint64_t merge_rows = 0;        ///< received
  uint64_t merge_rows_equal = 0;  ///< not received, because they were equal
  uint64_t merge_bytes = 0;       ///< received, as rows and hashes
  uint64_t merges_refuted = 0;    ///< comparisons that did not add up
  uint64_t digest_mismatches = 0;
  uint64_t incarnations_pruned = 0;  ///< slots in which old incarnations were pruned
  uint64_t corrupt_slots = 0;
  uint64_t repaired_slots = 0;  ///< of the corrupt slots, those back in service
  uint64_t bad_frames = 0;
  uint64_t unknown_messages = 0;  ///< of types that only newer versions know; skipped
  uint64_t clock_refused = 0;
  uint64_t replies_held = 0;  ///< replies of other coordinators that were held until their event was here
  uint64_t forwarded = 0;
  uint64_t relayed = 0;
  uint64_t handed_over = 0;   ///< commands that a home ahead of this node ran while this node merged
  uint64_t transactions = 0;  ///< with holds, led by this loop
  uint64_t transaction_restarts = 0;
  uint64_t transactions_grouped = 0;
  uint64_t holds_abandoned = 0;  ///< prepared holds that ended in doubt
  uint64_t unknown_outcomes = 0;
  uint64_t no_replicas = 0;
  uint64_t cluster_down = 0;
  uint64_t placements_taken = 0;
  uint64_t placements_given = 0;
  uint64_t slots_dropped = 0;
  uint64_t placements_claimed = 0;  ///< of the placements taken, those from removed nodes
  /// Received for slots in which this node is taking a placement: rows, hashes and events.
  uint64_t copied_bytes = 0;
  uint64_t given_bytes = 0;  ///< sent to nodes that are not homes yet
};

}  // namespace orrery::replication
