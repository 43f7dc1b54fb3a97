#include "replication/coordinator/router.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "replication/test_net.h"

namespace orrery::replication {
namespace {

/// The router of node 1. The fixture records what it sends.
class RouterTest : public testing::Test, private runtime::Transport, private CommandExecutor {
 protected:
  explicit RouterTest(size_t nodes = 3) : net_(nodes) {
    context_.hybrid = &hybrid_;
    context_.outbox = &outbox_;
    context_.executor = this;
    net_.LinkAll();
  }
  void Execute(const Request&, storage::Transaction*, std::string*) override {
    FAIL() << "no command should run";
  }
  void Send(NodeId peer, std::string frame) override { frames_[peer].push_back(std::move(frame)); }

  /// A slot that another node coordinates.
  SlotId ForeignSlot() const {
    for (SlotId slot = 0; slot < kSlotCount; ++slot) {
      if (net_.view->ring->Coordinator(slot) != NodeId{1}) return slot;
    }
    return 0;
  }
  /// A request that node 3 sent this many milliseconds ago.
  ForwardMessage Forwarded(uint64_t age_ms) const {
    ForwardMessage message;
    message.request_id = 9;
    message.hops = 1;
    message.request.slot = ForeignSlot();
    message.request.traits = {false, true, true, true};
    message.request.sent_ms = net_.clock.MonotonicUs() / 1000 - age_ms;
    message.request.args = Arguments({"SET", "k", "v"});
    return message;
  }
  /// All messages of one kind that were sent to the node.
  template <typename M>
  std::vector<M> SentTo(NodeId peer) {
    outbox_.FlushNow(0, 0);
    outbox_.FlushDurable(0, 0);
    std::vector<M> sent;
    for (const std::string& frame : frames_[peer]) {
      FrameReader reader(frame);
      for (Message message; reader.Next(&message);) {
        if (const auto* wanted = std::get_if<M>(&message)) sent.push_back(*wanted);
      }
    }
    return sent;
  }

  TestNet net_;
  ShardContext& context_ = net_.node(1).context;
  causality::HybridClock hybrid_{300'000};
  Outbox outbox_{this};
  Coordinator coordinator_{&context_, &net_.node(1).catch_up, &net_.node(1).hints};
  Router router_{&context_, &coordinator_};
  std::map<NodeId, std::vector<std::string>> frames_;
};

TEST_F(RouterTest, RelayPreservesTheAgeOfARequest) {
  router_.OnForward(NodeId{3}, Forwarded(200));
  const auto sent = SentTo<ForwardMessage>(net_.view->ring->Coordinator(ForeignSlot()));
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].hops, 2);
  EXPECT_EQ(sent[0].age_ms, 200u);
}

TEST_F(RouterTest, RelayDoesNotForwardAStaleRequest) {
  router_.OnForward(NodeId{3}, Forwarded(context_.options.forward_age_max_ms + 1));
  EXPECT_TRUE(SentTo<ForwardMessage>(net_.view->ring->Coordinator(ForeignSlot())).empty());
  router_.DeliverEnded();
  const auto replies = SentTo<ForwardReplyMessage>(NodeId{3});
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].request_id, 9u);
  EXPECT_EQ(replies[0].response.outcome, Outcome::kNotHere);
}

TEST_F(RouterTest, ALargeRequestMayBeOlder) {
  ForwardMessage message = Forwarded(context_.options.forward_age_max_ms + 500);
  message.request.args = Arguments({"SET", "k", std::string(16 << 20, 'v')});
  router_.OnForward(NodeId{3}, std::move(message));
  EXPECT_EQ(SentTo<ForwardMessage>(net_.view->ring->Coordinator(ForeignSlot())).size(), 1u);
}

