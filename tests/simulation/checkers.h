#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "replication/protocol/slow_lane.h"
#include "simulation/cluster.h"
#include "simulation/copies.h"
#include "simulation/operation.h"
#include "simulation/transactions/transaction_checkers.h"

namespace orrery::simulation {

/// Watches a cluster and fails it as soon as it breaks a promise. A failure names the checker, as listed in
/// CONTRIBUTING.md: once, exact, voided, monotone, contiguous, copies, survives, fresh, converge, counter,
/// whole, sketch, elements, queue, mismatch, order, available, derived, linear, refused, twice, pruned,
/// bounded, dropped, left, transferred, stream.
class Checkers final : public ClusterWatcher {
 public:
  explicit Checkers(Cluster* cluster);

  // Events of the simulation.
  void BeforeCommit(Port port) override;
  void AfterTurn(Port port) override;
  void OnExecution(size_t node, const Execution& execution) override;
  void OnSend(size_t node, NodeId to, std::string_view frame) override;
  void BeforeCrash(size_t node) override;
  void AfterStart(size_t node) override;
  void OnDiskGone(size_t node) override;
  void OnLeft(size_t node) override;
  void OnInvoke(Operation* operation);
  /// Called during the entry node's turn.
  void OnReply(Operation* operation) { replied_.push_back(operation); }
  /// The client got the reply of a whole command, which may consist of several operations.
  void OnCallReply(const Call& call);
  /// The cluster has refused the call's transaction, or has not told its outcome.
  void OnUnserved(const Call& call);

  /// Compares every row of every replica, byte by byte.
  void CheckRowsDeeply();
  /// Why the cluster is not at rest yet; empty if it is.
  std::string NotConverged();
  /// Checks a cluster at rest. REQUIRES: NotConverged() is empty.
  void CheckAtRest();

  /// At rest: whether the homes have the event.
  bool HasSurvived(SlotId slot, const causality::Dot& dot) const;
  /// At rest: whether the execution's event is missing for a reason that would excuse an acknowledged write.
  bool IsLostWithAllCopies(const Execution& execution) const;

  TransactionCheckers& transactions() { return transactions_; }
  const History& history() const { return history_; }
  const std::map<uint64_t, Operation*>& operations() const { return operations_; }
  uint64_t acknowledged() const { return acknowledged_count_; }
  uint64_t lost_excused() const { return lost_excused_; }
  /// The run has no faults that could make a read stale, so every read must be fresh.
  void ExpectFresh() { expect_fresh_ = true; }
  /// The run has no faults that could make the cluster refuse a command.
  void ExpectAnswers() { expect_answers_ = true; }
  /// A scenario has changed the setting.
  void ExpectWriteZones(size_t zones) { write_zones_ = zones; }

 private:
  struct Known {
    causality::SlotClock clock;
    uint64_t digest = 0;
    size_t voided = 0;
    uint64_t corrupt_slots = 0;
    uint64_t dropped_slots = 0;
    bool is_unfinished = false;
  };
  struct HintCounts {
    uint64_t stored = 0;
    uint64_t total = 0;
    bool operator==(const HintCounts&) const = default;
  };
  struct NodeBook {
    bool started = false;
    std::map<SlotId, Known> known;
    std::map<SlotId, size_t> placements;     ///< how many it knew of after its last turn
    std::map<size_t, HintCounts> hints;      ///< by loop
    std::map<size_t, size_t> backlog_bytes;  ///< by loop
    std::map<SlotId, causality::VersionVector> committed;
    std::map<SlotId, causality::VersionVector> presumable;  ///< see RecordPresumable
    std::map<SlotId, replication::SlotImage> aside;  ///< damaged slots: the part that is still readable
  };

