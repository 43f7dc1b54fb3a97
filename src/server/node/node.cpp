#include "server/node/node.h"

#include <unistd.h>

#include <algorithm>
#include <climits>
#include <filesystem>
#include <utility>
#include <vector>

#include "orrery/replication/slot_loss.h"
#include "orrery/runtime/uv/listen_address.h"
#include "orrery/runtime/uv/peer_listener.h"
#include "orrery/storage/may_have_any.h"
#include "orrery/storage/row_key.h"
#include "server/config/announced_host.h"
#include "server/config/cluster_settings.h"
#include "server/node/database_warnings.h"
#include "server/node/node_files.h"
#include "server/node/node_loop.h"
#include "server/node/node_reset.h"
#include "server/node/seed_dialer.h"
#include "server/process/file_limit.h"
#include "server/process/process.h"
#include "server/server.h"

namespace orrery::server {
namespace {

constexpr uint64_t kHeartbeatUs = 100'000;
constexpr uint64_t kDiskRetryUs = 1'000'000;

std::string MachineName() {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, HOST_NAME_MAX) == 0 ? name : "";
}

replication::ClusterOptions ClusterOptionsOf(const Config& config, NodeOrigin origin) {
  replication::ClusterOptions options;
  options.host = AnnouncedHost(config);
  options.client_port = config.announce_port != 0 ? config.announce_port : config.port;
  options.peer_port = config.announce_peer_port != 0 ? config.announce_peer_port : config.PeerPort();
  // A node that was reset does not rejoin by itself.
  if (origin == NodeOrigin::kProcess) {
    for (const SeedAddress& seed : config.seeds)
      options.seeds.push_back({seed.host, seed.port, seed.peer_port});
  }
  options.awaits_meeting = origin == NodeOrigin::kTakenOut;
  options.expected_founders = config.expected_founders;
  options.machine_name = MachineName();
  options.weight = config.weight;
  options.zone = config.zone;
  options.replication_factor = config.replication_factor;
  options.read_quorum = config.read_quorum;
  options.write_quorum = config.write_quorum;
  options.transfer = config.slot_transfer;
  options.leave_patience_us = uint64_t{config.leave_timeout_s} * 1'000'000;
  options.failure_detector.heartbeat_interval_us =
      std::min<uint64_t>(kHeartbeatUs, config.failure_detection_timeout_ms * 100);
  options.failure_detector.silence_max_us = uint64_t{config.failure_detection_timeout_ms} * 900;
  // With a long timeout, short pauses must not raise suspicion, however regular the heartbeats were.
  options.failure_detector.deviation_min_us = uint64_t{config.failure_detection_timeout_ms} * 100;
  return options;
}

uint64_t SumOverLoops(const NodeShared& shared, uint64_t (NodeLoop::*count)() const) {
  uint64_t sum = 0;
  for (const auto& loop : shared.loops) sum += (*loop.*count)();
  return sum;
}

}  // namespace

struct Node::Impl {
  ConfigStore* config = nullptr;
  Log* log = nullptr;
  std::unique_ptr<storage::RocksDatabase> database;
  std::optional<DiskWatch> disk;
  NodeShared shared;
  std::unique_ptr<replication::ClusterControl> control;
  std::unique_ptr<runtime::PeerListener> listener;
  std::unique_ptr<SeedDialer> seed_dialer;
  std::unique_ptr<Server> server;
  NodeEnd end = NodeEnd::kStopped;
  bool stopping = false;
  NodeOrigin origin = NodeOrigin::kProcess;
  uint64_t heartbeat_us = 0;
  std::unique_ptr<NodeReset> reset;
  /// Tasks that wait for the first loop's next commit. A posted task could still run in the same turn.
  std::vector<std::function<void()>> after_commit;

  NodeLoop& first() { return *shared.loops.front(); }
  ~Impl();

  Status Open();
  Status OpenStore();
  Status NoteLosses();
  void OnDamagedFile(const std::string& file, const std::string& why);
  Result<replication::NodeState> TakeIncarnation();
  void MakeControl(replication::NodeState state);
  void MakeReset();
  void MakeDiskWatch();
  void WatchDisk();
  void OnDiskFailed(const std::string& why);
  void AwaitDisk();
  Status OpenLoops();
  Status OpenPorts();
  void Heartbeat();
  void PublishView(const replication::ClusterViewPtr& view);
  void PublishCatalog(const replication::CatalogPtr& catalog, const std::function<void(const Status&)>& done);
  void KeepLinks(const std::vector<membership::Member>& members);
  void StartNewIncarnation(const std::string& why);
  void Stop();
  void SyncAndStop();
};