TEST_F(RouterTest, ReturnsARequestThatGoesStaleWhileWaiting) {
  router_.OnForward(NodeId{3}, Forwarded(0));
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  const auto sent = SentTo<ForwardMessage>(coordinator);
  ASSERT_EQ(sent.size(), 1u);
  router_.OnForwardReply(coordinator, {sent[0].request_id, {Outcome::kNotHere, ""}});
  net_.clock.Advance((context_.options.forward_age_max_ms + 100) * 1000);
  router_.OnTick(net_.clock.MonotonicUs());
  router_.DeliverEnded();
  EXPECT_EQ(SentTo<ForwardMessage>(coordinator).size(), 1u);
  ASSERT_EQ(SentTo<ForwardReplyMessage>(NodeId{3}).size(), 1u);
  EXPECT_EQ(SentTo<ForwardReplyMessage>(NodeId{3})[0].response.outcome, Outcome::kNotHere);
}

TEST_F(RouterTest, GivesRequestsBackUntilTheSenderKnowsOfTheLastOne) {
  const auto forward = [this](uint64_t id, uint64_t age_ms, uint64_t resumes_after) {
    ForwardMessage message = Forwarded(age_ms);
    message.request_id = id;
    message.resumes_after = resumes_after;
    router_.OnForward(NodeId{3}, std::move(message));
    router_.DeliverEnded();
    return SentTo<ForwardReplyMessage>(NodeId{3}).size();
  };
  EXPECT_EQ(forward(1, context_.options.forward_age_max_ms + 1, 0), 1u);
  EXPECT_EQ(forward(2, 0, 0), 2u);
  EXPECT_EQ(forward(3, 0, 1), 3u);
  EXPECT_EQ(forward(4, 0, 3), 3u);
  EXPECT_EQ(forward(5, 0, 0), 3u);
}

TEST_F(RouterTest, RetriesInTheOriginalOrderOnceAllLaterRequestsAreBack) {
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  const auto submit = [this](std::string_view value) {
    Request request = Forwarded(0).request;
    request.sent_ms = 0;
    request.args = Arguments({"SET", "k", value});
    router_.Submit(Request(request), [](const Response&) {});
  };
  const auto give_back = [&](const ForwardMessage& message) {
    router_.OnForwardReply(coordinator, {message.request_id, {Outcome::kNotHere, ""}});
    router_.OnTick(net_.clock.MonotonicUs());
    return SentTo<ForwardMessage>(coordinator);
  };
  for (const char* value : {"a", "b", "c"}) submit(value);
  const auto first = SentTo<ForwardMessage>(coordinator);
  ASSERT_EQ(give_back(first.at(1)).size(), 3u);
  submit("d");
  ASSERT_EQ(give_back(first.at(0)).size(), 3u);
  std::string values;
  const auto all = give_back(first.at(2));
  for (const ForwardMessage& message : all) values += message.request.args[2];
  ASSERT_EQ(values, "abcabcd");
  EXPECT_EQ(all[3].resumes_after, first[2].request_id);
  EXPECT_EQ(all[4].resumes_after, 0u);
}

TEST_F(RouterTest, LocalRequestNeverGoesStale) {
  Request request = Forwarded(0).request;
  request.sent_ms = 0;
  router_.Submit(Request(request), [](Response) {});
  const auto sent = SentTo<ForwardMessage>(net_.view->ring->Coordinator(ForeignSlot()));
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].age_ms, 0u);
}

TEST_F(RouterTest, IgnoresRepliesFromOtherNodes) {
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  int replies = 0;
  router_.Submit(Forwarded(0).request, [&](Response) { ++replies; });
  const auto sent = SentTo<ForwardMessage>(coordinator);
  ASSERT_EQ(sent.size(), 1u);
  router_.OnForwardReply(coordinator == NodeId{3} ? NodeId{2} : NodeId{3}, {sent[0].request_id, {}});
  EXPECT_EQ(replies, 0);
  router_.OnForwardReply(coordinator, {sent[0].request_id, {}});
  EXPECT_EQ(replies, 1);
}