  void RecordOwn(size_t node, SlotId slot, const replication::SlotReplica& replica);
  void RecordPresumable(size_t node, const replication::ShardContext& context,
                        const replication::SlotReplica& replica);
  void RecordEvent(size_t node, const causality::EventPtr& event);
  void RecordParts(size_t node);
  bool MustServe(size_t entry);
  bool MayLoseWrites() const;
  size_t CopiesNeeded(const Execution& execution) const;
  void CheckPlacements(size_t node, SlotId slot, const causality::SlotClock& clock);
  void LowerPromises(size_t node, SlotId slot, const causality::VersionVector& kept);
  void CheckDrop(size_t node, SlotId slot, const causality::SlotClock& had);
  void CheckReplica(size_t node, SlotId slot, const replication::SlotReplica& replica);
  void NoteDamage(size_t node, SlotId slot, const replication::SlotReplica& replica);
  bool IsDestroyed(size_t node, SlotId slot, const replication::SlotReplica& replica,
                   const Expected& expected);
  bool IsReadableAnywhere(size_t node, SlotId slot, const std::string& row_key, const causality::Dot& dot);
  void CheckFloors(size_t node, SlotId slot, const replication::SlotReplica& replica);
  void CheckClosed(size_t node, SlotId slot, const causality::Actor& actor);
  void CheckBounds(Port port);
  void CheckAlarms(Port port);
  void CheckSiblings();
  void CheckHints(Port port);
  bool IsOnADisk(SlotId slot, const causality::Dot& dot);
  void CheckReply(Operation* operation);
  std::string NotOnEnough(const Execution& execution);
  void CheckFresh(const Operation& operation);
  void CheckZones(const Operation& operation, const Execution& execution);
  void CheckSurvivors();
  void CheckCounters();
  void CheckSketches();
  void CheckElements();
  void CheckQueues();
  void CheckStreams();
  void CheckOrder();
  void CheckDerived();
  void CheckLinearizable();
  std::set<std::pair<SlotId, causality::Dot>> HintsOf(Port port);
  std::set<std::pair<SlotId, causality::Dot>> HintsOf(size_t node);
  std::string NotDrained();
  std::string NotPlaced(SlotId slot);
  std::string Names(const std::vector<NodeId>& nodes);
  bool Covers(const replication::SlotReplica* replica, SlotId slot, const causality::Dot& dot) const;
  bool IsStranded(SlotId slot, const causality::Dot& dot) const;
  std::string At(size_t node, SlotId slot);
  void Fail(const std::string& checker, const std::string& what) { cluster_.Fail(checker + ": " + what); }

  Cluster& cluster_;
  History history_;
  Copies copies_;
  TransactionCheckers transactions_;
  std::vector<std::string> new_records_;  ///< commit records whose parts are not in the history yet
  /// By sender, its loop, and receiver.
  std::map<std::tuple<size_t, uint16_t, NodeId>, replication::PieceCollector> sent_pieces_;
  std::vector<NodeBook> books_;
  std::map<uint64_t, Operation*> operations_;
  std::map<SlotId, causality::SlotClock> acknowledged_;
  std::set<std::pair<SlotId, causality::Dot>> acknowledged_dots_;
  /// A placement that a node was given, and what the transfer source had at that moment. The clock is reset
  /// once the new owner is in service.
  using GivenPlacement = std::tuple<SlotId, uint8_t, uint64_t, NodeId>;
  struct Promise {
    NodeId source;
    uint64_t setbacks = 0;  ///< of the source, so far
    std::optional<causality::VersionVector> clock;
  };
  std::map<GivenPlacement, Promise> given_placements_;
  std::set<NodeId> lost_disks_;
  std::map<std::tuple<SlotId, causality::Actor, size_t>, uint64_t> on_enough_;
  std::vector<Operation*> replied_;
  uint64_t acknowledged_count_ = 0;
  uint64_t lost_excused_ = 0;
  bool expect_fresh_ = false;
  bool expect_answers_ = false;
  size_t write_zones_ = cluster_.options().WriteZones();
};

}  // namespace orrery::simulation
