#include "simulation/sim_node.h"

#include <algorithm>
#include <utility>

#include "orrery/base/check.h"

namespace orrery::simulation {

SimNode::SimNode(size_t index, NodeId id, const Options& options, Scheduler* scheduler,
                 runtime::Random* random, NodeHost* host)
    : index_(index),
      id_(id),
      options_(options),
      scheduler_(*scheduler),
      chance_(*random),
      host_(*host),
      disk_(storage::MemoryDatabase::SyncMode::kManual),
      clock_(scheduler),
      log_(server::Log::To([this](std::string_view line) { host_.OnLog(index_, std::string(line)); },
                           server::LogLevel::kNotice)) {
  disk_.WatchCommits([this] {
    if (loop_ending_turn_) host_.BeforeCommit({index_, *loop_ending_turn_});
  });
}

SimNode::~SimNode() {
  EndProcess();
}

// ---- start and stop ----

server::Config SimNode::Settings(size_t loop_count) const {
  server::Config config;
  config.announce_ip = "n" + std::to_string(index_);
  for (size_t seed : seeds_)
    config.seeds.push_back({"n" + std::to_string(seed), config.port, config.PeerPort()});
  config.weight = weight();
  if (options_.zones > 0) config.zone = std::string(1, static_cast<char>('a' + index_ % options_.zones));
  config.replication_factor = options_.n;
  config.read_quorum = options_.r;
  config.write_quorum = options_.w;
  config.write_zones = options_.WriteZones();
  config.slot_transfer = options_.transfer;
  config.atomic_commands = options_.atomic_commands;
  config.ordered_pipelines = options_.ordered_pipelines;
  const replication::ShardOptions& shard = options_.shard;
  if (shard.sync == replication::SyncPolicy::kAlways) config.appendfsync = server::AppendFsync::kAlways;
  if (shard.sync == replication::SyncPolicy::kNo) config.appendfsync = server::AppendFsync::kNo;
  config.request_timeout_ms = static_cast<uint32_t>(shard.request_timeout_us / 1000);
  config.anti_entropy_interval_ms = shard.anti_entropy_interval_us / 1000;
  config.backlog_bytes = shard.backlog_bytes_max * loop_count;
  config.hint_store_bytes = shard.hint_bytes_max * loop_count;
  config.max_clock_drift_ms = shard.max_clock_ahead_ms;
  config.maxmemory_policy = shard.eviction.policy;
  config.maxmemory_bytes = shard.eviction.bytes_max;
  return config;
}

bool SimNode::Start() {
  ORRERY_CHECK(!up());
  ++run_;
  const size_t count = options_.loops_vary ? 1 + chance_.Below(options_.loops) : options_.loops;
  has_seeds_ = !seeds_.empty();
  auto opened = server::Node::Open(
      {&machine_.emplace(this, count), &config_.emplace(Settings(count)), log_.get(), &probes_.emplace(this)},
      server::NodeOrigin::kProcess);
  if (!opened.ok()) {
    EndProcess();
    return false;
  }
  node_ = std::move(*opened);
  ORRERY_CHECK(node_->shared().self.node == id_);
  incarnation_ = node_->shared().self.incarnation;
  return true;
}

void SimNode::EndProcess() {
  node_.reset();
  postponed_.clear();
  after_turn_.clear();
  machine_.reset();
  probes_.reset();
}

void SimNode::Crash(size_t unsynced_to_keep) {
  if (!up()) return;
  EndProcess();
  deaf_until_us_.clear();
  paused_ = false;
  ++run_;
  if (unsynced_to_keep < disk_.unsynced_commits()) ++setbacks_;
  disk_.Crash(std::min(unsynced_to_keep, disk_.unsynced_commits()));
}

void SimNode::Shutdown() {
  Run(0, [this] { server().BeginShutdown(); });
}

void SimNode::Pause() {
  if (up()) paused_ = true;
}

void SimNode::Resume() {
  if (!std::exchange(paused_, false)) return;
  const uint64_t run = run_;
  for (Input& input : std::exchange(postponed_, {})) {
    if (run != run_ || !up()) return;
    Take(std::move(input));
  }
}

bool SimNode::failed() {
  return std::ranges::any_of(node_->shared().loops, [](const auto& each) { return each->shard().failed(); });
}

// ---- turns ----

void SimNode::Run(size_t index, std::function<void()> input) {
  Take({index, false, std::move(input)});
}

void SimNode::RunQuietly(size_t index, std::function<void()> input) {
  Take({index, true, std::move(input)});
}

void SimNode::Take(Input input) {
  if (!up() || input.loop >= loops()) return;
  if (paused_) return postponed_.push_back(std::move(input));
  ORRERY_CHECK(!loop_ending_turn_);
  is_quiet_ = input.quiet;
  input.task();
  SimLoop& taker = machine().loop(input.loop);
  taker.turn_is_quiet = taker.turn_is_quiet && input.quiet;
  if (!taker.turn_end_planned)
    chance_.Unit() < options_.batching ? PlanTurnEnd(input.loop) : EndTurn(input.loop);
  is_quiet_ = false;
}

void SimNode::PlanTurnEnd(size_t index) {
  machine().loop(index).turn_end_planned = true;
  scheduler_.After(
      1 + chance_.Below(300),
      [this, index, run = run_] {
        if (run != run_ || !up()) return;
        machine().loop(index).turn_end_planned = false;
        if (!paused_) return EndTurn(index);
        // The pause came between the input and the end of the turn. The turn ends when the node resumes.
        postponed_.push_front({index, false, [] {}});
      },
      is_quiet_);
}

void SimNode::EndTurn(size_t index) {
  is_quiet_ = std::exchange(machine().loop(index).turn_is_quiet, true);
  loop_ending_turn_ = index;
  machine().loop(index).EndTurn();
  loop_ending_turn_.reset();
  is_quiet_ = false;
  PlanSync();
  host_.AfterTurn({index_, index});
  for (const auto& task : std::exchange(after_turn_, {})) task();
}

// A sync takes some time, during which more is committed.
void SimNode::PlanSync() {
  if (syncs_planned_ != 0) return;
  ++syncs_planned_;
  scheduler_.After(500 + chance_.Below(400'000), [this, run = run_] {
    --syncs_planned_;
    if (run != run_) return;
    Run(0, [this] {
      if (!syncs_stalled_) disk_.CompleteSyncs();
    });
    for (size_t i = 1; run == run_ && i < loops(); ++i) Run(i, [] {});
  });
}

// ---- membership ----

void SimNode::SetWeight(uint32_t weight) {
  Run(0, [this, weight] {
    if (control().SetShare(weight, control().members().Find(id_)->zone).ok()) weight_ = weight;
  });
}

bool SimNode::HasLeft() const {
  return control().members().Find(id_)->state == membership::MemberState::kRemoved &&
         control().is_removal_known();
}

void SimNode::Suspect(NodeId peer, uint64_t duration_us) {
  if (up()) deaf_until_us_[peer] = scheduler_.now_us() + duration_us;
}

// ---- the network ----

// The greeting tells this node the latest of its incarnations that the peer knows.
void SimNode::OnLinkUp(size_t index, SimNode& peer, size_t peer_loop) {
  SimLinks& links = machine().links(index);
  links.hooks().on_greeted({peer.id(), peer.incarnation(), static_cast<uint16_t>(peer.loops()),
                            peer.machine().links(peer_loop).hooks().known_incarnation(id_)});
  links.events().OnPeerUp(peer.id(), peer.incarnation());
}

void SimNode::OnFrame(size_t index, NodeId peer, std::string_view frame) {
  const auto deaf = deaf_until_us_.find(peer);
  if (deaf != deaf_until_us_.end() && deaf->second >= scheduler_.now_us())
    return loop(index).shard().OnFrame(peer, frame);
  machine().links(index).events().OnFrame(peer, frame);
}

void SimNode::StopSkipping() {
  for (size_t i = 0; disk_.is_skipping() && up() && i < loops(); ++i) loop(i).store().ForgetCachedRows();
  disk_.StopSkipping();
}

}  // namespace orrery::simulation