// Regression: a node that was busy with large values found every small request too old, and the client was
// told that there was no coordinator.
TEST_F(RouterTest, BusyCoordinatorExtendsTheDeadline) {
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  Request request = Forwarded(0).request;
  request.sent_ms = 0;
  std::vector<Response> responses;
  router_.Submit(Request(request), [&](Response response) { responses.push_back(response); });
  const uint64_t begun_us = net_.clock.MonotonicUs();
  size_t sent = 0;
  while (responses.empty() && net_.clock.MonotonicUs() < begun_us + 100'000'000) {
    const auto all = SentTo<ForwardMessage>(coordinator);
    if (all.size() > sent) {
      sent = all.size();
      net_.clock.Advance(900'000);
      router_.OnForwardReply(coordinator, {all.back().request_id, {Outcome::kNotHere, ""}});
    }
    net_.clock.Advance(100'000);
    router_.OnTick(net_.clock.MonotonicUs());
    router_.DeliverEnded();
  }
  ASSERT_EQ(responses.size(), 1u);
  EXPECT_EQ(responses[0].outcome, Outcome::kClusterDown);
  EXPECT_GT(net_.clock.MonotonicUs(), begun_us + context_.options.request_timeout_us + 20'000'000);
  EXPECT_LT(net_.clock.MonotonicUs(), begun_us + context_.options.request_timeout_us + 30'000'000);
}

// Regression: the client got a timeout while its large reply was still arriving.
TEST_F(RouterTest, WaitsForAReplyThatIsArriving) {
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  Request request = Forwarded(0).request;
  request.sent_ms = 0;
  std::vector<Response> responses;
  const auto submit = [&] {
    router_.Submit(Request(request), [&](Response response) { responses.push_back(response); });
  };
  const auto pass = [&](uint64_t us, bool parts) {
    for (uint64_t passed = 0; passed < us; passed += 100'000) {
      net_.clock.Advance(100'000);
      if (parts) router_.OnPartOfFrame(coordinator);
      router_.OnTick(net_.clock.MonotonicUs());
      router_.DeliverEnded();
    }
  };
  const uint64_t timeout_us = context_.options.request_timeout_us + 600'000;
  submit();
  pass(timeout_us, false);
  EXPECT_EQ(responses.size(), 1u);
  submit();
  pass(timeout_us, true);
  pass(4'000'000, false);
  pass(4'000'000, true);
  EXPECT_EQ(responses.size(), 1u);
  router_.OnForwardReply(coordinator, {SentTo<ForwardMessage>(coordinator).back().request_id, {}});
  EXPECT_EQ(responses.size(), 2u);
  // The wait has a limit.
  submit();
  pass(timeout_us + 61'000'000, true);
  EXPECT_EQ(responses.size(), 3u);
}

/// The coordinator of the slot goes out of reach once it has been sent something.
class LostCoordinatorTest : public RouterTest {
 protected:
  void Submit(std::initializer_list<std::string_view> words, Traits traits) {
    Request request;
    request.slot = ForeignSlot();
    request.traits = traits;
    request.args = Arguments(words);
    router_.Submit(std::move(request), [this](Response response) { outcomes_.push_back(response.outcome); });
  }
  void Lose() {
    ASSERT_EQ(SentTo<ForwardMessage>(first_).size(), 1u);
    net_.Unlink(1, first_.value);
    router_.OnReachChanged();
  }
  void Pass(uint64_t ms) {
    net_.clock.Advance(ms * 1000);
    router_.OnTick(net_.clock.MonotonicUs());
  }
  size_t SentElsewhere() {
    size_t sent = 0;
    for (uint64_t node = 2; node <= 3; ++node) {
      if (NodeId{node} != first_) sent += SentTo<ForwardMessage>(NodeId{node}).size();
    }
    return sent + coordinator_.pending();
  }

  const NodeId first_ = net_.view->ring->Coordinator(ForeignSlot());
  const Traits write_{false, true, true, true}, read_{true, false, false, true};
  std::vector<Outcome> outcomes_;
};

// Regression: a node that had lost only its link to the entry node ran the write half a second late, and
// overwrote the client's next write.
TEST_F(LostCoordinatorTest, RetriesAWriteOnlyWhenTheOriginalIsStale) {
  Submit({"SET", "k", "1"}, write_);
  Lose();
  Pass(context_.options.forward_age_max_ms);
  EXPECT_EQ(SentElsewhere(), 0u);
  Pass(500);
  EXPECT_EQ(SentElsewhere(), 1u);
  EXPECT_TRUE(outcomes_.empty());
}

// A large request may be on its way for longer, so its first receiver may still run it.
TEST_F(LostCoordinatorTest, ALargeWriteWaitsForLonger) {
  const std::string value(16 << 20, 'v');
  Submit({"SET", "k", value}, write_);
  Lose();
  Pass(context_.options.forward_age_max_ms + 500);
  EXPECT_EQ(SentElsewhere(), 0u);
  Pass(ShardContext::TransportUs(value.size()) / 1000);
  EXPECT_EQ(SentElsewhere(), 1u);
}

TEST_F(LostCoordinatorTest, LaterRequestsWaitBehindALostWrite) {
  Submit({"SET", "k", "1"}, write_);
  Lose();
  Submit({"GET", "k"}, read_);
  EXPECT_EQ(SentElsewhere(), 0u);
  Pass(1000);
  EXPECT_EQ(SentElsewhere(), 2u);
}

// Regression: a client learned that an outcome was unknown and sent its next command at once. That command
// overtook another lost write.
TEST_F(LostCoordinatorTest, QueuesAllLostRequestsBeforeAnyCallback) {
  Request increment;
  increment.slot = ForeignSlot();
  increment.traits = {true, true, false, false};
  increment.args = Arguments({"INCR", "n"});
  increment.write_quorum = 2;  // so it has no receipt, and ends at once
  router_.Submit(std::move(increment), [this](Response response) {
    outcomes_.push_back(response.outcome);
    Submit({"SET", "k", "2"}, write_);
  });
  Submit({"SET", "k", "1"}, write_);
  net_.Unlink(1, first_.value);
  router_.OnReachChanged();
  router_.DeliverEnded();
  EXPECT_EQ(outcomes_, std::vector{Outcome::kUnknown});
  EXPECT_EQ(SentElsewhere(), 0u);
  Pass(1000);
  EXPECT_EQ(SentElsewhere(), 2u);
}

// Regression: after a placement moved, the first command was returned. The second went straight to the new
// owner and overtook it.
TEST_F(LostCoordinatorTest, LaterRequestsWaitBehindAReturnedOne) {
  Submit({"SET", "k", "1"}, write_);
  const auto sent = SentTo<ForwardMessage>(first_);
  ASSERT_EQ(sent.size(), 1u);
  router_.OnForwardReply(first_, {sent[0].request_id, {Outcome::kNotHere, ""}});
  Submit({"SET", "k", "2"}, write_);
  EXPECT_EQ(SentTo<ForwardMessage>(first_).size(), 1u);
  Pass(1);
  const auto again = SentTo<ForwardMessage>(first_);
  ASSERT_EQ(again.size(), 3u);
  EXPECT_EQ(again[1].request.args[2], "1");
  EXPECT_EQ(again[2].request.args[2], "2");
}

// With W = 2, the coordinator replies to a home at once. The home holds the reply until it has the event.
TEST_F(LostCoordinatorTest, HomeReleasesAReplyWhenItHasTheEvent) {
  Submit({"SET", "k", "1"}, write_);
  const auto sent = SentTo<ForwardMessage>(first_);
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].count, context_.remote_changes->CountOf(first_)) << "it says that it is a home";
  const auto event = net_.node(first_.value).Set(ForeignSlot(), "k", "1");
  router_.OnForwardReply(first_, {sent[0].request_id, {Outcome::kReply, "+OK\r\n"}, event->dot});
  router_.AfterCommit({});
  EXPECT_TRUE(outcomes_.empty());
  net_.node(1).catch_up.OnEvent(first_, EventMessage{0, event});
  router_.AfterCommit({ForeignSlot()});
  EXPECT_EQ(outcomes_, std::vector{Outcome::kReply});
  EXPECT_EQ(router_.pending(), 0u);
}

// When asked whether its event is on W nodes, the coordinator probes the homes and answers once it knows.
TEST_F(RouterTest, CoordinatorReportsItsCommitPoint) {
  SlotId slot = 0;
  while (net_.view->ring->Coordinator(slot) != NodeId{1}) ++slot;
  const causality::Dot dot = net_.node(1).Set(slot, "k", "v")->dot;
  Request read;
  read.slot = slot;
  read.traits = {true, false, false, true};
  read.args = Arguments({"GET", "k"});
  coordinator_.Submit(MakePending(std::move(read), [](Response) {}));
  coordinator_.BeforeCommit();
  const size_t probes = SentTo<ProbeMessage>(NodeId{2}).size();

  coordinator_.OnCommitAsk(NodeId{2}, {slot, dot});
  coordinator_.BeforeCommit();
  EXPECT_EQ(SentTo<ProbeMessage>(NodeId{2}).size(), probes) << "it has just asked";
  net_.clock.Advance(context_.options.probe_patience_us + 1);
  coordinator_.OnCommitAsk(NodeId{2}, {slot, dot});
  coordinator_.BeforeCommit();
  EXPECT_EQ(SentTo<ProbeMessage>(NodeId{2}).size(), probes + 1);
  EXPECT_TRUE(SentTo<CommitTellMessage>(NodeId{2}).empty());

  coordinator_.OnAck(NodeId{3}, {slot, dot});
  coordinator_.AfterCommit();
  coordinator_.OnCommitAsk(NodeId{2}, {slot, {{NodeId{1}, 99}, 1}});
  EXPECT_TRUE(SentTo<CommitTellMessage>(NodeId{2}).empty()) << "the event belongs to another incarnation";
  coordinator_.OnCommitAsk(NodeId{2}, {slot, {dot.actor, dot.counter + 5}});
  const auto told = SentTo<CommitTellMessage>(NodeId{2});
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].slot, slot);
  EXPECT_EQ(told[0].upto, dot);
}

