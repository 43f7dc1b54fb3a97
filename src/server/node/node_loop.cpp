#include "server/node/node_loop.h"

#include <utility>

#include "orrery/base/marks.h"
#include "server/node/access.h"
#include "server/node/part_options.h"
#include "server/worker/script_hooks.h"

namespace orrery::server {

using replication::Request;

namespace {

constexpr uint64_t kMeasureLoadUs = 500'000;
constexpr uint64_t kTickStoreUs = 100'000;
constexpr uint64_t kMeasureFactsUs = 1'000'000 / FactBoard::kParts;
constexpr uint64_t kLookAtLoopsUs = 100'000;
// With this much input, a turn's working set still fits in the CPU caches. Other nodes can also start on a
// large pipeline while we work on the rest.
constexpr size_t kTurnBytes = size_t{64} << 10;
}  // namespace

LoopLoad NodeShared::Load() const {
  LoopLoad sum;
  for (const auto& each : loops) sum.Add(each->gauges().Latest());
  return sum;
}

void NodeShared::OnEachLoop(const std::function<void(NodeLoop&)>& task) const {
  for (const auto& entry : loops) {
    NodeLoop* each = entry.get();
    if (each->opened()) each->loop().Post([each, task] { task(*each); });
  }
}

NodeLoop::NodeLoop(NodeShared* shared, size_t index)
    : shared_(*shared),
      index_(index),
      loop_(shared->machine->loop(index)),
      random_(shared->machine->RandomSeed()),
      engine_(EngineOptionsFor(&loop_, shared->log, random_.Next64())) {
  storage::RowStoreOptions options;
  options.post = [this](std::function<void()> task) { loop_.Post(std::move(task)); };
  options.on_scan_progress = [this] { long_steps_.OnScanProgress(); };
  Disk& disk = shared_.machine->disk();
  const size_t loops = shared_.machine->loop_count();
  storage::ResidentLimits limits = ResidentLimitsOf(*shared_.config->Get(), loops, disk.Measure());
  shared_.instruments->AdjustStore(&limits);
  store_ = std::make_unique<storage::ResidentStore>(disk.OpenStore(options), storage::JournalId{index, loops},
                                                    limits, options.on_scan_progress);
  victims_.emplace(&executor_, &board_.census(), limits.memory_bytes / 4);
  for (size_t receiver = 0; receiver < loops; ++receiver) mail_.emplace_back(this, receiver);
}

NodeLoop::~NodeLoop() {
  Close();
}

runtime::PeerTransportHooks NodeLoop::LinkHooks() {
  runtime::PeerTransportHooks hooks;
  hooks.known_incarnation = [this](NodeId peer) -> uint64_t {
    const membership::Member* member = shard_->view()->Find(peer);
    return member == nullptr ? 0 : member->incarnation;
  };
  hooks.on_greeted = [this](const runtime::PeerGreeting& greeting) {
    if (greeting.known_incarnation > shared_.self.incarnation) {
      shared_.new_incarnation("a peer knows a later incarnation of this node: its disk is an old image");
    }
  };
  hooks.on_reached = [this](const runtime::PeerAddress& at) {
    if (index_ == 0) loop_.Post([this, at] { shared_.control->OnDialled(at.id, at.host, at.port); });
  };
  hooks.on_note = [this](const std::string& note) { shared_.log->Notice("peers: {}", note); };
  return hooks;
}

replication::Shard::Parts NodeLoop::ShardParts() {
  replication::Shard::Parts parts;
  parts.clock = &loop_;
  parts.timers = &loop_;
  parts.random = &random_;
  parts.transport = links_.get();
  parts.store = store_.get();
  parts.observer = &observer_;
  parts.executor = &executor_;
  parts.pending_parts = &shared_.pending_parts;
  parts.fill = &shared_.fill;
  parts.victims = &*victims_;
  parts.messenger = this;
  parts.log = [this](const std::string& line) { shared_.log->Warning("{}", line); };
  parts.sign_of_life = [this] { long_steps_.SignOfLife(); };
  parts.run_step = std::bind_front(&LongSteps::Run, &long_steps_);
  parts.on_paused = [this](uint64_t pause_id) {
    shared_.first_loop().Post([this, pause_id] { shared_.control->OnLoopPaused(pause_id); });
  };
  if (index_ == 0) parts.on_gossip = std::bind_front(&NodeLoop::OnGossip, this);
  shared_.instruments->AdjustShard(index_, &parts);
  return parts;
}

replication::ShardOptions NodeLoop::ShardOptions(const Config& config) const {
  auto options = ShardOptionsOf(config, index_, shared_.loops.size(), shared_.instruments->shard_options);
  options.eviction = shared_.eviction.SettingsOf(config);
  return options;
}

Status NodeLoop::Open(replication::ClusterViewPtr view) {
  const ConfigPtr config = shared_.config->Get();
  links_ = shared_.machine->OpenLinks(index_, random_,
                                      LinkOptionsOf(*config, index_, shared_.loops.size(), shared_.self),
                                      *this, LinkHooks());
  auto shard = replication::Shard::Open(ShardOptions(*config), ShardParts(), shared_.self, std::move(view));
  if (!shard.ok()) return shard.status();
  shard_ = std::move(*shard);
  executor_.OnCachedRead([this](const Request& request, std::string_view key) {
    shard_->invalidator().AddReader(request.slot, key, request.tracker.endpoint());
  });
  access_ = MakeNodeAccess(this);
  runner_ = std::make_unique<LoopCommands>(this, &script_host_);
  OnConfig(*config);
  loop_.OnTurnEnd([this] { EndTurn(); });
  TickStore();
  store_->BeginWarmUp(std::bind_front(&NodeLoop::TotalsOf, this));
  MeasureLoad();
  if (shared_.instruments->keeps_facts) {
    board_.Measure();
    MeasureFacts();
  }
  if (shared_.loops.size() > 1) StartWatch();
  return Status::Ok();
}

void NodeLoop::Close() {
  if (shard_) shard_->Stop();
  runner_.reset();
  access_.reset();
  shard_.reset();
  links_.reset();
}

void NodeLoop::OnConfig(const Config& config) {
  runner_->OnConfig(config);
  executor_.SetDatabases(config.databases);
  shard_->SetLiveOptions(ShardOptions(config));
  // If every turn waits for the disk, it should include as many commands as possible.
  loop_.LimitTurn(config.appendfsync == AppendFsync::kAlways ? SIZE_MAX : kTurnBytes);
}

void NodeLoop::SetView(const replication::ClusterViewPtr& view) {
  shard_->SetView(view);
  board_.OnCoordinatorsChanged();
  board_.Publish();
  gauges_.OnPeersChanged();
  if (index_ == 0) shared_.health->OnChange();
  if (shard_->failed()) ApplyCuts();
  runner_->OnView();
  TellObserver();
}

void NodeLoop::SetRoles(const replication::ClusterViewPtr& view) {
  if (!view->roles.HasSameRanksAs(shard_->view()->roles)) board_.OnCoordinatorsChanged();
  shard_->SetRoles(view);
  if (index_ == 0) shared_.health->OnChange();
  TellObserver();
}

void NodeLoop::SetCatalog(replication::CatalogPtr snapshot) {
  catalog_ = std::move(snapshot);
  if (index_ == 0 && opened()) shared_.health->OnChange();
  TellObserver();
}

// ---- peers ----

void NodeLoop::OnPeerUp(NodeId peer, uint64_t incarnation) {
  if (index_ == 0) {
    shared_.control->OnPeerUp(peer);
    // A peer with fewer loops does not dial all of ours, and its clients wait for the missing links.
    shared_.OnEachLoop([peer](NodeLoop& each) {
      if (each.index() != 0) each.links().RetryNow(peer);
    });
  }
  shard_->OnPeerUp(peer, incarnation);
  board_.OnLinksChanged();
  gauges_.OnPeersChanged();
}

void NodeLoop::OnPeerDown(NodeId peer) {
  if (index_ == 0) shared_.control->OnPeerDown(peer);
  shard_->OnPeerDown(peer);
  board_.OnLinksChanged();
}

void NodeLoop::OnFrame(NodeId peer, std::string_view frame) {
  if (index_ == 0) shared_.control->OnHeard(peer);
  shard_->OnFrame(peer, frame);
}

void NodeLoop::OnGossip(NodeId peer, std::string_view bytes) {
  const bool is_report = bytes.starts_with(static_cast<char>(replication::ControlKind::kReport));
  is_report ? shared_.health->OnReport(peer, bytes.substr(1)) : shared_.control->OnMessage(peer, bytes);
}

void NodeLoop::OnPartOfFrame(NodeId peer) {
  if (index_ == 0) shared_.control->OnHeard(peer);
  shard_->OnPartOfFrame(peer);
}

// Called during a long turn. Sends output early, so that other nodes can start working on it.
void NodeLoop::SignOfLife() {
  if (!opened()) return;
  if (index_ == 0) shared_.control->SignOfLife();
  shard_->SignOfLife();
  links_->PushOutput();
}

// ---- other loops ----

void NodeLoop::PostRequest(size_t to, replication::PendingPtr pending) {
  ORRERY_MARK("request for another loop of the node");
  mail_[to].AddRequest(std::move(pending));
}

void NodeLoop::TryVisit(size_t loop, absl::FunctionRef<void(replication::Guesser*)> visit) {
  NodeLoop& host = *shared_.loops[loop];
  host.loop().TryVisit([&] {
    if (host.opened()) host.long_steps_.RunVisit([&] { host.shard_->AdmitVisitor(visit); });
  });
}

void NodeLoop::SendMail() {
  for (LoopMail& mail : mail_) mail.Send();
}

void NodeLoop::PostMessage(size_t to, NodeId from, replication::Message message) {
  ORRERY_MARK("message for another loop of the node");
  mail_[to].Send();  // so that the message overtakes nothing
  NodeLoop* target = shared_.loops[to].get();
  auto carried = std::make_shared<replication::Message>(std::move(message));
  target->loop().Post([target, from, carried] { target->shard_->OnMessage(from, std::move(*carried)); });
}

// ---- turns and failures ----

void NodeLoop::EndTurn() {
  shard_->AnswerGuesses();  // before the mail wakes the loops that they visit
  SendMail();               // the other loops can start
  if (!shard_->failed()) store_->DoChores();
  shard_->EndTurn();
  board_.Publish();
  SendMail();
  if (shard_->has_work() || (store_->has_chores() && !shard_->failed())) loop_.Post([] {});
  if (shard_->stats().events_made + shard_->stats().events_applied > 0) {
    shared_.has_data.store(true, std::memory_order_relaxed);
  }
  if (shard_->failed() && !failure_is_told_) {
    OnDiskFailed(shard_->disk_error());
    shared_.on_disk_failed(shard_->disk_error());
  }
}

void NodeLoop::OnDiskFailed(const std::string& why) {
  failure_is_told_ = true;
  shard_->ForwardReadsOnly(why);
  ApplyCuts();
}

void NodeLoop::CutLinks(std::set<NodeId> peers) {
  blocked_by_operator_ = std::move(peers);
  ApplyCuts();
}

void NodeLoop::CutAllLinks() {
  is_ending_ = true;
  ApplyCuts();
}

// Peers must not wait for a node that cannot write. Dropping the links makes them switch to the next home
// immediately. After a failed commit, a heartbeat does the same and keeps the links for reads, if all members
// understand it.
void NodeLoop::ApplyCuts() {
  std::set<NodeId> cut = blocked_by_operator_;
  const bool keeps_links =
      shard_->view()->Supports(kDiskStateLevel) && !ORRERY_MUTATION("failed-disk-cuts-links");
  if (is_ending_ || other_hangs_ || (shard_->failed() && !keeps_links)) {
    for (const auto& member : shard_->view()->members) cut.insert(member.id);
  }
  links_->SetBlocked(cut);
}

void NodeLoop::StartWatch() {
  std::vector<const LoopPulse*> others;
  for (const auto& each : shared_.loops) {
    if (each.get() != this) others.push_back(&each->long_steps_.pulse());
  }
  // Slightly less than the time that other nodes wait for a silent peer.
  watch_.emplace(others, uint64_t{shared_.config->Get()->failure_detection_timeout_ms} * 900);
  WatchOtherLoops();
}

// A loop that is stuck in a write cannot report it, and peers would keep waiting while the node's other loops
// respond.
void NodeLoop::WatchOtherLoops() {
  long_steps_.pulse().Beat();
  loop_.After(kLookAtLoopsUs, [this] { WatchOtherLoops(); });
  const bool hangs = watch_->Look(loop_.MonotonicUs());
  if (std::exchange(other_hangs_, hangs) == hangs) return;
  ApplyCuts();
  if (shared_.hang_is_told.exchange(hangs) == hangs) return;
  shared_.log->Warning("{}",
                       hangs ? "The disk hangs: a write is stuck. This node serves nothing until it completes"
                             : "The disk is responding again");
}

std::optional<storage::RowTotals> NodeLoop::TotalsOf(SlotId slot) const {
  const replication::SlotReplica* const replica = opened() ? shard_->slots().Find(slot) : nullptr;
  if (replica == nullptr || replica->is_aside()) return std::nullopt;
  return storage::RowTotals{replica->row_count(), replica->digest()};
}

// Each tick starts a burst of checkpoints, so frequent ticks keep the bursts short.
void NodeLoop::TickStore() {
  store_->CapMemory(shared_.row_cache_limit / shared_.loops.size());
  store_->Tick(/*needs_space=*/!shard_->context().HasRoom());
  loop_.After(kTickStoreUs, [this] { TickStore(); });
}

void NodeLoop::MeasureFacts() {
  board_.MeasurePart();
  loop_.After(kMeasureFactsUs, [this] { MeasureFacts(); });
}

void NodeLoop::MeasureLoad() {
  gauges_.Measure(*shard_);
  store_->CapJournal(JournalCapOf(shared_.data_limit, shared_.loops.size()));
  loop_.After(kMeasureLoadUs, [this] { MeasureLoad(); });
  if (index_ != 0) return;
  const LoopLoad load = shared_.Load();
  const uint64_t now_us = loop_.MonotonicUs();
  for (const auto& line :
       {shared_.taking.Update(now_us, load.taking), shared_.giving.Update(now_us, load.giving)}) {
    if (line) shared_.log->Notice("transfer: {}", *line);
  }
}

}  // namespace orrery::server
