#pragma once

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/node/machine.h"
#include "simulation/network.h"
#include "simulation/sim_loop.h"

namespace orrery::simulation {

class SimNode;

/// One loop's end of the simulated Network. The cluster does the dialling of seeds.
class SimLinks final : public runtime::PeerLinks {
 public:
  SimLinks(SimNode* node, size_t loop, runtime::PeerEvents* events, runtime::PeerTransportHooks hooks)
      : node_(*node), loop_(loop), events_(*events), hooks_(std::move(hooks)) {}

  void Send(NodeId peer, std::string frame) override;
  size_t UnsentBytes(NodeId peer) const override;
  void SetPeers(const std::vector<runtime::PeerAddress>& peers) override;
  void Dial(const std::string& /*host*/, uint16_t /*port*/) override {}
  void StopDialing(const std::string& /*host*/, uint16_t /*port*/) override {}
  /// Cuts all links if any peer is blocked, which is all that a node does by itself.
  void SetBlocked(const std::set<NodeId>& peers) override;
  void RetryNow(NodeId /*peer*/) override {}
  void PushOutput() override {}  // frames leave at once
  std::vector<runtime::PeerLink> Links() const override { return {}; }
  const runtime::PeerTransportStats& stats() const override { return stats_; }

  bool Wants(NodeId peer) const { return peers_.contains(peer); }
  bool is_cut() const { return is_cut_; }
  runtime::PeerEvents& events() { return events_; }
  const runtime::PeerTransportHooks& hooks() const { return hooks_; }

 private:
  SimNode& node_;
  const size_t loop_;
  runtime::PeerEvents& events_;
  const runtime::PeerTransportHooks hooks_;
  const runtime::PeerTransportStats stats_;
  std::set<NodeId> peers_;
  bool is_cut_ = false;
};

/// What one simulated process runs on. Its disk has no checkpoints.
class SimMachine final : public server::Machine, private server::Disk {
 public:
  SimMachine(SimNode* node, size_t loops);

  size_t loop_count() const override { return loops_.size(); }
  SimLoop& loop(size_t index) override { return loops_[index]; }
  Disk& disk() override { return *this; }
  SimLinks& links(size_t index) { return *links_[index]; }
  bool accepts_clients() const { return accepts_clients_; }
  bool is_marked_for_reset() const { return is_marked_for_reset_; }

 private:
  // Machine
  std::string Name() const override { return {}; }
  uint64_t RandomSeed() override;
  NodeId NewNodeId() override;
  std::unique_ptr<runtime::PeerLinks> OpenLinks(size_t index, runtime::Random& random,
                                                runtime::PeerTransportOptions options,
                                                runtime::PeerEvents& events,
                                                runtime::PeerTransportHooks hooks) override;
  std::unique_ptr<runtime::Stream> Connect(size_t index, const std::string& host, uint16_t port,
                                           runtime::StreamHandler& handler) override;
  void RunAttended(size_t index, const std::function<void()>& step, uint64_t every_us,
                   const std::function<void(bool)>& meanwhile) override;
  void StopAccepting() override { accepts_clients_ = false; }
  void Stop() override;

  // Disk
  std::optional<storage::DiskSpace> Measure() override;
  uint64_t OwnBytes() override { return 0; }
  void KeepSpare(const storage::DiskSpace& /*space*/) override {}
  void ReleaseSpare() override {}
  bool TakesWrites() override;
  std::unique_ptr<storage::RowStore> OpenStore(storage::RowStoreOptions options) override;
  bool IsBehind() override { return false; }
  void SetShortOfRoom(bool /*is_short*/) override {}
  void SetDataLimit(uint64_t /*bytes*/) override {}
  void SetScrub(const storage::ScrubOptions& /*options*/) override {}
  std::map<std::string, uint64_t> Properties() override { return {}; }
  std::map<std::string, uint64_t> Counters() override { return {}; }
  Status Flush() override { return Status::Ok(); }
  bool CompactSoon() override { return true; }
  storage::CompactionRequests Compactions() override { return {}; }
  void Checkpoint(const std::string& /*name*/, std::function<void(const Status&)> done) override {
    done(Status::Invalid("a simulated disk has no checkpoints"));
  }
  Status MarkForReset() override;

  SimNode& node_;
  std::deque<SimLoop> loops_;
  std::vector<SimLinks*> links_;  ///< the node owns them
  bool accepts_clients_ = true;
  bool is_marked_for_reset_ = false;
};

}  // namespace orrery::simulation
