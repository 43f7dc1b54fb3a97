#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orrery/types/stream_id.h"

namespace orrery::types {

// The parts of a stream as plain values.

struct StreamEntry {
  StreamId id;
  /// Fields and values, alternating: their number as a varint, then each as Encoder::PutBytes writes it.
  std::string fields;
};

/// What a stream remembers even after its entries are gone.
struct StreamState {
  StreamId last_id;
  StreamId max_deleted_id;
  uint64_t entries_added = 0;
  bool last_id_is_tagged = false;  ///< its sequence number names a coordinator (docs/internals/data-model.md)
};

/// An entry that a consumer has received but not acknowledged.
struct PendingEntry {
  StreamId id;
  std::string consumer;
  uint64_t delivered_ms = 0;
  uint64_t deliveries = 0;
};

struct GroupPosition {
  StreamId last_delivered;
  std::optional<uint64_t> entries_read;  ///< nullopt if unknown
};

/// When each consumer of a group was last seen, in milliseconds since the epoch.
using ConsumerTimes = std::map<std::string, uint64_t>;

/// A whole stream, for DUMP, RESTORE, COPY and RENAME.
struct StreamValue {
  struct Group {
    GroupPosition position;
    ConsumerTimes consumers;            ///< includes the owner of every pending entry
    std::vector<PendingEntry> pending;  ///< sorted by ID
  };

  StreamState state;
  std::vector<StreamEntry> entries;  ///< sorted by ID
  std::map<std::string, Group> groups;

  StreamId first_id() const { return entries.empty() ? StreamId() : entries.front().id; }
};

/// How many entries were ever added up to this ID. nullopt if deletions or trimming hide the answer.
std::optional<uint64_t> EntriesAddedThrough(StreamId id, const StreamState& state, uint64_t length,
                                            StreamId first_id);

}  // namespace orrery::types
