#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replication/catch_up/catch_up.h"
#include "replication/coordinator/change_feed.h"
#include "replication/coordinator/copy_counter.h"
#include "replication/hints/hint_service.h"
#include "replication/keyspace/key_survey.h"
#include "replication/test_replica.h"

namespace orrery::replication {

class TestNet;

/// A clock that the test advances.
class HandClock final : public runtime::Clock {
 public:
  uint64_t WallMs() const override { return us_ / 1000; }
  uint64_t MonotonicUs() const override { return us_; }
  void Advance(uint64_t us) { us_ += us; }

 private:
  uint64_t us_ = 10'000'000;
};

/// Timers that fire only when the test calls RunAll(), whatever their delay.
class HandTimers final : public runtime::Timers {
 public:
  runtime::TimerId After(uint64_t /*delay_us*/, std::function<void()> callback) override {
    callbacks_.emplace(++last_, std::move(callback));
    return last_;
  }
  void Cancel(runtime::TimerId id) override { callbacks_.erase(id); }
  void RunAll() {
    for (auto& [id, callback] : std::exchange(callbacks_, {})) callback();
  }

 private:
  runtime::TimerId last_ = 0;
  std::map<runtime::TimerId, std::function<void()>> callbacks_;
};

/// Counts every row as a key.
class RowCounter final : public storage::RowObserver {
 public:
  Status OnRowChange(const storage::ObservedChange&, storage::RowStore*) override { return Status::Ok(); }
  std::optional<uint64_t> CountKeys(SlotId slot, uint8_t db, const storage::RowStore& store) const override;
};

/// A node with only catch-up, hints and surveys, on a memory store and without a coordinator. Its turns work
/// like those of a shard.
class TestNode final : private CatchUpListener, private runtime::Transport {
 public:
  TestNode(TestNet* net, NodeId id, const ClusterViewPtr& view, const ShardOptions& options);

  /// Makes an event on this node, as a coordinator would, or a fallback that reaches no home.
  causality::EventPtr Run(SlotId slot, const TestReplica::Work& work);
  causality::EventPtr Set(SlotId slot, const std::string& key, const std::string& value);
  void Send(NodeId to, const Message& message) { outbox_.Send(to, message); }
  void Handle(NodeId from, const Message& message);
  void EndTurn();
  void Tick();
  void Link(NodeId peer);
  void Unlink(NodeId peer);

  SlotReplica& slot(SlotId slot) { return slots_.At(slot); }
  SlotTable& slots() { return slots_; }
  std::map<std::string, std::string> Rows(SlotId slot) const;

  const NodeId id;
  ShardContext context;
  messaging::Bus bus{messaging::Bus::Options()};
  ChangeFeed feed{&context, &bus};
  storage::MemoryDatabase database;
  /// The number of received messages, by the index of their type.
  std::map<size_t, size_t> received;
  std::vector<std::pair<NodeId, AckMessage>> acks;
  std::vector<std::pair<NodeId, HintAckMessage>> hint_acks;
  std::map<std::pair<NodeId, SlotId>, causality::SlotClock> peer_clocks;
  size_t advanced = 0;
  std::vector<std::string> logged;
  template <typename M>
  size_t Received() const {
    const auto it = received.find(Message(M()).index());
    return it == received.end() ? 0 : it->second;
  }

 private:
  void OnSlotAdvanced(SlotId) override { ++advanced; }
  void OnSlotReset(SlotId) override { ++advanced; }
  void OnPeerClock(NodeId peer, SlotId slot, const causality::SlotClock& clock) override {
    peer_clocks[{peer, slot}].Join(clock);
  }
  void Send(NodeId peer, std::string frame) override;

  TestNet* net_;
  RowCounter observer_;
  std::unique_ptr<storage::RowStore> store_;
  Outbox outbox_;
  SlotTable slots_;
  RemoteChanges remote_changes_{&context.placements, id, 1};
  std::unique_ptr<storage::HintStore> hint_store_;
  runtime::SeededRandom random_;
  HandTimers timers_;

 public:
  CatchUp catch_up;
  HintService hints;
  KeySurveyor survey;
  CopyCounter copies;
  bool marks_synced = true;  ///< whether a commit counts as being on disk
};

/// Nodes and the links between them. Frames are delivered only in Step(). Node ids start at 1.
class TestNet {
 public:
  explicit TestNet(size_t nodes, int replication_factor = 3, const ShardOptions& options = {});

  TestNode& node(uint64_t number) { return *nodes_.at(number - 1); }
  /// Returns a slot that has this node as a home, or one that does not.
  SlotId SlotOf(uint64_t number, bool is_home) const;
  /// The ids of the slot's homes.
  std::vector<uint64_t> Homes(SlotId slot) const;
  uint64_t Fallback(SlotId slot) const;

  void Link(uint64_t a, uint64_t b);
  void Unlink(uint64_t a, uint64_t b);
  void LinkAll();
  /// Runs one turn of each node and then delivers what it sent. False if no node sent anything.
  bool Step();
  /// Calls Step() until no node sends anything.
  void Settle();
  /// Advances the clock in ticks, and settles after each of them.
  void Pass(uint64_t us);

  HandClock clock;
  ClusterViewPtr view;
  uint64_t bytes_sent = 0;  ///< in frames, by all nodes

 private:
  friend class TestNode;
  std::vector<std::unique_ptr<TestNode>> nodes_;
  std::set<std::pair<NodeId, NodeId>> links_;
  std::map<std::pair<NodeId, NodeId>, std::deque<std::string>> frames_;  // (from, to)
};

}  // namespace orrery::replication
