#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/node/node.h"
#include "simulation/node_probes.h"
#include "simulation/options.h"
#include "simulation/sim_machine.h"
#include "storage/memory_database.h"

namespace orrery::simulation {

/// The interface through which a node uses the cluster around it.
class NodeHost {
 public:
  virtual ~NodeHost() = default;
  virtual void Send(Port from, NodeId to, std::string frame, bool quiet) = 0;
  virtual size_t UnsentBytes(Port from, NodeId to) = 0;
  virtual std::shared_ptr<const ring::Ring> RingOf(const std::vector<ring::RingMember>& members,
                                                   uint8_t n) = 0;
  /// The set of peers that the node keeps links to has changed.
  virtual void OnPeersChanged(size_t node) = 0;
  /// The loop closes all its links, and opens none.
  virtual void OnLinksCut(Port port) = 0;
  /// The node has ended, so its process should exit. Called inside a turn.
  virtual void OnEnded(size_t node) = 0;
  virtual void OnView(size_t node, const replication::ClusterView& view) = 0;
  virtual void OnExecution(size_t node, const Execution& execution) = 0;
  virtual void BeforeCommit(Port port) = 0;
  virtual void AfterTurn(Port port) = 0;
  virtual RequestListener* listener() = 0;
  virtual void OnLog(size_t node, const std::string& text) = 0;
};

/// One simulated machine: a disk that outlives its processes, a wall clock, and at most one running process
/// with a real server::Node. All inputs of a loop go through Run(), so that
/// pauses delay them, crashes drop them, and turns end as in production.
class SimNode {
 public:
  SimNode(size_t index, NodeId id, const Options& options, Scheduler* scheduler, runtime::Random* random,
          NodeHost* host);
  ~SimNode();

  /// Starts a process with a new incarnation. False if the disk refuses the write.
  bool Start();
  /// Ends the process between two turns. Keeps the first unsynced_to_keep of the unsynced commits.
  void Crash(size_t unsynced_to_keep);
  /// Like SIGTERM.
  void Shutdown();
  void Pause();
  void Resume();
  /// Runs an input of a loop: now, or when the node is no longer paused. A restart drops it.
  void Run(size_t loop, std::function<void()> input);
  /// Like Run(), for an input that seldom changes anything. What it causes does not count as steps either.
  void RunQuietly(size_t loop, std::function<void()> input);
  /// For this time, the node's failure detector ignores the peer, although its frames arrive.
  void Suspect(NodeId peer, uint64_t duration_us);
  /// The disk accepts writes but syncs none of them, so everything stays unsynced until the stall ends.
  /// Commits that must be on disk do not wait for it.
  void StallSyncs(bool stalled) { syncs_stalled_ = stalled; }
  /// Without this, the disk does not say how full it is. Writes do not change the figures.
  void ShowDiskSpace(storage::DiskSpace space) { disk_space_ = space; }
  /// Shows plenty of space, if the disk has shown any.
  void EnlargeDisk() {
    if (disk_space_) disk_space_ = {.total = uint64_t{1} << 40, .free = uint64_t{1} << 39};
  }
  const std::optional<storage::DiskSpace>& disk_space() const { return disk_space_; }
  /// Reads that other threads begin from now on take so much longer.
  void DelayReads(uint64_t us) { read_delay_us_ = us; }
  uint64_t read_delay_us() const { return read_delay_us_; }

  // Events of the network.
  void OnLinkUp(size_t loop, SimNode& peer, size_t peer_loop);
  void OnLinkDown(size_t loop, NodeId peer) { machine().links(loop).events().OnPeerDown(peer); }
  void OnFrame(size_t loop, NodeId peer, std::string_view frame);