// Destroys the objects on each loop first, then the loops, then what they share.
Node::Impl::~Impl() {
  if (database != nullptr) database->StopScrub();
  for (auto& owned : shared.loops) owned->thread().Stop();
  server.reset();
  listener.reset();
  seed_dialer.reset();
  after_commit.clear();
  control.reset();
  for (auto& owned : shared.loops) owned->Close();
  shared.loops.clear();
  if (end != NodeEnd::kStopped) RememberTermination();
}

Status Node::Impl::OpenStore() {
  const ConfigPtr settings = config->Get();
  storage::RocksOptions options;
  options.path = RowsPath(settings->dir);
  options.block_cache_bytes = settings->block_cache_bytes;
  options.write_buffer_bytes = settings->write_buffer_bytes;
  options.max_open_files = TableFilesThatFit(LoopCount(*settings));
  options.log = [log = log](std::string_view text) { log->Warning("rocksdb: {}", text); };
  options.on_damage = [this](const std::string& file, const std::string& why) {
    first().loop().Post([this, file, why] { OnDamagedFile(file, why); });
  };
  MakeRoomToStart(settings->dir);
  auto opened = storage::RocksDatabase::Open(options);
  if (!opened.ok()) return opened.status();
  database = std::move(*opened);
  return Status::Ok();
}

// Marks the slots that lost rows with damaged table files, before anything reads them.
Status Node::Impl::NoteLosses() {
  if (database->lost_ranges().empty()) return Status::Ok();
  log->Warning("Table files were damaged or missing: what they had is made anew from other nodes");
  storage::RowStore& store = first().store();
  if (Status s = replication::NoteLosses(database->lost_ranges(), &store); !s.ok()) return s;
  if (Status s = store.Commit(storage::Durability::kDisk); !s.ok()) return s;
  return database->ForgetLostRanges();
}

// A single node cannot get the rows from anywhere else, so it keeps the file and reads what it can.
void Node::Impl::OnDamagedFile(const std::string& file, const std::string& why) {
  if (stopping) return;
  if (control->view()->ring->Homes(0).size() < 2) {
    log->Warning("{} is damaged, and no other node has its rows: {}", file, why);
    return;
  }
  if (Status s = database->Suspect(why + " in " + file); !s.ok()) return log->Warning("{}", s.message());
  StartNewIncarnation("a table file is damaged: " + why);
}

Status Node::Impl::Open() {
  if (Status s = OpenStore(); !s.ok()) return s;
  const size_t count = LoopCount(*config->Get());
  shared.config = config;
  shared.log = log;
  shared.database = database.get();
  shared.new_incarnation = [this](const std::string& why) {
    first().loop().Post([this, why] { StartNewIncarnation(why); });
  };
  for (size_t i = 0; i < count; ++i) shared.loops.push_back(std::make_unique<NodeLoop>(&shared, i, count));
  if (Status s = NoteLosses(); !s.ok()) return s;
  WarnAboutDatabases(config->Get()->databases, first().store(), log);
  auto state = TakeIncarnation();
  if (!state.ok()) return state.status();
  shared.has_data = storage::MayHaveAny(first().store(), storage::Table::kSlots, "");
  MakeControl(std::move(*state));
  MakeReset();
  control->Start();
  MakeDiskWatch();
  if (Status s = first().store().Commit(storage::Durability::kDisk); !s.ok()) return s;
  if (Status s = OpenLoops(); !s.ok()) return s;
  database->SetScrub({config->Get()->scrub_interval_s, config->Get()->scrub_bytes_per_s});
  KeepLinks(control->members().Present());
  return OpenPorts();
}

// The new incarnation must be on disk before it makes its first event.
Result<replication::NodeState> Node::Impl::TakeIncarnation() {
  runtime::Random& random = first().random();
  auto state = replication::BeginIncarnation(&first().store(), NodeId{random.Next64() | 1},
                                             first().loop().WallMs(), &random);
  if (!state.ok()) return state;
  shared.self = {state->id, state->incarnation};
  log->Notice("Node {}, incarnation {:x}", state->id.ToName(), state->incarnation);
  return state;
}

