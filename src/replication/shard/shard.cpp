#include "orrery/replication/shard.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "orrery/base/check.h"
#include "orrery/base/marks.h"
#include "orrery/storage/may_have_any.h"
#include "replication/context/tick.h"

namespace orrery::replication {
namespace {

static_assert(kTickMs == messaging::Bus::kTickMs);

ShardContext MakeContext(const ShardOptions& options, const Shard::Parts& parts, causality::Actor self,
                         ClusterViewPtr view) {
  ShardContext context;
  context.options = options;
  context.clock = parts.clock;
  context.timers = parts.timers;
  context.random = parts.random;
  context.store = parts.store;
  context.observer = parts.observer;
  context.executor = parts.executor;
  context.log = parts.log;
  context.work = WorkMeter(parts.sign_of_life, parts.run_step);
  context.room = WriteRoom(parts.fill, options.small_write_bytes);
  context.pace.SetTarget(options.transfer_latency_target_us);
  context.messenger = parts.messenger;
  context.self = self;
  context.view = std::move(view);
  return context;
}

messaging::Bus::Options BusOptions(const ShardOptions& options, NodeId self, Outbox* outbox,
                                   LoopMessenger* messenger) {
  using messaging::Bus;
  return {
      .self = {self, static_cast<uint16_t>(options.loop_index)},
      .loops = static_cast<uint16_t>(options.loop_count),
      .sync_ticks = std::max(2, static_cast<int>(options.bus_patience_ms / Bus::kTickMs)),
      .send = [outbox](NodeId to, const Bus::Packet& packet) { outbox->Send(to, BusMessage{packet}); },
      .post = [messenger](
                  uint16_t loop, NodeId from,
                  const Bus::Packet& packet) { messenger->PostMessage(loop, from, BusMessage{packet}); },
  };
}

}  // namespace

Result<std::unique_ptr<Shard>> Shard::Open(const ShardOptions& options, const Parts& parts,
                                           causality::Actor self, ClusterViewPtr view) {
  auto hint_store = storage::HintStore::Open(
      parts.store, {options.hint_bytes_max, [options](SlotId slot) { return options.Owns(slot); }});
  if (!hint_store.ok()) return hint_store.status();
  std::unique_ptr<Shard> shard(new Shard(options, parts, self, std::move(view), std::move(*hint_store)));
  if (Status s = shard->Load(); !s.ok()) return s;
  return shard;
}

Shard::Shard(const ShardOptions& options, const Parts& parts, causality::Actor self, ClusterViewPtr view,
             std::unique_ptr<storage::HintStore> hint_store)
    : hybrid_(options.max_clock_ahead_ms),
      outbox_(parts.transport, parts.run_step),
      pending_parts_(parts.pending_parts != nullptr ? *parts.pending_parts : lone_pending_parts_),
      records_(&pending_parts_),
      bus_(BusOptions(options, self.node, &outbox_, parts.messenger)),
      feed_(&context_, &bus_),
      observer_(parts.observer, &feed_, &deadlines_, &records_, &watched_keys_),
      slots_(parts.store, &observer_, options.backlog_bytes_max),
      hint_store_(std::move(hint_store)),
      context_(MakeContext(options, parts, self, std::move(view))),
      remote_changes_(&context_.placements, self.node, parts.random->Next64()),
      catch_up_(&context_, this),
      hints_(&context_, hint_store_.get()),
      coordinator_(&context_, &catch_up_, &hints_),
      router_(&context_, &coordinator_),
      transactions_(&context_, &router_, &coordinator_),
      recovery_(&context_, &records_, &router_),
      expiry_(&context_, &coordinator_, &deadlines_),
      evictor_(&context_, {&catch_up_, &coordinator_, parts.victims, parts.fill}),
      survey_(&context_, &catch_up_, &hints_, parts.observer),
      copies_(&context_, &hints_),
      pruner_(&context_, &hints_, &coordinator_),
      ownership_sync_(&context_, std::bind_front(&SlotSyncer::SyncLog, &syncer_)),
      transfer_target_(&context_, &catch_up_, &hints_, &ownership_sync_),
      transfer_source_(&context_, &catch_up_, &coordinator_, &ownership_sync_),
      syncer_(&context_, std::bind_front(&Shard::OnSyncFailed, this)),
      on_gossip_(parts.on_gossip),
      on_paused_(parts.on_paused),
      ticked_us_(parts.clock->MonotonicUs()) {
  context_.pending_parts = &pending_parts_;
  context_.hybrid = &hybrid_;
  context_.outbox = &outbox_;
  context_.slots = &slots_;
  context_.feed = &feed_;
  context_.watched_keys = &watched_keys_;
  context_.remote_changes = &remote_changes_;
  ownership_sync_.UpdateFounders();
  ownership_sync_.StartComparing();
  slots_.CountRemote(&remote_changes_);
  slots_.SliceEvents(options.slices, &feed_);
  coordinator_.SetPassOn(std::bind_front(&Router::Route, &router_));
  FitOutboxToMembers();
}

void Shard::FitOutboxToMembers() {
  outbox_.SplitAbove(context_.view->Supports(kPiecesLevel) ? context_.options.pieces.whole_bytes_max
                                                           : SIZE_MAX);
  outbox_.pacer().SetWindow(context_.view->Supports(kEchoLevel) ? context_.options.unread_events_max
                                                                : SIZE_MAX);
}

Shard::~Shard() {
  Stop();
}

Status Shard::Load() {
  const auto unfolded = HasSlotJournals(*context_.store);
  if (!unfolded.ok()) return unfolded.status();
  ORRERY_CHECK(!*unfolded);
  if (Status s = ownership_sync_.Load(); !s.ok()) return s;
  const auto hints_lost = HasLostHints(*context_.store);
  if (!hints_lost.ok()) return hints_lost.status();
  if (*hints_lost) hints_.NoteLost();
  std::vector<std::pair<SlotId, Status>> corrupt;
  if (Status s = slots_.LoadAll([this](SlotId slot) { return context_.options.Owns(slot); }, &corrupt);
      !s.ok())
    return s;
  for (SlotId slot : slots_.known()) hybrid_.ObserveStored(slots_.At(slot).newest());
  for (const auto& [slot, damage] : corrupt) {
    // A slot may be listed only because any slot may have lost something. If it belongs to other nodes and
    // has no rows here, there is nothing to repair.
    const bool is_others =
        !context_.Takes(slot) &&
        !storage::MayHaveAny(*context_.store, storage::Table::kRows, storage::SlotPrefix(slot));
    is_others ? slots_.Drop(slot) : catch_up_.OnCorruption(slot, damage);
  }
  PlanAllPlacements();
  hints_.Load();
  recovery_.Load();
  evictor_.OnReachChanged();
  ArmTimer();
  return Status::Ok();
}

void Shard::Stop() {
  syncer_.Stop();
  coordinator_.DropPausedCommands();
  transactions_.Stop();
  context_.timers->Cancel(std::exchange(timer_, runtime::kNoTimer));
  context_.timers->Cancel(std::exchange(rest_timer_, runtime::kNoTimer));
}

void Shard::ArmTimer() {
  timer_ = context_.timers->After(kTickUs, [this] {
    ArmTimer();
    Tick();
  });
}

void Shard::Tick() {
  const uint64_t now_us = context_.clock->MonotonicUs();
  const uint64_t due_us = std::exchange(ticked_us_, now_us) + kTickUs;
  context_.patience.Tick(now_us);
  if (!bus_.is_ready()) feed_.OnReachChanged();  // a lone node sees no other event
  bus_.SetFeatureLevel(context_.view->feature_level);
  bus_.Tick();
  const uint64_t lane_ticks = outbox_.Tick();
  std::erase_if(pieces_, [this](const auto& of_peer) {
    return !context_.linked.contains(of_peer.first) && !context_.view->IsAlive(of_peer.first);
  });
  invalidator().Tick();
  transactions_.Tick();  // also after a failure, so that their clients get an answer
  if (links_for_reads_) router_.OnTick(now_us);
  if (failed_) return;
  const uint64_t work_ticks =
      std::max({context_.paused.Tick(), context_.walked.Tick(), slots_.TickUnfinished(),
                catch_up_.TickLongWork(), transactions_.work_ticks()});
  const bool has_long_queue = coordinator_.TakeLongQueueFlag();
  context_.rests.Allow(work_ticks > 1 || has_long_queue);
  if (has_long_queue || std::max(work_ticks, lane_ticks) * kTickUs > Patience::kLongWorkUs)
    ReportLongWork(now_us);
  PaceTransfers(now_us, due_us);
  coordinator_.OnTick(now_us);
  if (now_us >= router_.compare_until_us()) ownership_sync_.StopComparing();
  router_.OnTick(now_us);
  recovery_.Tick(now_us);
  catch_up_.Tick(now_us);
  hints_.Tick(now_us);
  expiry_.Tick();
  evictor_.Tick();
  survey_.OnTick(context_.PatientNowUs());
  pruner_.Tick(now_us);
  ownership_sync_.Tick(now_us);
  transfer_target_.Tick(now_us);
  transfer_source_.Tick(now_us);
  syncer_.Tick(now_us);
  // The events may have got their copies since the last commit.
  if (slots_.is_backlog_overfull() && !context_.store->HasPending()) TrimBacklogs();
}

// The delay of a tick shows how long commands have to wait for the loop.
void Shard::PaceTransfers(uint64_t now_us, uint64_t due_us) {
  if (now_us > due_us) context_.pace.NoteForeground(now_us - due_us);
  context_.pace.Tick(
      now_us, transfer_target_.waiting() + transfer_target_.under_way() + transfer_source_.to_give() > 0);
}

void Shard::SignOfLife() {
  const uint64_t now_us = context_.clock->MonotonicUs();
  const bool is_long = now_us >= ticked_us_ + kTickUs + Patience::kLongWorkUs;
  if (is_long && now_us >= reported_work_us_ + kTickUs) ReportLongWork(now_us);
  FlushNow();
}

void Shard::ReportLongWork(uint64_t now_us) {
  if (ORRERY_MUTATION("long-work-not-reported")) return;
  ORRERY_MARK("long work reported");
  reported_work_us_ = now_us;
  Message working = WorkingMessage{};
  if (context_.view->Supports(kWorkingLevel)) {
    for (const NodeId peer : context_.linked) outbox_.Send(peer, working);
  }
  DeliverToEveryLoop(context_.self.node, &working);
}

// ---- reach ----

void Shard::SetView(ClusterViewPtr view) {
  const ClusterViewPtr before = std::exchange(context_.view, std::move(view));
  feed_.OnReachChanged();
  FitOutboxToMembers();
  ownership_sync_.UpdateFounders();
  const bool wants_others = before->ring != context_.view->ring ||
                            before->founders != context_.view->founders ||
                            before->members.size() != context_.view->members.size();
  if (wants_others) PlanAllPlacements();
  // As a newcomer, this node can only have learned about placements from another newcomer.
  const bool has_joined = before->awaits_meeting && !context_.view->awaits_meeting;
  if (has_joined) {
    ownership_sync_.StartComparing();
    router_.OnJoined();
  }
  coordinator_.OnReachChanged();
  catch_up_.OnViewChanged();
  pruner_.OnViewChanged();
  before->alive == context_.view->alive ? evictor_.OnViewChanged() : evictor_.OnReachChanged();
  if (has_joined || before->members.size() != context_.view->members.size()) ownership_sync_.OnViewChanged();
  OnRolesChanged(before->roles);
}

void Shard::SetRoles(ClusterViewPtr view) {
  const ClusterViewPtr before = std::exchange(context_.view, std::move(view));
  feed_.OnReachChanged();
  OnRolesChanged(before->roles);
}

// The router goes before the transactions, because a client's earlier commands may be waiting there.
void Shard::OnRolesChanged(const Roles& before) {
  if (!before.HasSameRanksAs(context_.view->roles)) {
    coordinator_.OnRanksChanged(before);
    evictor_.OnViewChanged();
  }
  for (const auto& [peer, count] : context_.view->roles.suspicions) {
    const auto earlier = before.suspicions.find(peer);
    if (earlier == before.suspicions.end() || earlier->second != count) coordinator_.OnSuspectedBy(peer);
  }
  router_.OnReachChanged();
  transactions_.OnRolesChanged();
}

void Shard::ReportPause() {
  const Roles& roles = context_.view->roles;
  if (roles.pause_id == reported_pause_id_) return;
  const bool is_busy = roles.pause == Pause::kTransactions
                           ? transactions_.is_leading() && !ORRERY_MUTATION("transactions-not-awaited")
                           : (router_.AwaitsOldCoordinator() || coordinator_.IsBusyInChangingSlots()) &&
                                 !ORRERY_MUTATION("requests-not-awaited");
  if (is_busy) return;
  reported_pause_id_ = roles.pause_id;
  on_paused_(roles.pause_id);
}

void Shard::SetLiveOptions(const ShardOptions& options) {
  context_.options.request_timeout_us = options.request_timeout_us;
  context_.options.anti_entropy_interval_us = options.anti_entropy_interval_us;
  context_.options.transfer_latency_target_us = options.transfer_latency_target_us;
  context_.pace.SetTarget(options.transfer_latency_target_us);
  context_.options.key_events = options.key_events;
  context_.options.eviction = options.eviction;
  evictor_.Configure();
  invalidator().set_keys_max(options.tracked_keys_max);
  const SyncPolicy before = std::exchange(context_.options.sync, options.sync);
  // With `always`, a slot counts as synced after its next commit. So first sync what earlier commits have
  // left in memory.
  if (options.sync == SyncPolicy::kAlways && before != SyncPolicy::kAlways && !failed_)
    Sync([](const Status&) {});
}

void Shard::OnPeerUp(NodeId peer, uint64_t incarnation) {
  // A new incarnation may run on another machine, whose monotonic clock is different.
  PeerDelay& known = delays_[peer];
  if (known.incarnation != incarnation) known = {incarnation, {}};
  outbox_.OpenLane(peer, context_.options.pieces, static_cast<uint16_t>(context_.options.loop_index));
  if (links_for_reads_) {
    links_for_reads_->insert(peer);
    return router_.SetLinksAfterFailure(*links_for_reads_);
  }
  context_.linked.insert(peer);
  feed_.OnReachChanged();
  pruner_.OnPeerUp(peer, incarnation);
  coordinator_.OnReachChanged();
  catch_up_.OnPeerUp(peer);
  hints_.OnPeerUp(peer);
  evictor_.OnReachChanged();
  ownership_sync_.OnPeerUp(peer);
  transfer_target_.OnPeerUp(peer);
  router_.OnReachChanged();
}

void Shard::OnPeerDown(NodeId peer) {
  outbox_.CloseLane(peer);
  // The peer's other loops have their own links, which may still be up.
  pieces_[peer].erase(static_cast<uint16_t>(context_.options.loop_index));
  if (!links_for_reads_) return ForgetPeer(peer);
  links_for_reads_->erase(peer);
  router_.SetLinksAfterFailure(*links_for_reads_);
}

void Shard::ForgetPeer(NodeId peer) {
  context_.linked.erase(peer);
  feed_.OnReachChanged();
  counting_.erase(peer);
  coordinator_.OnPeerDown(peer);
  catch_up_.OnPeerDown(peer);
  hints_.OnPeerDown(peer);
  pruner_.OnPeerDown(peer);
  survey_.OnPeerDown(peer);
  evictor_.OnReachChanged();
  transfer_target_.OnPeerDown(peer);
  router_.OnReachChanged();
}

// ---- placements ----

void Shard::OnHintWant(NodeId from, const HintWantMessage& want) {
  hints_.OnHintWant(from, want);
  transfer_source_.OnWant(from, want);
  transfer_target_.OnWant(from, want);
}

uint64_t Shard::Holdings() const {
  uint64_t held = transfer_source_.leftovers();
  for (const auto& [home, totals] : hints_.totals()) held += totals.count;
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (context_.options.Owns(slot) && context_.IsHome(slot)) return held + 1;
  }
  return held;
}

