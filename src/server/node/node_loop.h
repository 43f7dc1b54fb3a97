#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orrery/commands/batch.h"
#include "orrery/commands/executor.h"
#include "orrery/commands/victim_finder.h"
#include "orrery/replication/shard.h"
#include "orrery/storage/resident_store.h"
#include "orrery/types/derived_index.h"
#include "server/node/facts.h"
#include "server/node/long_steps.h"
#include "server/node/loop_commands.h"
#include "server/node/loop_mail.h"
#include "server/node/node_shared.h"

namespace orrery::server {

/// One loop of a node. It owns the loop's store, links and shard, passes events between them, and cuts the
/// links when peers must not wait for this node. Loops communicate only by posting tasks. Used on its loop,
/// unless noted.
class NodeLoop final : private runtime::PeerEvents, private replication::LoopMessenger {
 public:
  NodeLoop(NodeShared* shared, size_t index);
  ~NodeLoop() override;

  /// Before the loop runs: opens the shard with this view.
  [[nodiscard]] Status Open(replication::ClusterViewPtr view);
  /// After the loop has stopped.
  void Close();
  /// Applies the settings that can change at runtime.
  void OnConfig(const Config& config);
  void SetView(const replication::ClusterViewPtr& view);
  /// For a view that differs only in `roles` and `found_down`.
  void SetRoles(const replication::ClusterViewPtr& view);
  void SetCatalog(replication::CatalogPtr snapshot);
  /// See NodeAccess::Observe.
  void Observe(std::function<void()> observer) { on_change_ = std::move(observer); }
  void TellObserver() {
    if (on_change_) on_change_();
  }
  const types::DerivedIndex& derived_index() const { return observer_; }
  /// A commit has failed on some loop. From now on, this loop only forwards reads.
  void OnDiskFailed(const std::string& why);
  /// Simulates a network partition by blocking links to these peers. Replaces the previous set.
  void CutLinks(std::set<NodeId> peers);
  /// For good, because the node is ending.
  void CutAllLinks();

  // Any thread.
  size_t index() const { return index_; }
  bool opened() const { return shard_ != nullptr; }
  NodeShared& shared() { return shared_; }
  runtime::EventLoop& loop() { return loop_; }
  const LoopGauges& gauges() const { return gauges_; }
  FactBoard& board() { return board_; }
  LoopMail& mail_to(size_t loop) { return mail_[loop]; }
  void AddStoreNumbers(std::map<std::string, uint64_t>* out) const { store_->AddNumbers(out); }

  storage::ResidentStore& store() { return *store_; }
  runtime::Random& random() { return random_; }
  commands::Executor& executor() { return executor_; }
  LongSteps& long_steps() { return long_steps_; }
  /// This loop's snapshot of the catalog.
  const replication::CatalogPtr& catalog() const { return catalog_; }
  /// Whether another loop of the node is stuck in a write.
  bool other_hangs() const { return other_hangs_; }

  // REQUIRES: opened().
  runtime::PeerLinks& links() { return *links_; }
  replication::Shard& shard() { return *shard_; }
  NodeAccess& access() { return *access_; }
  LoopCommands& runner() { return *runner_; }

 private:
  // runtime::PeerEvents
  void OnPeerUp(NodeId peer, uint64_t incarnation) override;
  void OnPeerDown(NodeId peer) override;
  void OnFrame(NodeId peer, std::string_view frame) override;
  void OnPartOfFrame(NodeId peer) override;

  // replication::LoopMessenger
  void PostRequest(size_t loop, replication::PendingPtr pending) override;
  void TryVisit(size_t loop, absl::FunctionRef<void(replication::Guesser*)> visit) override;
  void PostMessage(size_t loop, NodeId from, replication::Message message) override;

  runtime::PeerTransportHooks LinkHooks();
  replication::Shard::Parts ShardParts();
  replication::ShardOptions ShardOptions(const Config& config) const;
  void OnGossip(NodeId peer, std::string_view bytes);
  void EndTurn();
  void SendMail();
  void SignOfLife();
  void StartWatch();
  void WatchOtherLoops();
  void ApplyCuts();
  std::optional<storage::RowTotals> TotalsOf(SlotId slot) const;
  void TickStore();
  void MeasureFacts();
  void MeasureLoad();

  NodeShared& shared_;
  const size_t index_;
  runtime::EventLoop& loop_;
  runtime::SeededRandom random_;
  LongSteps long_steps_{&shared_, index_, [this] { SignOfLife(); }};
  LoopGauges gauges_;
  FactBoard board_{this};
  std::deque<LoopMail> mail_;  ///< by receiver

  // What the shard works with.
  std::unique_ptr<storage::ResidentStore> store_;
  std::unique_ptr<runtime::PeerLinks> links_;
  types::DerivedIndex observer_{&board_.census()};
  scripting::Engine engine_;
  commands::ScriptHost script_host_{&engine_};
  commands::Executor executor_{&script_host_};
  std::optional<commands::VictimFinder> victims_;
  std::unique_ptr<replication::Shard> shard_;

  // What the server sees.
  std::unique_ptr<NodeAccess> access_;
  std::unique_ptr<LoopCommands> runner_;
  replication::CatalogPtr catalog_;
  std::function<void()> on_change_;

  // Reasons to cut links.
  bool failure_is_told_ = false;
  std::optional<LoopWatch> watch_;  ///< none if the node has one loop
  bool other_hangs_ = false;
  bool is_ending_ = false;
  std::set<NodeId> blocked_by_operator_;
};

}  // namespace orrery::server
