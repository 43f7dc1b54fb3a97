#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orrery/commands/dispatcher.h"
#include "orrery/commands/executor.h"
#include "orrery/replication/cluster_control.h"
#include "orrery/replication/shard.h"
#include "orrery/replication/transfer_progress.h"
#include "orrery/runtime/random.h"
#include "orrery/runtime/side_thread.h"
#include "orrery/runtime/uv/loop_thread.h"
#include "orrery/runtime/uv/peer_transport.h"
#include "orrery/storage/rocks_database.h"
#include "orrery/types/derived_index.h"
#include "server/clients/command_runner.h"
#include "server/clients/redirection.h"
#include "server/commands/cluster_map.h"
#include "server/config/config.h"
#include "server/node/disk_watch.h"
#include "server/node/facts.h"
#include "server/node/later_version.h"
#include "server/node/loop_watch.h"
#include "server/node/node_access.h"
#include "server/process/log.h"

namespace orrery::server {

class NodeLoop;

/// State shared by all loops of a node. Set up before the loops run, and constant afterward except for the
/// atomics.
struct NodeShared {
  ConfigStore* config = nullptr;
  Log* log = nullptr;
  storage::RocksDatabase* database = nullptr;
  causality::Actor self;
  replication::PendingParts pending_parts;  ///< thread-safe
  std::vector<std::unique_ptr<NodeLoop>> loops;
  /// Lives on the first loop.
  replication::ClusterControl* control = nullptr;
  /// Lives on the first loop.
  DiskWatch* disk = nullptr;
  /// Totals over all loops. Used on the first loop.
  replication::TransferProgress taking{"taking"}, giving{"giving"};
  std::atomic<bool> has_data = false;
  /// Until this monotonic time, commits may be delayed by a large commit on any loop, or by the store's work
  /// after it.
  std::atomic<uint64_t> large_until_us = 0;
  /// Whether the current hang has been logged.
  std::atomic<bool> hang_is_told = false;
  /// Makes the node start a new incarnation. Thread-safe.
  std::function<void(const std::string& why)> new_incarnation;
  /// Reports that a commit has failed. Thread-safe.
  std::function<void(const std::string& why)> on_disk_failed;
  /// First loop: CLUSTER RESET, see NodeReset::Ask.
  std::function<void(std::function<void(const Status&)> done)> reset;