void Shard::PlanPlacements(SlotId slot) {
  transfer_target_.Plan(slot);
  transfer_source_.Plan(slot);
}

void Shard::PlanAllPlacements() {
  for (SlotId slot = 0; slot < kSlotCount; ++slot) {
    if (context_.options.Owns(slot)) PlanPlacements(slot);
  }
}

void Shard::OnPlacementsChanged(SlotId slot) {
  invalidator().InvalidateSlot(slot);  // this node may no longer see its changes
  coordinator_.OnPlacementsChanged(slot);
  PlanPlacements(slot);
  // The first home prunes old incarnations, and another node may be the first home now.
  context_.prune_candidates.Add(slot);
}

// Ignores nodes that are not members: until such a node is refused, it has a link, and its placements may be
// those of another cluster.
void Shard::OnPlacements(NodeId from, const OwnershipMessage& message) {
  if (context_.view->Find(from) == nullptr && !ORRERY_MUTATION("placements-of-strangers-accepted")) return;
  for (const SlotId slot : ownership_sync_.Learn(message.records)) {
    coordinator_.FinishCommand(slot);
    OnPlacementsChanged(slot);
  }
}

void Shard::AdvanceTransfers() {
  for (const SlotId slot : ownership_sync_.TakeSynced()) {
    transfer_target_.OnAdvanced(slot);
    transfer_source_.OnPrepared(slot);
  }
  transfer_target_.BeforeCommit();
  transfer_source_.BeforeCommit();
  if (transfer_source_.needs_sync()) SyncTurn();
}

void Shard::AnnouncePlacements() {
  for (const SlotId slot : ownership_sync_.AfterCommit()) {
    OnPlacementsChanged(slot);
    if (!context_.InService(slot)) continue;
    // From now on, what this node has counts as a copy. Tell the other homes.
    for (const NodeId home : context_.Homes(slot)) {
      if (home != context_.self.node)
        outbox_.SendDurable(home, ClockMessage{slot, true, slots_.At(slot).clock()});
    }
  }
  transfer_source_.AfterCommit();
  transfer_target_.AfterCommit();
}

void Shard::SendGossip(NodeId to, std::string bytes) {
  outbox_.Send(to, GossipMessage{std::move(bytes)});
}

void Shard::SendCommittedGossip(NodeId to, std::string bytes) {
  outbox_.SendDurable(to, GossipMessage{std::move(bytes)});
}

}  // namespace orrery::replication
