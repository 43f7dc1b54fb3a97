#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "orrery/runtime/transport.h"
#include "orrery/storage/hint_store.h"
#include "orrery/storage/row_observer.h"
#include "replication/catch_up/catch_up.h"
#include "replication/context/shard_context.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/coordinator.h"
#include "replication/coordinator/copy_counter.h"
#include "replication/coordinator/router.h"
#include "replication/coordinator/watched_keys.h"
#include "replication/hints/hint_service.h"
#include "replication/incarnations/incarnation_pruner.h"
#include "replication/keyspace/evictor.h"
#include "replication/keyspace/expiry_sweeper.h"
#include "replication/keyspace/key_survey.h"
#include "replication/protocol/frame_delay.h"
#include "replication/shard/slot_syncer.h"
#include "replication/transactions/record_recovery.h"
#include "replication/transactions/transaction_runner.h"
#include "replication/transfer/ownership_sync.h"
#include "replication/transfer/transfer_source.h"
#include "replication/transfer/transfer_target.h"

namespace orrery::replication {

/// One loop's part of a node: the slots that this loop owns, as replica and as coordinator, their hints, and
/// the requests of the loop's clients. All input comes through events and interfaces, so a shard behaves the
/// same on libuv and in the simulation.
///
/// In each turn of the loop, any number of events and requests arrive. Then EndTurn is called once: it runs
/// what can run, sends messages, commits all changes in one batch and, only after that, sends
/// acknowledgements and replies. One per loop; not thread-safe.
class Shard final : public runtime::PeerEvents, private CatchUpListener {
 public:
  /// What a shard needs from its node. Everything that is pointed to must outlive the shard.
  struct Parts {
    runtime::Clock* clock = nullptr;
    runtime::Timers* timers = nullptr;
    runtime::Random* random = nullptr;
    runtime::Transport* transport = nullptr;
    storage::RowStore* store = nullptr;
    storage::RowObserver* observer = nullptr;
    CommandExecutor* executor = nullptr;
    LoopMessenger* messenger = nullptr;     ///< may be null if there is only one loop
    PendingParts* pending_parts = nullptr;  ///< the same for all loops; may be null if there is only one
    NodeFill* fill = nullptr;               ///< likewise
    VictimSource* victims = nullptr;        ///< null: nothing is evicted
    /// Receives the messages for membership. Set on the first loop only.
    std::function<void(NodeId from, std::string_view bytes)> on_gossip;
    /// Called during turns that process many bytes. May send gossip, and should pass the transport's output
    /// to the system. May be empty.
    std::function<void()> sign_of_life;
    /// Runs a step that processes this many bytes, and returns when it is done. During a long step, another
    /// thread may give signs of life. If empty, steps run directly.
    std::function<void(size_t bytes, const std::function<void()>& step)> run_step;
    std::function<void(const std::string&)> log;
    /// Receives Roles::pause_id, once the paused work has ended on this loop. Needed only if views pause.
    std::function<void(uint64_t pause_id)> on_paused;
  };

  /// Loads slots and hints. kIoError: the store cannot be read at all.
  static Result<std::unique_ptr<Shard>> Open(const ShardOptions& options, const Parts& parts,
                                             causality::Actor self, ClusterViewPtr view);
  ~Shard() override;
  /// Cancels the timer and drops running transactions and commands. After this, only the destructor may be
  /// called.
  void Stop();

  void SetView(ClusterViewPtr view);
  /// Like SetView, but cheaper. REQUIRES: only `roles` and `found_down` differ.
  void SetRoles(ClusterViewPtr view);
  /// Applies the options that may change while the shard runs: sync policy, timeouts, the paces of
  /// anti-entropy and transfers, notifications, tracking and eviction.
  void SetLiveOptions(const ShardOptions& options);
  const ClusterViewPtr& view() const { return context_.view; }

  void OnPeerUp(NodeId peer, uint64_t incarnation) override;
  void OnPeerDown(NodeId peer) override;
  void OnFrame(NodeId peer, std::string_view frame) override;
  /// Part of a long frame has arrived. It may contain what the peer was asked for.
  void OnPartOfFrame(NodeId peer) override {
    router_.OnPartOfFrame(peer);
    catch_up_.OnPartOfFrame(peer);
  }
  /// Handles a message that another loop of this node has received for a slot or a request of this loop.
  void OnMessage(NodeId from, Message message);
  /// For another loop, while this one sleeps.
  void AdmitVisitor(absl::FunctionRef<void(Guesser*)> visit) {
    if (!failed_) visit(&coordinator_.guesser());
  }
  void SendGossip(NodeId to, std::string bytes);
  /// The message leaves after the commit of this turn, or never if the commit fails.
  void SendCommittedGossip(NodeId to, std::string bytes);
  /// Call this while a turn makes progress. Sends what may leave at any time. If the turn has taken long,
  /// asks all loops of the cluster for patience.
  void SignOfLife();