void Node::Impl::MakeControl(replication::NodeState state) {
  replication::ClusterControl::Hooks hooks;
  hooks.on_view = [this](const replication::ClusterViewPtr& view) { PublishView(view); };
  hooks.publish_catalog = [this](const replication::CatalogPtr& catalog,
                                 const std::function<void(const Status&)>& done) {
    after_commit.emplace_back([this, catalog, done] { PublishCatalog(catalog, done); });
  };
  hooks.set_peers = [this](const std::vector<membership::Member>& members) { KeepLinks(members); };
  hooks.send = [this](NodeId to, std::string bytes) { first().shard().SendGossip(to, std::move(bytes)); };
  hooks.send_committed = [this](NodeId to, std::string bytes) {
    first().shard().SendCommittedGossip(to, std::move(bytes));
  };
  hooks.has_data = [this] { return shared.has_data.load(std::memory_order_relaxed); };
  hooks.holdings = [this] { return SumOverLoops(shared, &NodeLoop::holdings); };
  hooks.requests = [this] { return SumOverLoops(shared, &NodeLoop::requests); };
  hooks.forwarded = [this] { return SumOverLoops(shared, &NodeLoop::forwarded); };
  hooks.log = [this](const std::string& line) { log->Notice("cluster: {}", line); };
  hooks.warn = [this](const std::string& line) { log->Warning("cluster: {}", line); };
  hooks.sync_turn = [this] {
    if (first().opened()) first().shard().SyncTurn();
  };
  const replication::ClusterOptions options = ClusterOptionsOf(*config->Get(), origin);
  heartbeat_us = options.failure_detector.heartbeat_interval_us;
  control = std::make_unique<replication::ClusterControl>(
      options, std::move(state), &first().store(), &first().loop(), &first().random(), std::move(hooks));
  shared.control = control.get();
}

void Node::Impl::MakeReset() {
  NodeReset::Hooks hooks;
  hooks.is_shutting_down = [this] { return server->is_shutting_down(); };
  hooks.end = [this](bool was_taken_out) {
    end = NodeEnd::kReset;
    origin = was_taken_out ? NodeOrigin::kTakenOut : NodeOrigin::kReset;
    stopping = true;
    server->CloseClients();
  };
  reset = std::make_unique<NodeReset>(&shared, config->Get()->dir, config->Get()->slot_transfer,
                                      std::move(hooks));
  shared.reset = [this](NodeReset::Done done) { reset->Ask(std::move(done)); };
}

void Node::Impl::MakeDiskWatch() {
  DiskWatch::Hooks hooks = DiskHooksFor(config->Get()->dir);
  hooks.own_bytes = [this] { return database->TableBytes(); };
  hooks.log = [this](const std::string& line) { log->Warning("{}", line); };
  shared.disk = &disk.emplace(std::move(hooks));
  shared.on_disk_failed = [this](const std::string& why) {
    first().loop().Post([this, why] { OnDiskFailed(why); });
  };
  WatchDisk();  // now, so that the first view shows a full disk
}

void Node::Impl::WatchDisk() {
  first().loop().After(disk->Look(*config->Get()), [this] { WatchDisk(); });
  database->SetShortOfRoom(disk->state() != replication::DiskState::kOk);
  control->SetDiskState(disk->state());
}

// All loops share the database, so all have failed. Their next commit would only show it.
void Node::Impl::OnDiskFailed(const std::string& why) {
  if (disk->state() == replication::DiskState::kFailed) return;
  disk->OnFailed(first().loop().MonotonicUs());
  control->SetDiskState(disk->state());
  shared.OnEachLoop([why](NodeLoop& each) { each.OnDiskFailed(why); });
  AwaitDisk();
}

void Node::Impl::AwaitDisk() {
  first().loop().After(kDiskRetryUs, [this] {
    if (!disk->MayStartAgain(*control->view(), first().loop().MonotonicUs())) return AwaitDisk();
    StartNewIncarnation("the disk accepts writes again");
  });
}

void Node::Impl::PublishView(const replication::ClusterViewPtr& view) {
  after_commit.emplace_back(
      [this, view] { shared.OnEachLoop([view](NodeLoop& each) { each.SetView(view); }); });
}

// Gives each loop the snapshot, then calls done on the first loop.
void Node::Impl::PublishCatalog(const replication::CatalogPtr& catalog,
                                const std::function<void(const Status&)>& done) {
  if (first().shard().failed()) return done(Status::IoError(first().shard().disk_error()));
  AdoptClusterSettings(*catalog, shared.config);
  auto left = std::make_shared<std::atomic<size_t>>(shared.loops.size());
  shared.OnEachLoop([this, catalog, done, left](NodeLoop& each) {
    each.SetCatalog(catalog);
    each.OnConfig(*shared.config->Get());
    if (left->fetch_sub(1) == 1) first().loop().Post([done] { done(Status::Ok()); });
  });
}

