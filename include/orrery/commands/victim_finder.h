#pragma once

#include <map>
#include <string>
#include <vector>

#include "orrery/commands/executor.h"
#include "orrery/commands/key_usage.h"
#include "orrery/replication/eviction.h"

namespace orrery::commands {

/// Samples the keys of a slot, and ranks them by the eviction policy. It reads the stored keys, so it also
/// finds those that no client has used since the start. One per loop.
class VictimFinder final : public replication::VictimSource {
 public:
  /// While a policy evicts, the executor notes the use of keys here. Both must outlive this object.
  VictimFinder(Executor* executor, const types::KeyCensus* census, size_t usage_bytes_max)
      : executor_(*executor), census_(*census), usage_(census, usage_bytes_max) {}

  void Configure(const replication::EvictionSettings& settings) override;
  void SetCoordinated(SlotId slot, bool is_ours, uint64_t since_ms) override {
    usage_.SetCoordinated(slot, is_ours, since_ms);
  }
  uint64_t EvictableIn(SlotId slot) const override { return EvictableOf(census_.InSlot(slot)); }
  replication::KeyTally CountKeys() const override {
    return {census_.all().keys, EvictableOf(census_.all())};
  }
  void Sample(storage::Transaction* transaction, size_t count,
              std::vector<replication::Victim>* victims) override;
  void Weigh(storage::Transaction* transaction, replication::Victim* victim) const override;
  std::string ArgumentFor(const replication::Victim& victim) const override;

 private:
  const replication::EvictionPolicy& policy() const { return usage_.settings().policy; }
  uint64_t EvictableOf(const types::KeyCounts& counts) const {
    return policy().is_volatile ? counts.expires : counts.keys;
  }
  void Rank(storage::Transaction* transaction, replication::Victim* victim);

  Executor& executor_;
  const types::KeyCensus& census_;
  types::Chance chance_{1};
  KeyUsage usage_;
  std::vector<std::string> next_;  ///< by slot: where its next sample begins; empty: at its start
  /// For volatile-ttl, in slots whose earliest deadlines are all of hash fields: how far they go.
  std::map<SlotId, std::string> searched_;
};

}  // namespace orrery::commands