// The home could not apply the reply's event until the merge ends.
TEST_F(LostCoordinatorTest, AHomeThatMergesDoesNotOfferItsCopy) {
  Submit({"SET", "k", "1"}, write_);
  net_.node(1).catch_up.OnBehind(first_, {ForeignSlot()});
  Submit({"SET", "k", "2"}, write_);
  const auto sent = SentTo<ForwardMessage>(first_);
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_NE(sent[0].count, 0u);
  EXPECT_EQ(sent[1].count, 0u);
}

// Its coordinator is lost before the event comes: the write may have been applied.
TEST_F(LostCoordinatorTest, HeldReplyIsDroppedIfTheCoordinatorIsLost) {
  Request increment;
  increment.slot = ForeignSlot();
  increment.traits = {true, true, false, false};
  increment.args = Arguments({"INCR", "n"});
  router_.Submit(std::move(increment), [this](Response response) { outcomes_.push_back(response.outcome); });
  const auto sent = SentTo<ForwardMessage>(first_);
  ASSERT_EQ(sent.size(), 1u);
  router_.OnForwardReply(first_, {sent[0].request_id, {Outcome::kReply, ":1\r\n"}, {{first_, 1}, 1}});
  router_.AfterCommit({});
  net_.Unlink(1, first_.value);
  router_.OnReachChanged();
  for (int tick = 0; tick < 5; ++tick) Pass(100);  // no home has a receipt
  router_.DeliverEnded();
  EXPECT_EQ(outcomes_, std::vector{Outcome::kUnknown});
  EXPECT_EQ(router_.pending(), 0u);
}

