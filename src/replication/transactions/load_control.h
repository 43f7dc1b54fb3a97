#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "replication/protocol/step.h"

namespace orrery::replication {

/// What is known about the slots that a transaction needs.
struct Footprint {
  /// REQUIRES: the slots are sorted and distinct.
  static Footprint Of(std::span<const SlotId> slots, size_t wide_min);

  bool is_wide() const { return !probes.empty(); }

  size_t width = 0;  ///< the number of slots
  /// The lowest slots of a wide transaction. Two such transactions that conflict probably meet there.
  std::vector<SlotId> probes = {};
};

/// Limits how many transactions of one loop compete for slots. Without a limit, each commit makes all others
/// start again, until hardly any ends (docs/internals/features.md). Pure.
///
/// The chance of a conflict grows with the square of the width (Tay, Goodman and Suri, "Locking Performance
/// in Centralized Databases"), so that is a transaction's weight. Transactions of about the same width share
/// a *lane*, in which the oldest goes first.
class LoadControl {
 public:
  /// A lane usually admits `at_once` transactions of up to `wide_min` slots, or fewer wider ones.
  LoadControl(size_t wide_min, size_t at_once) : wide_min_(wide_min), at_once_(at_once) { Clear(); }

  /// Lets the transaction wait for its turn. A group takes the lane of its members. Returns whether the lane
  /// is crowded.
  bool Add(const TransactionId& id, size_t width, std::optional<size_t> member_width = {});
  /// Call this before Add if the transaction has lost a conflict, and not for the first time.
  void OnLostAgain(const TransactionId& id);
  /// A transaction whose turn has come.
  std::optional<TransactionId> Admit();
  /// REQUIRES: the transaction does not wait.
  void OnEnded(const TransactionId& id);
  /// Call this ten times a second. turn_ticks: see CommitPace.
  void Tick(uint64_t turn_ticks);
  void Clear() { lanes_.fill({.limit = budget()}); }

  size_t waiting() const;

 private:
  using Weights = std::map<TransactionId, size_t>;
  struct Lane {
    Weights waiting = {}, admitted = {};
    size_t weight = 0;   ///< of the admitted ones
    size_t limit = 0;    ///< for that weight; one transaction may always run
    uint64_t ticks = 0;  ///< since a turn has begun or ended

    bool HasRoomFor(size_t more) const { return weight == 0 || weight + more <= limit; }
  };

  size_t budget() const { return at_once_ * wide_min_ * wide_min_; }
  Lane& LaneFor(size_t width);
  Lane* Release(const TransactionId& id);

  const size_t wide_min_;
  const size_t at_once_;
  std::array<Lane, 4> lanes_;
};

}  // namespace orrery::replication
