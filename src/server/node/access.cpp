#include "server/node/access.h"

#include <utility>

#include "orrery/storage/row_key.h"
#include "server/node/facts.h"
#include "server/node/node_loop.h"

namespace orrery::server {
namespace {

class Access final : public NodeAccess {
 public:
  explicit Access(NodeLoop* loop) : loop_(*loop) {}
  ~Access() override { *alive_ = false; }

  replication::ClusterViewPtr View() const override { return loop_.shard().view(); }
  bool IsOutOfRoom() const override { return loop_.shard().evictor().is_out_of_room(); }
  EvictionFacts Eviction() const override {
    return loop_.shared().eviction.Facts(*loop_.shared().config->Get(), loop_.shared().fill);
  }
  NodeHealthPtr Health() const override { return loop_.shared().health->Latest(); }
  uint64_t Incarnation() const override { return loop_.shared().self.incarnation; }

  std::span<const NodeId> HomesOf(SlotId slot) const override { return loop_.shard().context().Homes(slot); }
  uint64_t OwnershipVersion() const override { return loop_.shard().context().placements.changes(); }
  std::vector<NodeId> FallbacksOf(SlotId slot) const override {
    return loop_.shard().context().Fallbacks(slot);
  }

  void Meet(const std::string& host, uint16_t /*port*/, uint16_t peer_port,
            std::function<void(Status)> done) override {
    NodeShared& shared = loop_.shared();
    shared.first_loop().Post([&shared, host, peer_port] { shared.control->OnMet(host, peer_port); });
    shared.OnEachLoop([host, peer_port](NodeLoop& each) { each.links().Dial(host, peer_port); });
    done(Status::Ok());
  }

  void Operate(const OperationRequest& request, std::function<void(Status)> done) override {
    NodeShared& shared = loop_.shared();
    shared.first_loop().Post([&shared, request, answer = OnThisLoop(std::move(done))] {
      if (request.operation == Operation::kReset) return shared.reset(answer);
      answer(Operate(&shared, request));
    });
  }

  void BlockLinks(const std::set<NodeId>& peers) override { loop_.CutLinks(peers); }

  const replication::CatalogPtr& Catalog() const override { return loop_.catalog(); }

  void ChangeCatalog(std::vector<replication::CatalogChange> changes,
                     std::function<void(Status)> done) override {
    NodeShared& shared = loop_.shared();
    shared.first_loop().Post(
        [&shared, batch = std::move(changes), answer = OnThisLoop(std::move(done))]() mutable {
          shared.control->ChangeCatalog(std::move(batch), std::move(answer));
        });
  }

  void Observe(std::function<void()> observer) override { loop_.Observe(std::move(observer)); }

  LoopFacts Facts() const override {
    loop_.board().Measure();
    return PublishedFacts();
  }
  LoopFacts PublishedFacts() const override { return loop_.board().facts(); }
  types::KeyTotals CountKeys(types::SlotShare share) const override {
    return loop_.board().census().Totals(share);
  }
  SlotFacts DescribeSlot(SlotId slot) const override { return GatherSlotFacts(&loop_, slot); }

  Digest SlotDigest(SlotId slot) const override {
    const auto* replica = loop_.shard().slots().Find(slot);
    if (replica == nullptr || !loop_.shard().context().IsHome(slot)) return {};
    return {replica->digest(), replica->row_count()};
  }

  void AwaitReplicas(const std::vector<SlotId>& slots, uint64_t replicas, bool on_disk, uint64_t timeout_ms,
                     std::shared_ptr<const std::atomic<bool>> given_up,
                     std::function<void(uint64_t)> done) override {
    loop_.shard().copies().Await(slots, replicas, timeout_ms, std::move(given_up), std::move(done), on_disk);
  }

  std::map<std::string, uint64_t> StoreProperties() const override { return disk().Properties(); }

  std::map<std::string, uint64_t> StoreCounters() const override {
    std::map<std::string, uint64_t> numbers = disk().Counters();
    for (const auto& each : loop_.shared().loops) each->AddStoreNumbers(&numbers);
    return numbers;
  }

  void LimitCaches(const CacheBytes& limits) override {
    loop_.shared().row_cache_limit = limits.rows;
    disk().LimitBlockCache(limits.blocks);
  }

  void VisitKeyCounts(const KeyCountVisitor& visit) const override {
    for (const auto& each : loop_.shared().loops) each->board().census().Visit(visit);
  }

  DiskFacts DiskSpace() const override { return loop_.shared().disk_watch->facts(); }

  void Checkpoint(std::function<void(Status)> done) override {
    // Its links would keep the space of all that is deleted afterwards.
    if (DiskSpace().state != replication::DiskState::kOk)
      return done(Status::Full("the disk has no room for a checkpoint"));
    disk().Checkpoint(std::to_string(loop_.loop().WallMs()), OnThisLoop(std::move(done)));
  }

  bool CompactSoon() override { return disk().CompactSoon(); }
  storage::CompactionRequests Compactions() const override { return disk().Compactions(); }

  void ForgetCachedRows() override { loop_.store().ForgetCachedRows(); }
  Status FlushStore() override { return disk().Flush(); }
  void SetActiveExpiry(bool active) override { loop_.shard().SetActiveExpiry(active); }

  ActivityFacts Activity() const override { return loop_.board().activity(); }
  void ResetCounts() override { loop_.board().ResetActivity(); }

  void OnConfig(const ConfigPtr& config) override {
    loop_.OnConfig(*config);
    if (loop_.index() != 0) return;
    disk().SetScrub({config->scrub_interval_s, config->scrub_bytes_per_s});
    loop_.shared().control->SetExpectedFounders(config->expected_founders);
    loop_.shared().control->SetLeavePatience(uint64_t{config->leave_timeout_s} * 1'000'000);
    loop_.shared().control->SetZoneRules(config->write_zones, config->coordinator_zone);
    loop_.shared().control->SetQuorums(config->replication_factor, config->read_quorum, config->write_quorum);
  }

 private:
  Disk& disk() const { return loop_.shared().machine->disk(); }

  // Returns a function that any thread may call once. `done` then runs, and is destroyed, on this loop.
  std::function<void(const Status&)> OnThisLoop(std::function<void(Status)> done) {
    auto callback = std::make_shared<std::function<void(Status)>>(std::move(done));
    return [&loop = loop_.loop(), alive = alive_, callback](const Status& status) {
      loop.Post([alive, status, callback] {
        if (*alive) std::exchange(*callback, nullptr)(status);
      });
    };
  }

  // On the first loop.
  static Status Operate(NodeShared* shared, const OperationRequest& request) {
    if (!shared->config->Get()->slot_transfer) {
      return Status::Invalid("slot-transfer is off: members join before the first write, and stay");
    }
    replication::ClusterControl& control = *shared->control;
    if (control.view()->HasDiskFailed(control.self()))
      return Status::Invalid("the disk of this node has failed, so it cannot store the change");
    const membership::Member& own = *control.members().Find(control.self());
    switch (request.operation) {
      case Operation::kLeave:
        return control.Leave();
      case Operation::kForget:
        return control.Remove(request.node);
      case Operation::kReplace:
        return control.Replace(request.node);
      case Operation::kWeight:
        return control.SetShare(request.weight, own.zone);
      case Operation::kZone:
        return control.SetShare(own.weight, request.zone);
      case Operation::kReset:
        break;
    }
    return Status::Invalid("unknown operation");
  }

  NodeLoop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace

std::unique_ptr<NodeAccess> MakeNodeAccess(NodeLoop* loop) {
  return std::make_unique<Access>(loop);
}

}  // namespace orrery::server