// Regression: requests on a loop with a full disk got no answer until there was room again.
TEST_F(LostCoordinatorTest, DiskErrorAnswersAllRequestsAtOnce) {
  Submit({"SET", "k", "1"}, write_);
  Submit({"GET", "k"}, read_);
  router_.Fail("no space left");
  EXPECT_EQ(outcomes_, (std::vector{Outcome::kUnknown, Outcome::kDiskError}));
  Submit({"SET", "k", "2"}, write_);
  EXPECT_EQ(outcomes_.size(), 2u);
  router_.DeliverEnded();
  EXPECT_EQ(outcomes_.back(), Outcome::kDiskError);
  EXPECT_EQ(router_.pending(), 0u);
}

TEST_F(LostCoordinatorTest, AReadIsTriedElsewhereAtOnce) {
  Submit({"GET", "k"}, read_);
  Lose();
  EXPECT_EQ(SentElsewhere(), 1u);
}

/// N + 1 nodes, so that this node is not a home of every slot.
class MovedPlacementTest : public RouterTest {
 protected:
  MovedPlacementTest() : RouterTest(4) { coordinator_.SetPassOn(std::bind_front(&Router::Route, &router_)); }
  SlotId MovedSlot() const { return net_.SlotOf(1, false); }
  void EndTurn() {
    coordinator_.BeforeCommit();
    coordinator_.AfterCommit();
  }
};

