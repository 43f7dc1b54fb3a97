#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/replication/eviction_settings.h"

namespace orrery::storage {
class Transaction;
}

namespace orrery::replication {

/// A key that could be evicted.
struct Victim {
  uint64_t worth = 0;  ///< the key with the lowest goes first
  SlotId slot = 0;
  std::string key_prefix;
  uint64_t used_ms = 0;  ///< if the key is used after this time, it stays
  // Set once it is chosen.
  uint64_t bytes = 0;     ///< about as many as its removal frees
  uint64_t elements = 0;  ///< of a collection
  uint64_t cost = 0;      ///< of its removal, in bytes; 0 if growth has asked for it
};

struct KeyTally {
  uint64_t all = 0;
  uint64_t evictable = 0;  ///< by the policy
};

/// What the Evictor needs to know about keys. Implemented by `commands`; one per loop.
class VictimSource {
 public:
  virtual ~VictimSource() = default;
  /// The settings that are in force from now on.
  virtual void Configure(const EvictionSettings& settings) = 0;
  /// This node begins or ceases to coordinate the slot, and thus to see its reads.
  virtual void SetCoordinated(SlotId slot, bool is_ours, uint64_t since_ms) = 0;

  /// Of all slots of the loop.
  virtual KeyTally CountKeys() const = 0;
  virtual uint64_t EvictableIn(SlotId slot) const = 0;
  /// Adds up to `count` keys of the transaction's slot. In the long run, each key has its turn.
  virtual void Sample(storage::Transaction* transaction, size_t count, std::vector<Victim>* victims) = 0;
  /// Sets its bytes and elements.
  virtual void Weigh(storage::Transaction* transaction, Victim* victim) const = 0;
  /// The victim as an argument of InternalRequest::kEvict.
  virtual std::string ArgumentFor(const Victim& victim) const = 0;
};

/// How full a node is. All its loops add their figures (FillMeter). Thread-safe.
struct NodeFill {
  std::atomic<uint64_t> bytes = 0;  ///< the logical bytes of all rows
  std::atomic<uint64_t> grown = 0;  ///< all bytes that were ever added
  /// What counting has added to `bytes`, modulo 2^64.
  std::atomic<uint64_t> counted = 0;
  std::atomic<uint64_t> keys = 0;
  std::atomic<uint64_t> evictable_keys = 0;
  std::atomic<uint64_t> uncounted_slots = 0;
  /// Set by the node: the most bytes that its disk can take. 0: it has enough room.
  std::atomic<uint64_t> disk_limit = 0;
  /// Set by the node: the bytes of its disk that large writes may use (WriteRoom).
  std::atomic<uint64_t> disk_room = UINT64_MAX;
  std::atomic<uint64_t> disk_room_taken = 0;  ///< by the writes that are under way
  /// Set by the node: the least disk_room of the other members that have their reserve.
  std::atomic<uint64_t> peer_disk_room = UINT64_MAX;
  /// Until this monotonic time, some slot waits for room on the disk.
  std::atomic<uint64_t> wants_room_until_us = 0;
  /// Until this monotonic time, some loop may still have rows that the other homes have evicted.
  std::atomic<uint64_t> behind_until_us = 0;

  // Set by the first loop.
  std::atomic<uint64_t> limit = 0;  ///< 0: none
  std::atomic<bool> is_stalled = false;

  // Set by the loop that sends a report.
  std::atomic<uint64_t> reports = 0;
  std::atomic<uint64_t> reported_traffic = 0;
  std::atomic<bool> reported_stuck = false;
  /// Only the first loop clears it, just before it reports again. So a fall is always reported last.
  std::atomic<bool> reported_nearly_full = false;
};

}  // namespace orrery::replication
