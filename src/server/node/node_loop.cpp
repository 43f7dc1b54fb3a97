#include "server/node/node_loop.h"

#include <algorithm>
#include <utility>

#include "server/node/access.h"
#include "server/scripts/script_hooks.h"

namespace orrery::server {

using replication::Callback;
using replication::Request;
using replication::Response;

namespace {

constexpr uint64_t kHoldingsUs = 500'000;
constexpr uint64_t kMeasureUs = 1'000'000;
constexpr uint64_t kLookAtLoopsUs = 100'000;
// Large values keep the store busy after the commit, because they fill memtables that must be flushed.
constexpr uint64_t kAfterLargeUs = 10'000'000;
// At least as frequent as heartbeats. Pending output also makes progress each time.
constexpr uint64_t kSignEveryUs = 20'000;
constexpr uint64_t kStepUsMax = 5'000'000;
// The largest size that a frame header can express. The sender limits the contents (ShardOptions). This does
// not depend on settings, because every node must accept whatever another node has accepted.
constexpr size_t kFrameBytesMax = UINT32_MAX;
constexpr size_t kOutputBytesMax = size_t{2} << 30;
// With this much input, a turn's working set still fits in the CPU caches. Other nodes can also start on a
// large pipeline while we work on the rest.
constexpr size_t kTurnBytes = 8192;
// A loop also tracks keys for the clients of other nodes, whose limits may be higher than ours.
constexpr size_t kTrackedKeysMin = 100'000;

replication::SyncPolicy SyncPolicyOf(AppendFsync fsync) {
  switch (fsync) {
    case AppendFsync::kAlways:
      return replication::SyncPolicy::kAlways;
    case AppendFsync::kEverySecond:
      return replication::SyncPolicy::kEverySecond;
    case AppendFsync::kNo:
      break;
  }
  return replication::SyncPolicy::kNo;
}

replication::ShardOptions ShardOptionsOf(const Config& config, size_t index, size_t count) {
  replication::ShardOptions options;
  options.loop_index = index;
  options.loop_count = count;
  options.sync = SyncPolicyOf(config.appendfsync);
  options.request_timeout_us = uint64_t{config.request_timeout_ms} * 1000;
  options.anti_entropy_interval_us = config.anti_entropy_interval_ms * 1000;
  options.transfer_latency_target_us = config.transfer_latency_target_ms * 1000;
  options.backlog_bytes_max = config.backlog_bytes / count;
  options.hint_bytes_max = config.hint_store_bytes / count;
  options.key_events = config.key_events;
  if (config.tracking_table_max_keys != 0)
    options.tracked_keys_max = std::max<size_t>(config.tracking_table_max_keys / count, kTrackedKeysMin);
  options.bus_patience_ms = uint64_t{config.failure_detection_timeout_ms} * 7 / 10;
  options.max_clock_ahead_ms = config.max_clock_drift_ms;
  options.forward_age_max_ms =
      std::min<uint64_t>(options.forward_age_max_ms, config.failure_detection_timeout_ms / 2);
  return options;
}

bool MayWrite(const commands::Batch& batch) {
  return std::ranges::any_of(batch.statements, [](const commands::Statement& statement) {
    return statement.script ? !statement.script->read_only : (statement.spec->flags & commands::kWrite) != 0;
  });
}

}  // namespace

void NodeShared::OnEachLoop(const std::function<void(NodeLoop&)>& task) const {
  for (const auto& entry : loops) {
    NodeLoop* each = entry.get();
    if (each->opened()) each->loop().Post([each, task] { task(*each); });
  }
}

NodeLoop::NodeLoop(NodeShared* shared, size_t index, size_t count)
    : shared_(*shared),
      index_(index),
      count_(count),
      random_(runtime::SystemSeed()),
      engine_(EngineOptionsFor(&loop(), shared->log, random_.Next64())) {
  storage::RowStoreOptions options;
  options.row_cache_bytes = shared_.config->Get()->row_cache_bytes / count;
  options.post = [this](std::function<void()> task) { loop().Post(std::move(task)); };
  options.on_scan_progress = [this] { OnScanProgress(); };
  store_ = shared_.database->OpenShard(options);
}

NodeLoop::~NodeLoop() {
  Close();
}

runtime::PeerTransportOptions NodeLoop::TransportOptions() const {
  const ConfigPtr config = shared_.config->Get();
  runtime::PeerTransportOptions options;
  options.cluster = config->cluster_name;
  options.secret = config->peer_secret;
  options.id = shared_.self.node;
  options.incarnation = shared_.self.incarnation;
  options.loop_index = static_cast<uint16_t>(index_);
  options.loop_count = static_cast<uint16_t>(count_);
  options.versions = PretendedVersions().value_or(runtime::PeerVersions{});
  options.frame_max_bytes = kFrameBytesMax;
  options.output_max_bytes = kOutputBytesMax;
  return options;
}

runtime::PeerTransportHooks NodeLoop::TransportHooks() {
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
    if (index_ == 0) loop().Post([this, at] { shared_.control->OnDialled(at.id, at.host, at.port); });
  };
  hooks.on_note = [this](const std::string& note) { shared_.log->Notice("peers: {}", note); };
  return hooks;
}