  /// Posts the task to every open loop.
  void OnEachLoop(const std::function<void(NodeLoop&)>& task) const;
};

/// One loop of a node and everything that lives on it. The loops communicate only by posting tasks.
class NodeLoop final : public runtime::PeerEvents,
                       public replication::LoopMessenger,
                       public CommandRunner,
                       public commands::ClusterAccess {
 public:
  NodeLoop(NodeShared* shared, size_t index, size_t count);
  ~NodeLoop() override;

  /// Before the loop runs: opens the shard with this view.
  [[nodiscard]] Status Open(replication::ClusterViewPtr view);
  /// After the loop has stopped.
  void Close();
  /// Applies the settings that can change at runtime. Call it on this loop.
  void OnConfig(const Config& config);
  void SetView(const replication::ClusterViewPtr& view);
  /// A commit has failed on some loop. From now on, this loop only forwards reads. Call it on this loop.
  void OnDiskFailed(const std::string& why);

  /// How much a leaving node still had to hand over at the last check. Thread-safe.
  uint64_t holdings() const { return holdings_.load(std::memory_order_relaxed); }
  /// The number of pending commands at the last check. Thread-safe.
  uint64_t requests() const { return requests_.load(std::memory_order_relaxed); }
  /// The number of commands that this loop had forwarded by the last check. Thread-safe.
  uint64_t forwarded() const { return forwarded_.load(std::memory_order_relaxed); }
  /// Commands that were not run because the node is leaving or has left.
  uint64_t redirected() const { return redirected_; }
  /// Simulates a network partition by blocking links to these peers. Replaces the previous set. Call it on
  /// this loop.
  void CutLinks(std::set<NodeId> peers);

  /// Adds this loop's progress on incoming and outgoing placements, as of the last check. Thread-safe.
  void AddTransfers(replication::TransferProgress::Totals* taking,
                    replication::TransferProgress::Totals* giving) const;
  bool opened() const { return shard_ != nullptr; }

  runtime::UvLoop& loop() { return thread_.loop(); }
  runtime::LoopThread& thread() { return thread_; }
  runtime::PeerTransport& transport() { return *transport_; }
  replication::Shard& shard() { return *shard_; }
  storage::RowStore& store() { return *store_; }
  commands::Executor& executor() { return executor_; }
  runtime::Random& random() { return random_; }
  FactBoard& board() { return board_; }
  NodeAccess& access() { return *access_; }
  /// This loop's snapshot of the catalog.
  const replication::CatalogPtr& catalog() const { return catalog_; }
  void SetCatalog(replication::CatalogPtr snapshot) { catalog_ = std::move(snapshot); }
  size_t index() const { return index_; }
  NodeShared& shared() { return shared_; }

  // runtime::PeerEvents
  void OnPeerUp(NodeId peer, uint64_t incarnation) override;
  void OnPeerDown(NodeId peer) override;
  void OnFrame(NodeId peer, std::string_view frame) override;
  void OnPartOfFrame(NodeId peer) override;

  // replication::LoopMessenger
  void PostRequest(size_t loop, replication::Request request, uint8_t hops,
                   replication::Callback done) override;
  void PostMessage(size_t loop, NodeId from, replication::Message message) override;

  // CommandRunner
  void Run(const commands::CommandSpec& command, std::span<const std::string_view> args, const Caller& caller,
           Done done) override;
  void RunBatch(commands::Batch batch, const Caller& caller, Done done) override;
  void Watch(std::string_view key, const Caller& caller, Done done) override;
  void Replay(commands::ReplayJobPtr job, const commands::ReplayOptions& options,
              commands::ReplayDone done) override;
  commands::ScriptHost& script_host() override { return script_host_; }
  std::list<commands::RunningScript>& running_scripts() override { return batches_->running_scripts(); }

  // commands::ClusterAccess
  void SurveyKeys(const commands::SurveyQuery& query,
                  std::function<void(const commands::KeySurvey&)> done) override;
  std::bitset<kSlotCount> ForeignSlots() override { return ~own_slots_.Get(*access_); }
  uint32_t FeatureLevel() override { return shard_->view()->feature_level; }
  void RunStep(size_t bytes, const std::function<void()>& step) override;
  void Post(std::function<void()> task) override { loop().Post(std::move(task)); }
  uint64_t StartTimer(uint64_t ms, std::function<void()> task) override {
    return loop().After(ms * 1000, std::move(task));
  }
  void StopTimer(uint64_t id) override { loop().Cancel(id); }
  uint64_t WallMs() override { return loop().WallMs(); }

 private:
  struct Transfers {
    std::atomic<uint64_t> left = 0, done = 0, claimed = 0, bytes = 0;
    void AddTo(replication::TransferProgress::Totals* sum) const;
  };

  /// Answers with an error and returns true if the disk cannot take the work or the node turns the client
  /// away.
  template <typename Redirection>
  bool Refuse(bool may_write, const Redirection& redirection, Done* done);
  void EndTurn();
  void SignOfLife();
  void OnScanProgress();
  void RunWithSigns(size_t bytes, const std::function<void()>& step);
  void WatchOtherLoops();
  void ApplyCuts();
  void MeasureFacts();
  void CountHoldings();
  void CountTransfers();
  runtime::PeerTransportOptions TransportOptions() const;
  runtime::PeerTransportHooks TransportHooks();

  NodeShared& shared_;
  size_t index_;
  size_t count_;
  runtime::LoopThread thread_;
  runtime::SeededRandom random_;
  std::unique_ptr<storage::RowStore> store_;
  std::unique_ptr<runtime::PeerTransport> transport_;
  std::unique_ptr<UnknownMessageTransport> later_;  ///< in tests
  FactBoard board_{this};
  types::DerivedIndex observer_{&board_.census()};
  scripting::Engine engine_;
  commands::ScriptHost script_host_{&engine_};
  commands::Executor executor_{&script_host_};
  std::unique_ptr<replication::Shard> shard_;
  std::unique_ptr<commands::Dispatcher> dispatcher_;
  std::unique_ptr<commands::BatchRunner> batches_;
  std::unique_ptr<NodeAccess> access_;
  replication::CatalogPtr catalog_;
  runtime::SideThread side_thread_;
  std::atomic<bool> step_has_progressed_ = false;  ///< set by the side thread
  bool failure_is_told_ = false;
  LoopPulse pulse_;
  std::optional<LoopWatch> watch_;  ///< none if the node has one loop
  bool other_hangs_ = false;
  std::set<NodeId> blocked_by_operator_;
  std::atomic<uint64_t> holdings_ = 1;
  std::atomic<uint64_t> requests_ = 0;
  std::atomic<uint64_t> forwarded_ = 0;
  uint64_t redirected_ = 0;
  WaitingCalls waiting_calls_;
  OwnSlotsCache own_slots_;
  Transfers taking_, giving_;
};

}  // namespace orrery::server
