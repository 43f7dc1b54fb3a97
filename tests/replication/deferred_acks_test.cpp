// Acknowledgements that no reply waits for are counted when their slot is next used.

#include "replication/coordinator/deferred_acks.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "replication/one_coordinator.h"

namespace orrery::replication {
namespace {

using Counted = std::map<NodeId, uint64_t>;

Counted Take(DeferredAcks* notes, SlotId slot) {
  Counted counted;
  notes->Take(slot, [&](NodeId home, uint64_t counter) { counted[home] = counter; });
  return counted;
}

TEST(DeferredAcksOnlyTest, KeepsTheHighestCounterOfEachHome) {
  DeferredAcks notes;
  EXPECT_FALSE(notes.Has(7));
  EXPECT_TRUE(notes.Add(7, NodeId{2}, 5));
  EXPECT_TRUE(notes.Add(7, NodeId{3}, 4));
  EXPECT_TRUE(notes.Add(7, NodeId{2}, 6));
  EXPECT_TRUE(notes.Add(7, NodeId{2}, 3));
  EXPECT_TRUE(notes.Add(8, NodeId{9}, 1));
  EXPECT_FALSE(notes.Add(7, NodeId{4}, 9)) << "there is room for two";
  EXPECT_TRUE(notes.Has(7));
  EXPECT_EQ(Take(&notes, 7), (Counted{{NodeId{2}, 6}, {NodeId{3}, 4}}));
  EXPECT_FALSE(notes.Has(7));
  EXPECT_EQ(Take(&notes, 7), Counted());
  EXPECT_TRUE(notes.Add(7, NodeId{4}, 9));
  EXPECT_EQ(Take(&notes, 8), (Counted{{NodeId{9}, 1}}));
}

TEST(DeferredAcksOnlyTest, SweepReturnsSlotsUnusedSinceTheLastOne) {
  using Slots = std::vector<SlotId>;
  DeferredAcks notes;
  uint64_t now_us = DeferredAcks::kSweepUs;
  notes.Add(1, NodeId{2}, 1);
  notes.Add(2, NodeId{2}, 1);
  EXPECT_EQ(notes.Old(now_us), Slots());
  notes.Add(3, NodeId{2}, 1);
  Take(&notes, 2);
  EXPECT_EQ(notes.Old(now_us + DeferredAcks::kSweepUs - 1), Slots()) << "not due yet";
  now_us += DeferredAcks::kSweepUs;
  EXPECT_EQ(notes.Old(now_us), Slots{1});
  Take(&notes, 1);
  EXPECT_EQ(notes.Old(now_us + DeferredAcks::kSweepUs), Slots{3});
}

/// Writes "v" to each key.
class SetExecutor final : public CommandExecutor {
 public:
  void Execute(const Request& request, storage::Transaction* transaction, std::string* reply) override {
    const std::string row = StringRow(request.args[1]);
    transaction->Clear(row);
    transaction->AddValue(row, "v");
    *reply = "OK";
  }
};

/// Node 1 of three; N = 3, W = 2. The test plays the other nodes.
class DeferredAcksTest : public testing::Test, protected OneCoordinator {
 protected:
  DeferredAcksTest() : OneCoordinator(3, 3, &executor_) {
    net_.LinkAll();
    EXPECT_EQ(context_.W(kSlot), 2u);
  }

  void Send(NodeId to, std::string frame) override {
    FrameReader reader(frame);
    Message message;
    while (reader.Next(&message)) {
      if (const auto* probe = std::get_if<ProbeMessage>(&message)) probes_.emplace_back(to, *probe);
      if (const auto* event = std::get_if<EventMessage>(&message)) committed_sent_ = event->committed;
    }
  }

  /// entry: the home that forwards the command and holds its reply, or none for a local client.
  void Set(NodeId entry) {
    Request request;
    request.slot = kSlot;
    request.args = Arguments({"SET", "k", "v"});
    request.traits = {false, true, true, true};
    request.entry = entry;
    request.entry_count = entry ? 1 : 0;
    coordinator_.Submit(MakePending(std::move(request), [this](const Response& response) {
      EXPECT_EQ(response.outcome, Outcome::kReply);
      ++replies_;
    }));
    Turn();
    for (const auto& [peer, probe] : std::exchange(probes_, {})) {
      coordinator_.OnProbeReply(peer, {probe.slot, probe.probe_id, true, {}});
    }
    Turn();
  }
  void Turn() {
    coordinator_.BeforeCommit();
    CommitTurn();
  }
  void Ack(uint64_t node, uint64_t counter) {
    coordinator_.OnAck(NodeId{node}, {kSlot, {context_.self, counter}});
  }
  uint64_t Committed() { return net_.node(1).slot(kSlot).committed().Get(context_.self); }

  static constexpr SlotId kSlot = 9;
  SetExecutor executor_;
  std::vector<std::pair<NodeId, ProbeMessage>> probes_;
  uint64_t committed_sent_ = 0;
  int replies_ = 0;
};

TEST_F(DeferredAcksTest, AReplyThatWaitsLeavesWithTheFirstAcknowledgement) {
  Set({});
  EXPECT_EQ(replies_, 0);
  EXPECT_FALSE(coordinator_.PrefetchDeferred(kSlot));
  Ack(3, 1);
  Turn();
  EXPECT_EQ(replies_, 1);
  EXPECT_EQ(Committed(), 1u);
}

TEST_F(DeferredAcksTest, TheNextCommandCountsWhatWasDeferred) {
  Set(NodeId{2});
  EXPECT_EQ(replies_, 1) << "the reply left early";
  EXPECT_TRUE(coordinator_.PrefetchDeferred(kSlot));
  Ack(3, 1);
  Ack(2, 1);
  EXPECT_EQ(Committed(), 0u);
  Set(NodeId{2});
  EXPECT_EQ(replies_, 2);
  EXPECT_EQ(Committed(), 1u);
  EXPECT_EQ(committed_sent_, 1u) << "the homes hear of it with the next event";
}

TEST_F(DeferredAcksTest, AcksOfIdleSlotsAreCountedEventually) {
  Set(NodeId{2});
  Ack(3, 1);
  coordinator_.OnTick(net_.clock.MonotonicUs());
  EXPECT_EQ(Committed(), 0u);
  net_.clock.Advance(DeferredAcks::kSweepUs);
  coordinator_.OnTick(net_.clock.MonotonicUs());
  EXPECT_EQ(Committed(), 1u);
}

TEST_F(DeferredAcksTest, CountDeferredAdvancesTheCommitPoint) {
  Set(NodeId{2});
  Ack(3, 1);
  coordinator_.CountDeferred(kSlot);
  EXPECT_EQ(Committed(), 1u);
}

TEST_F(DeferredAcksTest, AckCountsAsOfItsArrival) {
  Set(NodeId{2});
  Ack(3, 1);
  coordinator_.OnPeerDown(NodeId{3});
  EXPECT_EQ(Committed(), 1u) << "it came before the link broke";
  Set(NodeId{2});
  coordinator_.CountDeferred(kSlot);
  EXPECT_EQ(Committed(), 1u) << "what it has now is not known";
  Ack(2, 2);
  coordinator_.CountDeferred(kSlot);
  EXPECT_EQ(Committed(), 2u);
}

TEST_F(DeferredAcksTest, AckOfANonHomeIsIgnored) {
  Set(NodeId{2});
  Ack(4, 1);
  coordinator_.CountDeferred(kSlot);
  EXPECT_EQ(Committed(), 0u);
}

}  // namespace
}  // namespace orrery::replication