Status NodeLoop::Open(replication::ClusterViewPtr view) {
  transport_ =
      std::make_unique<runtime::PeerTransport>(loop(), random_, TransportOptions(), *this, TransportHooks());
  replication::Shard::Parts parts;
  parts.clock = &loop();
  parts.timers = &loop();
  parts.random = &random_;
  parts.transport = transport_.get();
  if (PretendsUnknownMessages()) {
    later_ = std::make_unique<UnknownMessageTransport>(transport_.get());
    parts.transport = later_.get();
  }
  parts.store = store_.get();
  parts.observer = &observer_;
  parts.executor = &executor_;
  parts.pending_parts = &shared_.pending_parts;
  parts.messenger = this;
  parts.log = [this](const std::string& line) { shared_.log->Warning("{}", line); };
  parts.sign_of_life = [this] { SignOfLife(); };
  parts.run_step = [this](size_t bytes, const std::function<void()>& step) { RunStep(bytes, step); };
  if (index_ == 0) {
    parts.on_gossip = [this](NodeId from, std::string_view bytes) {
      shared_.control->OnMessage(from, bytes);
    };
  }
  const ConfigPtr config = shared_.config->Get();
  board_.LoadKeyCounts();
  auto shard =
      replication::Shard::Open(ShardOptionsOf(*config, index_, count_), parts, shared_.self, std::move(view));
  if (!shard.ok()) return shard.status();
  shard_ = std::move(*shard);
  executor_.OnCachedRead([this](const Request& request, std::string_view key) {
    shard_->invalidator().AddReader(request.slot, key, request.tracker.endpoint());
  });
  access_ = MakeNodeAccess(this);
  dispatcher_ = std::make_unique<commands::Dispatcher>(&shard_->router(), this, random_.Next64(),
                                                       &shard_->transactions());
  batches_ = std::make_unique<commands::BatchRunner>(dispatcher_.get(), &script_host_);
  OnConfig(*config);
  loop().OnTurnEnd([this] { EndTurn(); });
  CountHoldings();
  MeasureFacts();
  if (count_ == 1) return Status::Ok();
  std::vector<const LoopPulse*> others;
  for (const auto& each : shared_.loops) {
    if (each.get() != this) others.push_back(&each->pulse_);
  }
  // Slightly less than the time that other nodes wait for a silent peer.
  watch_.emplace(others, uint64_t{config->failure_detection_timeout_ms} * 900);
  WatchOtherLoops();
  return Status::Ok();
}

void NodeLoop::Close() {
  if (shard_) shard_->Stop();
  batches_.reset();
  dispatcher_.reset();
  access_.reset();
  shard_.reset();
  transport_.reset();
}

void NodeLoop::OnConfig(const Config& config) {
  if (dispatcher_) {
    dispatcher_->SetEncodingLimits(config.Encodings());
    dispatcher_->SetAtomicCommands(config.atomic_commands);
    dispatcher_->SetDatabases(config.databases);
  }
  executor_.SetDatabases(config.databases);
  if (shard_) shard_->SetLiveOptions(ShardOptionsOf(config, index_, count_));
  // If every turn waits for the disk, it should include as many commands as possible.
  loop().LimitTurn(config.appendfsync == AppendFsync::kAlways ? SIZE_MAX : kTurnBytes);
}

void NodeLoop::SetView(const replication::ClusterViewPtr& view) {
  shard_->SetView(view);
  board_.Publish();
  if (shard_->failed()) ApplyCuts();
  if (view->redirects == replication::Redirects::kAll)
    waiting_calls_.SendAway(*access_, *shared_.config->Get());
}

// ---- peers ----