  RequestRouter& router() { return router_; }
  Transactions& transactions() { return transactions_; }
  size_t held_slots() const { return coordinator_.holds().size(); }
  size_t commit_records() const { return records_.count(); }
  KeySurveyor& survey() { return survey_; }
  const Evictor& evictor() const { return evictor_; }
  CopyCounter& copies() { return copies_; }
  messaging::Bus& bus() { return bus_; }
  messaging::Invalidator& invalidator() { return feed_.invalidator(); }

  /// Call this before each EndTurn.
  void AnswerGuesses() {
    if (!failed_) coordinator_.guesser().Run();
  }
  void EndTurn();
  /// Syncs the commit of this turn to disk, whatever the policy is. For rare changes that must not be lost.
  void SyncTurn() { sync_turn_ = true; }

  /// Whether the last turn has left work for another turn. The caller must start one, because there may be no
  /// other event soon.
  bool has_work() const {
    return router_.has_ended() || transactions_.has_work() || bus_.has_output() ||
           (!failed_ &&
            (coordinator_.has_work() || router_.has_work() || catch_up_.has_work() || evictor_.has_work() ||
             syncer_.has_work() || ownership_sync_.has_work() || survey_.has_work() || feed_.has_work()));
  }

  /// For tests: whether expired rows are purged.
  void SetActiveExpiry(bool active) { expiry_.SetActive(active); }

  /// Whether a commit or a sync has failed. The shard then acknowledges, answers and accepts nothing until
  /// the node starts a new incarnation. But see ForwardReadsOnly.
  bool failed() const { return failed_; }
  const std::string& disk_error() const { return coordinator_.disk_error(); }
  /// Makes the shard fail, unless it has failed already, and lets it forward requests that write nothing to
  /// other homes. Only these requests and gossip use the links from now on. The caller must tell the peers
  /// that this node counts as down, or else cut the links.
  void ForwardReadsOnly(const std::string& disk_error);

  const ShardStats& stats() const { return context_.stats; }
  const ShardContext& context() const { return context_; }
  SlotTable& slots() { return slots_; }
  const SlotTable& slots() const { return slots_; }
  Coordinator& coordinator() { return coordinator_; }
  const HintService& hints() const { return hints_; }
  const CatchUp& catch_up() const { return catch_up_; }
  const IncarnationPruner& pruner() const { return pruner_; }
  /// What this loop of a leaving node still has to hand over: the number of slots that are not dropped yet
  /// and of hints, plus one if it has any placement.
  uint64_t Holdings() const;
  const TransferTarget& transfer_target() const { return transfer_target_; }
  const TransferSource& transfer_source() const { return transfer_source_; }
  /// The number of commands in progress, including unfinished events and long messages. A graceful stop waits
  /// until it is 0.
  size_t pending() const {
    return coordinator_.pending() + router_.pending() + survey_.pending() + slots_.unfinished() +
           (outbox_.has_parcels() ? 1 : 0);
  }
  /// Makes all commits so far durable, then calls done. For graceful stops and checkpoints.
  void Sync(SlotSyncer::Done done) { syncer_.SyncAll(std::move(done)); }

