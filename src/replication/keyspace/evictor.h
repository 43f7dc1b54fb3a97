#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "orrery/replication/eviction.h"
#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/coordinator.h"
#include "replication/keyspace/fill_meter.h"

namespace orrery::replication {

/// Evicts keys from the slots that this loop coordinates, while one of their homes is above its limit
/// (docs/internals/features.md#eviction). Like a purge, an eviction is an ordinary event.
///
/// Many loops of many nodes free space for one home, and they do not talk to each other. Each has a *debt*:
/// the part of the home's growth that matches its part of the home's keys. So together they free what was
/// added, and a quick loop does not lose more keys than a slow one. Owned by the Shard; used on its loop.
class Evictor {
 public:
  struct Parts {
    const CatchUp* catch_up = nullptr;
    Coordinator* coordinator = nullptr;
    VictimSource* victims = nullptr;  ///< null: nothing is ever evicted
    NodeFill* fill = nullptr;         ///< may be null if there is only one loop
  };

  Evictor(ShardContext* context, const Parts& parts);

  /// Call this when the options have changed.
  void Configure();
  void OnViewChanged();
  /// Also notes that this node may have missed evictions.
  void OnReachChanged();
  void OnFill(NodeId from, const FillMessage& fill);
  void Tick();
  /// Submits the evictions of this turn.
  void BeforeCommit() {
    if (meter_.is_counting()) meter_.CountOn();
    if (has_work_) PayDebts();
  }
  void AfterCommit();

  bool is_on() const { return settings_.policy.evicts(); }
  bool has_work() const { return has_work_ || meter_.is_counting(); }
  /// Whether clients may not add data now, because a disk is full or a home finds nothing to evict.
  bool is_out_of_room() const { return is_out_of_room_; }

 private:
  /// A slot, and the sum of the weights up to and including it.
  struct WeightedSlot {
    SlotId slot = 0;
    uint64_t weights = 0;
  };
  struct Home {
    FillMessage fill;
    uint64_t growth = 0;        ///< in this period
    uint64_t least_excess = 0;  ///< in this period
    uint64_t least_excess_before = 0;
    bool has_reported = false;  ///< in this period
    double debt = 0;            ///< bytes; negative if we have freed more than we had to
    /// The part of the debt that its growth has made. Negative if this tick's victims have freed more.
    double growth_debt = 0;
    uint64_t bytes_in_flight = 0;
    // As of the last survey.
    std::vector<WeightedSlot> slots;  ///< those that we coordinate
    double share = 0;                 ///< our part of its keys

    double KeyBytes() const;
    bool IsOwed() const { return fill.excess() > 0 && debt >= KeyBytes() / 2; }
    void Pay(double bytes);
  };

  void Measure();
  void Learn(NodeId node, const FillMessage& fill);
  void TakeOnGrowth(uint64_t growth, Home* home);
  void UpdateVerdicts();
  void TakeOnStandingExcess(bool will_fall, Home* home);

  void FindOwnSlots();
  void SurveyIfStale();
  bool HasUnappliedEviction(SlotId slot) const;
  bool MayEvictIn(SlotId slot) const;
  storage::Transaction Look(SlotId slot) const;

  /// In bytes.
  double RoomInFlight() const;
  bool MayPay(const Home& home) const;
  void PayDebts();
  void Sample(const Home& home, size_t count);
  std::vector<Victim> Choose(NodeId node, Home* home);
  void Evict(std::span<const Victim> victims, bool is_for_growth);
  template <typename Change>
  void ForHomes(std::span<const NodeId> nodes, const Change& change);

  ShardContext& context_;
  const Parts parts_;
  NodeFill lone_fill_;
  FillMeter meter_;
  EvictionSettings settings_;     ///< in force
  std::map<NodeId, Home> homes_;  ///< this node, and the peers that have reported
  bool has_work_ = false;
  bool is_out_of_room_ = false;
  bool is_resting_ = false;             ///< until the next tick
  bool has_taken_on_excess_ = false;    ///< when the last period ended
  std::optional<SlotId> awaited_slot_;  ///< of the latest eviction, until it is applied; that ends a rest
  int ticks_ = 0;
  uint64_t cost_in_flight_ = 0;  ///< of the evictions that began in this tick

  std::bitset<kSlotCount> own_slots_;  ///< those that we coordinate as a home
  uint64_t own_slots_checked_ms_ = 0;
  bool are_own_slots_stale_ = true;
  uint64_t placement_changes_ = 0;
  uint64_t survey_until_us_ = 0;
  uint64_t surveyed_keys_ = 0;
  uint64_t evicted_since_survey_ = 0;

  std::vector<Victim> pool_;                               ///< the best of the samples so far
  std::multimap<SlotId, const PendingRequest*> evicting_;  ///< the evictions in flight, the oldest first
};

}  // namespace orrery::replication