void Node::Impl::KeepLinks(const std::vector<membership::Member>& members) {
  std::vector<runtime::PeerAddress> peers;
  for (const auto& member : members) {
    if (member.id != shared.self.node) peers.push_back({member.id, member.host, member.peer_port});
  }
  shared.OnEachLoop([peers](NodeLoop& each) { each.transport().SetPeers(peers); });
}

Status Node::Impl::OpenLoops() {
  AdoptClusterSettings(*control->catalog(), shared.config);
  for (auto& owned : shared.loops) {
    owned->SetCatalog(control->catalog());
    if (Status s = owned->Open(control->view()); !s.ok()) return s;
  }
  // This runs after the loop's own callback, which commits.
  first().loop().OnTurnEnd([this] {
    for (const auto& task : std::exchange(after_commit, {})) task();
  });
  return Status::Ok();
}

Status Node::Impl::OpenPorts() {
  const ConfigPtr settings = config->Get();
  std::vector<runtime::PeerTransport*> transports;
  for (auto& owned : shared.loops) transports.push_back(&owned->transport());
  runtime::PeerListenerOptions options;
  options.addresses.clear();
  for (const std::string& word : settings->bind)
    options.addresses.push_back(runtime::ParseListenAddress(word));
  options.port = settings->PeerPort();
  auto opened =
      runtime::PeerListener::Listen(first().loop(), options, transports,
                                    [this](const std::string& note) { log->Notice("peers: {}", note); });
  if (!opened.ok()) return opened.status();
  listener = std::move(*opened);

  ServerOptions server_options;
  server_options.config = config;
  server_options.log = log;
  for (auto& owned : shared.loops) {
    server_options.loops.push_back({&owned->loop(), owned.get(), &owned->access(), &owned->shard().bus()});
  }
  server_options.on_stopped = [this] { SyncAndStop(); };
  server = std::make_unique<Server>(std::move(server_options));
  return server->Listen();
}

void Node::Impl::Heartbeat() {
  if (stopping) return;
  control->Tick();
  first().loop().After(heartbeat_us, [this] { Heartbeat(); });
}

void Node::Impl::StartNewIncarnation(const std::string& why) {
  if (stopping) return;
  log->Warning("Starting a new incarnation: {}", why);
  end = NodeEnd::kNewIncarnation;
  stopping = true;
  Stop();
}

void Node::Impl::SyncAndStop() {
  stopping = true;
  auto left = std::make_shared<std::atomic<size_t>>(shared.loops.size());
  shared.OnEachLoop([this, left](NodeLoop& each) {
    each.shard().Sync([this, left](const Status& status) {
      if (!status.ok()) log->Warning("sync at shutdown failed: {}", status.message());
      if (left->fetch_sub(1) == 1) Stop();
    });
  });
}

void Node::Impl::Stop() {
  first().loop().Stop();
}

Result<std::unique_ptr<Node>> Node::Open(ConfigStore* config, Log* log, NodeOrigin origin) {
  auto impl = std::make_unique<Impl>();
  impl->config = config;
  impl->log = log;
  impl->origin = origin;
  if (Status s = impl->Open(); !s.ok()) {
    // Data that we need to start is damaged. The next attempt sets that file aside.
    if (s.code() == StatusCode::kCorruption && impl->database != nullptr) {
      if (Status noted = impl->database->Suspect(s.message()); !noted.ok())
        log->Warning("{}", noted.message());
    }
    return s;
  }
  return std::unique_ptr<Node>(new Node(std::move(impl)));
}

Node::Node(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Node::~Node() = default;

NodeOrigin Node::next_origin() const {
  return impl_->origin;
}

NodeEnd Node::Run() {
  Impl& impl = *impl_;
  runtime::UvLoop& loop = impl.first().loop();
  loop.OnTerminate([&impl](int) { impl.server->BeginShutdown(); });
  if (WasToldToTerminate()) impl.server->BeginShutdown();
  impl.seed_dialer = std::make_unique<SeedDialer>(&impl.shared);
  loop.Post([&impl] { impl.Heartbeat(); });
  for (size_t i = 1; i < impl.shared.loops.size(); ++i) impl.shared.loops[i]->thread().Start();
  impl.log->Notice("Ready to accept connections on port {}", impl.server->port());
  loop.Run();
  if (impl.server->is_shutting_down()) impl.end = NodeEnd::kStopped;
  return impl.end;
}

}  // namespace orrery::server