void NodeLoop::OnPeerUp(NodeId peer, uint64_t incarnation) {
  if (index_ == 0) shared_.control->OnPeerUp(peer);
  shard_->OnPeerUp(peer, incarnation);
  board_.OnLinksChanged();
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

void NodeLoop::OnPartOfFrame(NodeId peer) {
  if (index_ == 0) shared_.control->OnHeard(peer);
  shard_->OnPartOfFrame(peer);
}

// Called during a long turn. Sends output early, so that other nodes can start working on it.
void NodeLoop::SignOfLife() {
  pulse_.Beat();
  if (index_ == 0) shared_.control->SignOfLife();
  shard_->SendEarly();
  transport_->PushOutput();
}

// A short command or event may scan millions of rows.
void NodeLoop::OnScanProgress() {
  if (side_thread_.is_running()) return step_has_progressed_.store(true, std::memory_order_relaxed);
  if (shard_) SignOfLife();
}

void NodeLoop::RunStep(size_t bytes, const std::function<void()>& step) {
  pulse_.BeginStep();
  RunWithSigns(bytes, step);
  pulse_.EndStep();
}

void NodeLoop::RunWithSigns(size_t bytes, const std::function<void()>& step) {
  const bool is_long = bytes >= replication::WorkMeter::kLongStepBytes;
  const uint64_t until_us = shared_.large_until_us.load(std::memory_order_relaxed);
  if (!is_long && until_us == 0) return step();
  const uint64_t now_us = loop().MonotonicUs();
  if (!is_long && now_us >= until_us) return step();
  if (is_long) shared_.large_until_us.store(now_us + kAfterLargeUs, std::memory_order_relaxed);
  // If the step takes longer than its size justifies, go silent so that peers detect the hang.
  uint64_t silent_from_us = now_us + kStepUsMax + replication::ShardContext::TransportUs(bytes);
  side_thread_.Run(step, kSignEveryUs, [&] {
    const uint64_t later_us = loop().MonotonicUs();
    if (step_has_progressed_.exchange(false, std::memory_order_relaxed))
      silent_from_us = std::max(silent_from_us, later_us + kStepUsMax);
    if (later_us < silent_from_us) SignOfLife();
  });
}

// ---- other loops ----

void NodeLoop::PostRequest(size_t to, Request request, uint8_t hops, Callback done) {
  NodeLoop* target = shared_.loops[to].get();
  auto carried = std::make_shared<std::pair<Request, Callback>>(std::move(request), std::move(done));
  target->loop().Post([this, target, hops, carried] {
    target->shard_->RouteFromLoop(
        std::move(carried->first), hops, [this, target, carried](Response response) {
          target->board_.PublishForReply();
          loop().Post(
              [carried, response = std::move(response)]() mutable { carried->second(std::move(response)); });
        });
  });
}

void NodeLoop::PostMessage(size_t to, NodeId from, replication::Message message) {
  NodeLoop* target = shared_.loops[to].get();
  auto carried = std::make_shared<replication::Message>(std::move(message));
  target->loop().Post([target, from, carried] { target->shard_->OnMessage(from, std::move(*carried)); });
}

// ---- clients ----

template <typename Redirection>
bool NodeLoop::Refuse(bool may_write, const Redirection& redirection, Done* done) {
  const auto answer = [&](std::string error) {
    loop().Post([deliver = std::move(*done), reply = std::move(error)] { deliver(reply); });
    return true;
  };
  if ((shard_->failed() && may_write) || other_hangs_) {
    const std::string why = shard_->failed() ? shard_->disk_error() : "the disk hangs";
    return answer(replication::ErrorText({replication::Outcome::kDiskError, why}));
  }
  if (shard_->view()->redirects == replication::Redirects::kNone) return false;
  const std::string line = redirection();
  if (line.empty()) return false;
  ++redirected_;
  return answer("-" + line + "\r\n");
}

void NodeLoop::RunBatch(commands::Batch batch, const Caller& caller, Done done) {
  const auto redirection = [&] { return ErrorInstead(*access_, *shared_.config->Get(), batch, caller); };
  if (Refuse(MayWrite(batch), redirection, &done)) return;
  batches_->Run(caller, std::move(batch), std::move(done));
}

void NodeLoop::Watch(std::string_view key, const Caller& caller, Done done) {
  const auto redirection = [&] {
    commands::Batch batch;
    batch.watched.push_back({caller.db, std::string(key), ""});
    return ErrorInstead(*access_, *shared_.config->Get(), batch, caller);
  };
  if (!Refuse(/*may_write=*/false, redirection, &done)) batches_->Watch(caller, key, std::move(done));
}

void NodeLoop::Run(const commands::CommandSpec& command, std::span<const std::string_view> args,
                   const Caller& caller, Done done) {
  const auto redirection = [&] {
    return ErrorInstead(*access_, *shared_.config->Get(), command, args, caller);
  };
  if (Refuse((command.flags & commands::kWrite) != 0, redirection, &done)) return;
  if (caller.blocked) {
    waiting_calls_.Add(command, args, caller);
    return dispatcher_->Block(command, caller, args, caller.blocked, std::move(done));
  }
  dispatcher_->Dispatch(command, caller, args, std::move(done));
}

// The source's commands cannot be refused one by one, so they all wait.
void NodeLoop::Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
                      commands::ReplayDone done) {
  if (job->kind == commands::ReplayJob::Kind::kApply && shard_->view()->is_out_of_room) {
    return loop().Post([done = std::move(done)] {
      done({commands::ReplayResult::Verdict::kRetry, "a disk is full"});
    });
  }
  commands::Replay(&dispatcher_->environment(), options, std::move(job), std::move(done));
}