  size_t index() const { return index_; }
  NodeId id() const { return id_; }
  bool up() const { return node_ != nullptr; }
  bool paused() const { return paused_; }
  uint64_t incarnation() const { return incarnation_; }
  causality::Actor actor() const { return {id_, incarnation_}; }
  uint64_t run() const { return run_; }
  /// How often the disk has lost commits, in a crash or through an older image.
  uint64_t setbacks() const { return setbacks_; }
  void RestoreImage(const storage::MemoryDatabase::Image& image) {
    ++setbacks_;
    disk_.RestoreImage(image);
  }
  storage::MemoryDatabase& disk() { return disk_; }
  /// Makes walks find all rows again, on the disk and in memory.
  void StopSkipping();
  NodeClock& clock() { return clock_; }
  /// The nodes, by index, that this node contacts when it starts.
  std::set<size_t>& seeds() { return seeds_; }
  /// Whether it had seeds when it started.
  bool has_seeds() const { return has_seeds_; }
  /// An operator changes the node's share of the data. The configuration keeps the new weight.
  void SetWeight(uint32_t weight);
  /// The same, but only for its next start.
  void ConfigureWeight(uint32_t weight) { weight_ = weight; }
  uint32_t weight() const {
    return weight_.value_or(options_.weights.empty() ? 1
                                                     : options_.weights[index_ % options_.weights.size()]);
  }

  // REQUIRES for all of these: up().
  bool Dials(size_t loop, const SimNode& peer) {
    return machine().links(loop).Wants(peer.id()) || seeds_.contains(peer.index());
  }
  server::Server& server() { return node_->server(); }
  server::NodeEnd end() const { return node_->end(); }
  replication::ClusterControl& control() const { return *node_->shared().control; }
  const replication::ClusterView& view() const { return *control().view(); }
  size_t loops() const { return machine_->loop_count(); }
  server::NodeLoop& loop(size_t index) { return *node_->shared().loops[index]; }
  replication::Shard& ShardOf(SlotId slot) { return loop(slot % loops()).shard(); }
  storage::RowStore& StoreOf(SlotId slot) { return loop(slot % loops()).store(); }
  /// Whether the disk of any loop has refused a commit.
  bool failed();
  /// Whether the node has left and all members know that.
  bool HasLeft() const;
  bool IsHome(SlotId slot) { return ShardOf(slot).context().IsHome(slot); }

  // For the parts of the process.
  SimMachine& machine() { return *machine_; }
  NodeProbes& probes() { return *probes_; }
  bool is_quiet() const { return is_quiet_; }
  /// Runs the task when the current turn is over and the checkers have seen it.
  void AfterTurn(std::function<void()> task) { after_turn_.push_back(std::move(task)); }
  Scheduler& scheduler() { return scheduler_; }
  NodeHost& host() { return host_; }
  runtime::Random& chance() { return chance_; }
  const Options& options() const { return options_; }

 private:
  struct Input {
    size_t loop;
    bool quiet;
    std::function<void()> task;
  };

  server::Config Settings(size_t loop_count) const;
  void EndProcess();
  void Take(Input input);
  void EndTurn(size_t loop);
  void PlanTurnEnd(size_t loop);
  void PlanSync();

  const size_t index_;
  const NodeId id_;
  const Options& options_;
  Scheduler& scheduler_;
  runtime::Random& chance_;
  NodeHost& host_;

  storage::MemoryDatabase disk_;
  NodeClock clock_;
  const std::unique_ptr<server::Log> log_;
  std::set<size_t> seeds_;
  bool has_seeds_ = false;

  // The state of the running process.
  std::optional<SimMachine> machine_;
  std::optional<NodeProbes> probes_;
  std::optional<server::ConfigStore> config_;
  std::unique_ptr<server::Node> node_;
  std::vector<std::function<void()>> after_turn_;
  std::map<NodeId, uint64_t> deaf_until_us_;
  std::deque<Input> postponed_;
  uint64_t run_ = 0;
  uint64_t setbacks_ = 0;
  uint64_t incarnation_ = 0;
  uint64_t syncs_planned_ = 0;
  std::optional<uint32_t> weight_;
  bool paused_ = false;
  uint64_t read_delay_us_ = 0;
  std::optional<storage::DiskSpace> disk_space_;
  bool syncs_stalled_ = false;  ///< the machine's state; survives restarts
  bool is_quiet_ = false;
  std::optional<size_t> loop_ending_turn_;
};

}  // namespace orrery::simulation
