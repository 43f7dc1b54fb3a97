#include "server/node/node.h"

#include <utility>

#include "orrery/base/marks.h"
#include "orrery/storage/may_have_any.h"
#include "server/commands/server_commands.h"
#include "server/node/database_warnings.h"
#include "server/node/part_options.h"
#include "server/node/row_recovery.h"

namespace orrery::server {
namespace {

constexpr uint64_t kDiskRetryUs = 1'000'000;

}  // namespace

// ---- assembly ----

Result<std::unique_ptr<Node>> Node::Open(const Parts& parts, NodeOrigin origin) {
  std::unique_ptr<Node> node(new Node(parts, origin));
  if (Status s = node->Open(); !s.ok()) return s;
  return node;
}

Node::Node(const Parts& parts, NodeOrigin origin)
    : disk_watch_(&parts.machine->disk(), parts.log), origin_(origin) {
  shared_.machine = parts.machine;
  shared_.config = parts.config;
  shared_.log = parts.log;
  shared_.instruments = parts.instruments;
  shared_.disk_watch = &disk_watch_;
  shared_.health = &health_;
  shared_.new_incarnation = [this](const std::string& why) {
    shared_.first_loop().Post([this, why] { StartNewIncarnation(why); });
  };
  shared_.on_disk_failed = [this](const std::string& why) {
    shared_.first_loop().Post([this, why] { OnDiskFailed(why); });
  };
  shared_.reset = std::bind_front(&NodeReset::Ask, &reset_);
  for (size_t i = 0; i < parts.machine->loop_count(); ++i)
    shared_.loops.push_back(std::make_unique<NodeLoop>(&shared_, i));
}

// Destroys what is on the loops, and only then the loops, which may refer to each other.
Node::~Node() {
  // A paused script runs to its end, and needs the server for that.
  for (auto& each : shared_.loops) {
    if (each->opened()) each->shard().coordinator().DropPausedCommands();
  }
  server_.reset();
  after_commit_.clear();
  control_.reset();
  for (auto& each : shared_.loops) {
    each->Close();
    if (empties_journals_) each->store().CheckpointAll();
  }
  shared_.loops.clear();
}

Status Node::Open() {
  if (Status s = RecoverRows(&shared_); !s.ok()) return s;
  for (auto& each : shared_.loops) each->board().LoadKeyCounts();
  WarnAboutDatabases(shared_.config->Get()->databases, shared_);
  auto state = TakeIncarnation();
  if (!state.ok()) return state.status();
  const bool has_settings = settings_.Adopt(*state->catalog, shared_.config);
  const ConfigPtr config = shared_.config->Get();
  if (has_settings) shared_.log->Configure(*config);
  shared_.has_data = storage::MayHaveAny(first().store(), storage::Table::kSlots, "");
  if (state->is_from_earlier_release) shared_.eviction.Close();
  MakeControl(std::move(*state));
  control_->Start();
  WatchDisk();  // now, so that the first view shows a full disk
  if (Status s = first().store().Commit(storage::Durability::kDisk); !s.ok()) return s;
  if (Status s = OpenLoops(); !s.ok()) return s;
  shared_.machine->disk().SetScrub({config->scrub_interval_s, config->scrub_bytes_per_s});
  KeepLinks(control_->members().Present());
  health_.Start();
  MakeServer();
  shared_.first_loop().Post([this] { Heartbeat(); });
  if (config->rejoin_after_leaving && origin_ == NodeOrigin::kProcess && control_->view()->is_removed)
    Rejoin();
  return Status::Ok();
}

// The new incarnation must be on disk before it makes its first event.
Result<replication::NodeState> Node::TakeIncarnation() {
  auto state = replication::BeginIncarnation(&first().store(), shared_.machine->NewNodeId(),
                                             shared_.first_loop().WallMs(), &first().random());
  if (!state.ok()) return state;
  shared_.self = {state->id, state->incarnation};
  shared_.log->Notice("Node {}, incarnation {:x}", state->id.ToName(), state->incarnation);
  return state;
}

replication::ClusterHooks Node::ControlHooks() {
  replication::ClusterHooks hooks;
  hooks.on_view = [this](const replication::ClusterViewPtr& view) { PublishView(view); };
  hooks.on_roles = [this](const replication::ClusterViewPtr& view) {
    after_commit_.emplace_back(
        [this, view] { shared_.OnEachLoop([view](NodeLoop& each) { each.SetRoles(view); }); });
  };
  hooks.publish_catalog = [this](const replication::CatalogPtr& catalog,
                                 const std::function<void(const Status&)>& done) {
    after_commit_.emplace_back([this, catalog, done] { PublishCatalog(catalog, done); });
  };
  hooks.set_peers = [this](const std::vector<membership::Member>& members) { KeepLinks(members); };
  hooks.send = [this](NodeId to, std::string bytes) { first().shard().SendGossip(to, std::move(bytes)); };
  hooks.send_committed = [this](NodeId to, std::string bytes) {
    first().shard().SendCommittedGossip(to, std::move(bytes));
  };
  hooks.has_data = [this] { return shared_.has_data.load(std::memory_order_relaxed); };
  hooks.is_catching_up = [this] { return shared_.Load().is_catching_up; };
  hooks.lacks_room = [this] { return LacksRoom(); };
  hooks.has_long_work = [this] { return first().opened() && first().shard().context().patience.is_slow(); };
  hooks.holdings = [this] { return shared_.Load().holdings; };
  hooks.requests = [this] { return shared_.Load().requests; };
  hooks.forwarded = [this] { return shared_.Load().forwarded; };
  hooks.log = [this](const std::string& line) { shared_.log->Notice("cluster: {}", line); };
  hooks.warn = [this](const std::string& line) { shared_.log->Warning("cluster: {}", line); };
  hooks.sync_turn = [this] {
    if (first().opened()) first().shard().SyncTurn();
  };
  return hooks;
}

void Node::MakeControl(replication::NodeState state) {
  replication::ClusterOptions options = ClusterOptionsOf(*shared_.config->Get(), origin_);
  options.machine_name = shared_.machine->Name();
  options.loop_count = shared_.loops.size();
  replication::ClusterHooks hooks = ControlHooks();
  shared_.instruments->AdjustCluster(&options, &hooks);
  heartbeat_us_ = options.failure_detector.heartbeat_interval_us;
  control_ = std::make_unique<replication::ClusterControl>(options, std::move(state), &first().store(),
                                                           &shared_.first_loop(), &first().random(),
                                                           std::move(hooks));
  shared_.control = control_.get();
}

NodeReset::Hooks Node::ResetHooks() {
  NodeReset::Hooks hooks;
  hooks.is_shutting_down = [this] { return server_->is_shutting_down(); };
  hooks.end = [this](bool was_taken_out) {
    end_ = NodeEnd::kReset;
    if (!rejoins_) origin_ = was_taken_out ? NodeOrigin::kTakenOut : NodeOrigin::kReset;
    is_ending_ = true;
    server_->CloseClients();
  };
  return hooks;
}

Status Node::OpenLoops() {
  shared_.eviction.Look(*control_->view(), *control_->catalog());
  for (auto& owned : shared_.loops) {
    owned->SetCatalog(control_->catalog());
    if (Status s = owned->Open(control_->view()); !s.ok()) return s;
  }
  // This runs after the loop's own callback, which commits.
  shared_.first_loop().OnTurnEnd([this] {
    for (const auto& task : std::exchange(after_commit_, {})) task();
  });
  return Status::Ok();
}

void Node::MakeServer() {
  Machine* machine = shared_.machine;
  ServerOptions options;
  options.config = shared_.config;
  options.log = shared_.log;
  options.commands = &ServerCommands();
  options.sentinel_commands = &SentinelCommands();
  for (auto& each : shared_.loops) {
    options.loops.push_back({&each->loop(), &each->runner(), &each->access(), &each->shard().bus(),
                             std::bind_front(&Machine::Connect, machine, each->index())});
  }
  options.random_seed = machine->RandomSeed();
  options.on_draining = [this, machine] {
    machine->StopAccepting();
    health_.OnStopping();
  };
  options.hand_over = [this](std::function<void()> done) { control_->Resign(std::move(done)); };
  options.on_stopped = [this] { SyncAndStop(); };
  options.stop_ends_process = true;
  shared_.instruments->AdjustServer(&options);
  server_ = std::make_unique<Server>(std::move(options));
  health_.Describe(&server_->state());
}

// ---- membership ----

// The next node keeps our origin, so it dials the seeds.
void Node::Rejoin() {
  shared_.log->Notice("This node has left its cluster. It joins again as a new one (rejoin-after-leaving)");
  rejoins_ = true;
  reset_.Ask([this](const Status& status) { rejoins_ = status.ok(); });
}

void Node::Heartbeat() {
  if (is_ending_) return;
  control_->Tick();
  UpdateEvictionGate();
  shared_.first_loop().After(heartbeat_us_, [this] { Heartbeat(); });
}

void Node::PublishView(const replication::ClusterViewPtr& view) {
  after_commit_.emplace_back(
      [this, view] { shared_.OnEachLoop([view](NodeLoop& each) { each.SetView(view); }); });
}

// Gives each loop the snapshot, then calls done on the first loop.
void Node::PublishCatalog(const replication::CatalogPtr& catalog,
                          const std::function<void(const Status&)>& done) {
  if (first().shard().failed()) return done(Status::IoError(first().shard().disk_error()));
  const bool has_settings = settings_.Adopt(*catalog, shared_.config);
  const bool stops_evicting = shared_.eviction.Look(*control_->view(), *catalog);
  auto left = std::make_shared<std::atomic<size_t>>(shared_.loops.size());
  shared_.OnEachLoop([this, catalog, done, left, has_settings, stops_evicting](NodeLoop& each) {
    if (each.index() == 0 || !ORRERY_MUTATION("catalog-shown-to-one-loop")) each.SetCatalog(catalog);
    if (has_settings) server_->LoadConfig(each.index());
    if (stops_evicting) each.OnConfig(*shared_.config->Get());
    if (left->fetch_sub(1) == 1) shared_.first_loop().Post([done] { done(Status::Ok()); });
  });
}

void Node::KeepLinks(const std::vector<membership::Member>& members) {
  std::vector<runtime::PeerAddress> peers;
  for (const auto& member : members) {
    if (member.id != shared_.self.node) peers.push_back({member.id, member.host, member.peer_port});
  }
  shared_.OnEachLoop([peers](NodeLoop& each) { each.links().SetPeers(peers); });
}

// Nodes that join later must learn that an earlier release has made the cluster.
void Node::UpdateEvictionGate() {
  if (shared_.eviction.Look(*control_->view(), *control_->catalog()))
    shared_.OnEachLoop([this](NodeLoop& each) { each.OnConfig(*shared_.config->Get()); });
  shared_.eviction.Explain(*shared_.config->Get(), shared_.log);
  shared_.eviction.Share(control_.get());
}

// ---- the disk ----

void Node::WatchDisk() {
  const ConfigPtr config = shared_.config->Get();
  shared_.first_loop().After(disk_watch_.Look(*config), [this] { WatchDisk(); });
  shared_.fill.disk_room = disk_watch_.RoomForLargeWrites();
  LimitToDisk(*config);
  LimitFiles(*config);
  shared_.machine->disk().SetShortOfRoom(disk_watch_.state() != replication::DiskState::kOk ||
                                         disk_limit_.is_pressed() || LacksRoom());
  control_->SetDiskState(disk_watch_.state());
}

bool Node::LacksRoom() const {
  return shared_.first_loop().MonotonicUs() < shared_.fill.wants_room_until_us;
}

void Node::LimitFiles(const Config& config) {
  data_limit_.Look(shared_.eviction.SettingsOf(config).bytes_max, shared_.fill.bytes,
                   shared_.first_loop().MonotonicUs());
  shared_.data_limit = data_limit_.bytes_for_journals();
  shared_.machine->disk().SetDataLimit(data_limit_.bytes());
}

uint64_t Node::MeasureFiles() const {
  std::map<std::string, uint64_t> sizes = shared_.machine->disk().Properties();
  return sizes["sst_bytes"] + sizes["wal_bytes"];
}

void Node::LimitToDisk(const Config& config) {
  const bool had_limit = disk_limit_.bytes() != 0;
  if (shared_.eviction.SettingsOf(config).policy.evicts()) {
    disk_limit_.Look(disk_watch_.facts(), &shared_.machine->disk(), shared_.fill.bytes,
                     shared_.first_loop().MonotonicUs());
  } else {
    disk_limit_ = {};
  }
  shared_.fill.disk_limit = disk_limit_.bytes();
  if (!had_limit && disk_limit_.bytes() != 0)
    shared_.log->Warning("The disk fills up: eviction limits the data to {} MB", disk_limit_.bytes() >> 20);
}

// All loops share the database, so all have failed. Their next commit would only show it.
void Node::OnDiskFailed(const std::string& why) {
  if (disk_watch_.state() == replication::DiskState::kFailed) return;
  disk_watch_.OnFailed(shared_.first_loop().MonotonicUs());
  ORRERY_MARK("node told its peers that its disk has failed");
  control_->SetDiskState(disk_watch_.state());
  shared_.OnEachLoop([why](NodeLoop& each) { each.OnDiskFailed(why); });
  AwaitDisk();
}

void Node::AwaitDisk() {
  shared_.first_loop().After(kDiskRetryUs, [this] {
    if (!disk_watch_.MayStartAgain(*control_->view(), shared_.first_loop().MonotonicUs())) return AwaitDisk();
    StartNewIncarnation("the disk accepts writes again");
  });
}

// ---- the end ----

void Node::StartNewIncarnation(const std::string& why) {
  if (is_ending_) return;
  shared_.log->Warning("Starting a new incarnation: {}", why);
  end_ = NodeEnd::kNewIncarnation;
  is_ending_ = true;
  shared_.machine->Stop();
}

void Node::SyncAndStop() {
  is_ending_ = true;
  if (ORRERY_MUTATION("stopped-without-a-sync")) return shared_.machine->Stop();
  empties_journals_ = disk_watch_.state() == replication::DiskState::kOk;
  auto left = std::make_shared<std::atomic<size_t>>(shared_.loops.size());
  shared_.OnEachLoop([this, left](NodeLoop& each) {
    each.CutAllLinks();  // the rest may take long, and no peer must wait for it
    each.shard().Sync([this, left](const Status& status) {
      if (!status.ok()) shared_.log->Warning("sync at shutdown failed: {}", status.message());
      if (left->fetch_sub(1) == 1) shared_.machine->Stop();
    });
  });
}

}  // namespace orrery::server