 private:
  Shard(const ShardOptions& options, const Parts& parts, causality::Actor self, ClusterViewPtr view,
        std::unique_ptr<storage::HintStore> hint_store);
  Status Load();
  void OnSlotAdvanced(SlotId slot) override {
    coordinator_.OnSlotAdvanced(slot);
    transfer_target_.OnAdvanced(slot);
  }
  bool HasCommands(SlotId slot) const override { return !coordinator_.IsIdle(slot); }
  void FinishCommand(SlotId slot) override { coordinator_.FinishCommand(slot); }
  void OnCopied(SlotId slot) override { transfer_target_.OnCopied(slot); }
  std::vector<causality::EventPtr> HintsOf(SlotId slot) override { return hints_.Missing(slot, {}); }
  void OnSlotReset(SlotId slot) override {
    coordinator_.OnSlotReset(slot);
    pruner_.OnSlotReset(slot);
    transfer_target_.OnSlotReset(slot);
  }
  void OnPeerClock(NodeId peer, SlotId slot, const causality::SlotClock& clock) override {
    coordinator_.OnPeerClock(peer, slot, clock);
  }
  void PaceTransfers(uint64_t now_us, uint64_t due_us);
  void Handle(NodeId from, Message& message);
  template <typename M>
  void DeliverParts(NodeId from, const M& message);
  uint64_t WhenLeftMs(NodeId peer, const FrameReader& frame);
  void OnPiece(NodeId from, const PieceMessage& piece);
  void NoteMalformedFrame(NodeId peer);
  void FitOutboxToMembers();
  size_t ReadAhead(FrameReader* reader, uint64_t left_ms);
  void DeliverAhead(NodeId from, size_t count);
  void Answer(NodeId from, const ProbeMessage& probe);
  void SendAnswer(NodeId from, const ProbeReplyMessage& reply);
  void OnTurnProbe(NodeId from, const TurnProbeMessage& probe);
  void OnPlacementsChanged(SlotId slot);
  void OnPlacements(NodeId from, const OwnershipMessage& message);
  void OnHintWant(NodeId from, const HintWantMessage& want);
  void PlanPlacements(SlotId slot);
  void PlanAllPlacements();
  void AdvanceTransfers();
  void AnnouncePlacements();
  void Deliver(NodeId from, Message* message);
  void DeliverToEveryLoop(NodeId from, Message* message);
  size_t LoopOf(const Message& message) const;
  void Tick();
  void ReportLongWork(uint64_t now_us);
  void ArmTimer();
  void FlushNow();
  void FlushDurable();
  void FlushBus();
  void CommitTurn();
  void TrimBacklogs();
  void RestAfterStep();
  void Rest(uint64_t rest_us, bool is_for_store);
  void OnRolesChanged(const Roles& before);
  void ReportPause();
  void OnSyncFailed(const Status& status);
  void Fail(const std::string& what, const Status& status);
  void ForgetPeer(NodeId peer);
  bool Accepts(const Message& message) const;

  causality::HybridClock hybrid_;
  Outbox outbox_;
  PendingParts lone_pending_parts_;
  PendingParts& pending_parts_;
  RecordIndex records_;
  ExpirySchedule deadlines_;
  messaging::Bus bus_;
  ChangeFeed feed_;
  WatchedKeys watched_keys_;
  RowBroadcast<ChangeFeed, ExpirySchedule, RecordIndex, WatchedKeys> observer_;
  SlotTable slots_;
  std::unique_ptr<storage::HintStore> hint_store_;
  ShardContext context_;
  RemoteChanges remote_changes_;
  std::set<NodeId> counting_;  ///< peers that have asked for the count of remote changes
  CatchUp catch_up_;
  HintService hints_;
  Coordinator coordinator_;
  Router router_;
  TransactionRunner transactions_;
  RecordRecovery recovery_;
  ExpirySweeper expiry_;
  Evictor evictor_;
  KeySurveyor survey_;
  CopyCounter copies_;
  IncarnationPruner pruner_;
  OwnershipSync ownership_sync_;
  TransferTarget transfer_target_;
  TransferSource transfer_source_;
  SlotSyncer syncer_;
  std::function<void(NodeId, std::string_view)> on_gossip_;
  std::function<void(uint64_t)> on_paused_;
  uint64_t reported_pause_id_ = 0;
  struct Ahead {
    Message message;
    std::optional<SlotId> slot;
  };
  struct PeerDelay {
    uint64_t incarnation = 0;
    FrameDelay delay;
  };
  std::map<NodeId, PeerDelay> delays_;
  std::map<NodeId, std::map<uint16_t, PieceCollector>> pieces_;  ///< by peer and its loop
  std::array<Ahead, SlotPrefetcher::kGroupSize> ahead_;          ///< reused memory of OnFrame
  std::vector<SlotId> touched_;                                  ///< reused memory of CommitTurn
  bool sync_turn_ = false;
  uint64_t ticked_us_;
  uint64_t reported_work_us_ = 0;
  runtime::TimerId timer_ = runtime::kNoTimer;
  runtime::TimerId rest_timer_ = runtime::kNoTimer;
  bool failed_ = false;
  /// Set by ForwardReadsOnly: the peers with a link. All parts but the router believe that there are none.
  std::optional<std::set<NodeId>> links_for_reads_;
};

}  // namespace orrery::replication