// The survey finishes after a turn's commit, so the command must continue in the next turn.
void NodeLoop::SurveyKeys(const commands::SurveyQuery& query,
                          std::function<void(const commands::KeySurvey&)> done) {
  if (shard_->failed()) {
    commands::KeySurvey unknown;
    unknown.may_have_keys = ~query.skipped;
    return loop().Post([unknown, done = std::move(done)] { done(unknown); });
  }
  shard_->survey().Ask(query, [this, done = std::move(done)](const commands::KeySurvey& survey) {
    loop().Post([survey, done] { done(survey); });
  });
}

void NodeLoop::EndTurn() {
  shard_->EndTurn();
  board_.Publish();
  if (shard_->has_work()) loop().Post([] {});
  if (shard_->stats().events_made + shard_->stats().events_applied > 0) {
    shared_.has_data.store(true, std::memory_order_relaxed);
  }
  if (shard_->failed() && !std::exchange(failure_is_told_, true)) {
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

// Peers must not wait for a node that cannot write. Dropping the links makes them switch to the next home
// immediately. After a failed commit, a heartbeat does the same and keeps the links for reads, if all members
// understand it.
void NodeLoop::ApplyCuts() {
  std::set<NodeId> cut = blocked_by_operator_;
  if (other_hangs_ || (shard_->failed() && !shard_->view()->Supports(kDiskStateLevel))) {
    for (const auto& member : shard_->view()->members) cut.insert(member.id);
  }
  transport_->SetBlocked(cut);
}

// A loop that is stuck in a write cannot report it, and peers would keep waiting while the node's other loops
// respond.
void NodeLoop::WatchOtherLoops() {
  pulse_.Beat();
  loop().After(kLookAtLoopsUs, [this] { WatchOtherLoops(); });
  const bool hangs = watch_->Look(loop().MonotonicUs());
  if (std::exchange(other_hangs_, hangs) == hangs) return;
  ApplyCuts();
  if (shared_.hang_is_told.exchange(hangs) == hangs) return;
  shared_.log->Warning("{}",
                       hangs ? "The disk hangs: a write is stuck. This node serves nothing until it completes"
                             : "The disk is responding again");
}

void NodeLoop::MeasureFacts() {
  if (!shard_) return;
  board_.Measure();
  loop().After(kMeasureUs, [this] { MeasureFacts(); });
}

void NodeLoop::CountHoldings() {
  if (!shard_) return;
  holdings_.store(shard_->Holdings(), std::memory_order_relaxed);
  requests_.store(shard_->pending(), std::memory_order_relaxed);
  forwarded_.store(shard_->stats().forwarded, std::memory_order_relaxed);
  CountTransfers();
  loop().After(kHoldingsUs, [this] { CountHoldings(); });
}

void NodeLoop::Transfers::AddTo(replication::TransferProgress::Totals* sum) const {
  sum->left += left.load(std::memory_order_relaxed);
  sum->done += done.load(std::memory_order_relaxed);
  sum->claimed += claimed.load(std::memory_order_relaxed);
  sum->bytes += bytes.load(std::memory_order_relaxed);
}

void NodeLoop::AddTransfers(replication::TransferProgress::Totals* taking,
                            replication::TransferProgress::Totals* giving) const {
  taking_.AddTo(taking);
  giving_.AddTo(giving);
}

void NodeLoop::CountTransfers() {
  const replication::ShardStats& stats = shard_->stats();
  taking_.left.store(shard_->transfer_target().waiting() + shard_->transfer_target().under_way(),
                     std::memory_order_relaxed);
  taking_.done.store(stats.placements_taken, std::memory_order_relaxed);
  taking_.claimed.store(stats.placements_claimed, std::memory_order_relaxed);
  taking_.bytes.store(stats.copied_bytes, std::memory_order_relaxed);
  giving_.left.store(shard_->transfer_source().to_give(), std::memory_order_relaxed);
  giving_.done.store(stats.placements_given, std::memory_order_relaxed);
  giving_.bytes.store(stats.given_bytes, std::memory_order_relaxed);
  if (index_ != 0) return;
  replication::TransferProgress::Totals taking, giving;
  for (const auto& each : shared_.loops) each->AddTransfers(&taking, &giving);
  for (const auto& line : {shared_.taking.Update(loop().MonotonicUs(), taking),
                           shared_.giving.Update(loop().MonotonicUs(), giving)}) {
    if (line) shared_.log->Notice("transfer: {}", *line);
  }
}

}  // namespace orrery::server
