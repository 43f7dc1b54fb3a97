#pragma once

#include <bitset>
#include <cstdint>
#include <optional>

#include "orrery/base/slot.h"
#include "orrery/causality/hybrid_clock.h"

namespace orrery::replication {

/// The question of a survey of the keyspace.
struct SurveyQuery {
  /// The database whose keys are counted. nullopt: only ask whether there is anything in any database.
  std::optional<uint8_t> db;
  uint8_t read_quorum = 0;               ///< 0: the cluster's R
  uint8_t write_quorum = 0;              ///< 0: the cluster's W
  std::bitset<kSlotCount> skipped = {};  ///< slots to report as empty

  bool operator==(const SurveyQuery&) const = default;
};

/// The result of a survey: which slots may hold keys, according to the nodes that have answered.
struct KeySurvey {
  /// The result if no node has answered.
  static KeySurvey InDoubt(const SurveyQuery& query) { return {~query.skipped, {}}; }

  /// A bit is clear only if a quorum read would certainly find no key: a quorum of homes in service reported
  /// none at the same slot clock, no home disagreed, and no node keeps a hint for the slot. In doubt, the bit
  /// is set. Needless doubt costs one request; false certainty would hide keys.
  std::bitset<kSlotCount> may_have_keys;
  /// Slots whose number of keys is equally certain. Only these count toward `keys`.
  std::bitset<kSlotCount> counted;
  /// Keys in the counted slots. As with DBSIZE in Redis, this includes expired keys that are not purged yet.
  uint64_t keys = 0;
  /// The oldest flush of the database that has not ended, on any node that has answered. 0: none.
  causality::HybridTime oldest_flush = 0;
};

/// A FLUSHDB or FLUSHALL. Surveys report it for as long as this object exists.
struct RunningFlush {
  causality::HybridTime begun = 0;
  std::optional<uint8_t> db;  ///< nullopt: all
};

}  // namespace orrery::replication