// Regression: a command relayed by a former owner failed with "no home of the slot is in reach".
TEST_F(MovedPlacementTest, NonHomeReturnsACommandWithNoHopsLeft) {
  ForwardMessage message = Forwarded(0);
  message.hops = 2;
  message.request.slot = MovedSlot();
  context_.placements.Merge({MovedSlot(), 0, {1, NodeId{3}, true, NodeId{2}}});
  router_.OnForward(NodeId{2}, std::move(message));
  EndTurn();
  const auto replies = SentTo<ForwardReplyMessage>(NodeId{2});
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].response.outcome, Outcome::kNotHere);
  const auto placements = SentTo<OwnershipMessage>(NodeId{2});
  ASSERT_EQ(placements.size(), 1u);
  EXPECT_EQ(placements[0].records, context_.placements.RecordsOf(MovedSlot()));
  EXPECT_EQ(context_.stats.cluster_down, 0u);
}

TEST_F(MovedPlacementTest, FirstHomeSlotsFollowThePlacements) {
  FirstHomeSlots slots(&context_);
  const SlotId slot = MovedSlot();
  EXPECT_FALSE(slots.Contains(slot));
  context_.placements.Merge({slot, 0, {1, NodeId{1}, false, NodeId{2}}});
  EXPECT_FALSE(slots.Contains(slot));
  context_.placements.Merge({slot, 0, {1, NodeId{1}, true, NodeId{2}}});
  EXPECT_TRUE(slots.Contains(slot));
  context_.placements.Merge({slot, 0, {2, NodeId{2}, false, NodeId{1}}});
  EXPECT_FALSE(slots.Contains(slot));
}

// The command arrives after the placement is given away, but before the coordinator is told.
TEST_F(MovedPlacementTest, QueuedLocalCommandIsPassedOn) {
  Request request = Forwarded(0).request;
  request.slot = MovedSlot();
  request.sent_ms = 0;
  int replies = 0;
  coordinator_.Submit(MakePending(std::move(request), [&](Response) { ++replies; }));
  EndTurn();
  EXPECT_EQ(SentTo<ForwardMessage>(context_.Homes(MovedSlot())[0]).size(), 1u);
  EXPECT_EQ(replies, 0);
  EXPECT_EQ(coordinator_.pending(), 0u);
}

TEST_F(RouterTest, IncarnationsUseDifferentRequestIds) {
  const NodeId coordinator = net_.view->ring->Coordinator(ForeignSlot());
  router_.Submit(Forwarded(0).request, [](Response) {});
  ++context_.self.incarnation;
  Router next_incarnation(&context_, &coordinator_);
  next_incarnation.Submit(Forwarded(0).request, [](Response) {});
  const auto sent = SentTo<ForwardMessage>(coordinator);
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_GT(
      std::max(sent[0].request_id, sent[1].request_id) - std::min(sent[0].request_id, sent[1].request_id),
      1'000'000u);
}

}  // namespace
}  // namespace orrery::replication
