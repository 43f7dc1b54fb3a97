// Messages that travel in pieces (docs/internals/peer-protocol.md).

#include <deque>
#include <string>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class LongMessageScenario : public LongWorkScenario {
 protected:
  static Options WithTinyPieces() {
    Options options = WithTinySteps();
    options.shard.pieces = {.whole_bytes_max = 1000, .piece_bytes = 100, .unacknowledged_max = 2};
    options.shard.pieces.backed_up_bytes = 8000;
    options.shard.paused_bytes_max = 0;
    return options;
  }

  explicit LongMessageScenario(const Options& options = WithTinyPieces()) : LongWorkScenario(options) {}
  void RunUntilAPieceIsSent() {
    const uint64_t before = Times("piece of a long message sent");
    RunUntil([&] { return Times("piece of a long message sent") > before; });
  }

  const std::string value_ = std::string(5000, 'v');
};

TEST_F(LongMessageScenario, OtherSlotsOvertakeALongEvent) {
  const Call* slow = Send(home(0), 'a', "SET", {value_});
  RunUntilAPieceIsSent();
  const Call* quick = Send(home(1), {"SET", cluster().KeysOf(cluster().slots()[1])[0], "1"});
  RunUntil([quick] { return quick->reply.has_value(); });
  EXPECT_TRUE(ReplicaOf(home(1)).clock().empty());
  EXPECT_EQ(Await(slow), "+OK\r\n");
  Settle();
}

TEST_F(LongMessageScenario, LongRepliesAreNotBuiltFasterThanTheyTravel) {
  EXPECT_EQ(Do(home(0), 'a', "SET", {value_}), "+OK\r\n");
  RunFor(kNoticedUs);
  std::vector<const Call*> reads;
  for (int i = 0; i < 12; ++i) reads.push_back(Send(home(1), 'a', "GET"));
  RunUntil([&] { return reads.front()->reply.has_value(); });
  const auto has_run = [](const Call* read) { return !read->operations.front()->executions.empty(); };
  EXPECT_LT(std::ranges::count_if(reads, has_run), 7);
  for (const Call* read : reads) EXPECT_EQ(Await(read), "$5000\r\n" + value_ + "\r\n");
  Settle();
}

TEST_F(LongMessageScenario, CommandsOfOneSlotKeepTheirOrder) {
  Send(home(1), 'a', "SET", {value_});
  EXPECT_EQ(Do(home(1), 'a', "GET"), "$5000\r\n" + value_ + "\r\n");
  Settle();
}

TEST_F(LongMessageScenario, HomeThatCrashesAmongThePiecesCatchesUp) {
  const Call* set = Send(home(0), 'a', "SET", {value_});
  RunUntilAPieceIsSent();
  RunUntilAPieceIsSent();
  cluster().CrashNode(home(2), SIZE_MAX, 1000);
  cluster().StartNode(home(2));
  EXPECT_EQ(Await(set), "+OK\r\n");
  Settle();
  EXPECT_EQ(ReplicaOf(home(2)).row_count(), 1u);
}

TEST_F(LongMessageScenario, EventOnItsWayIsNotSentAgain) {
  Send(home(0), 'a', "SET", {value_});
  RunUntilAPieceIsSent();
  ShardOf(home(0)).OnMessage(cluster().node(home(2)).id(), replication::ClockMessage{slot(), true, {}});
  RunFor(kNoticedUs);
  EXPECT_EQ(ShardOf(home(2)).stats().events_duplicate, 0u);
  Settle();
}

// Regression: an MGET of large values built up to 2 GiB in each of its slots at once.
TEST_F(LongMessageScenario, LargeCommandsRunOneAfterTheOther) {
  std::string other = "other";
  while (SlotOf(other) == slot() ||
         ShardOf(home(0)).context().Homes(SlotOf(other)).front() != cluster().node(home(0)).id())
    other += 'x';
  const auto is_paused = [this](const std::string& key) {
    return ShardOf(home(0)).context().IsPaused(SlotOf(key));
  };
  Command larger = WithMembers("RPUSH", Key('a'), 3000);
  larger[2] = std::string(100'000, 'v');
  Send(home(0), std::move(larger));
  Send(home(0), WithMembers("RPUSH", other, 100));
  RunUntil([&] { return is_paused(Key('a')) && is_paused(other); });
  RunUntil([&] { return !is_paused(Key('a')) || !is_paused(other); });
  EXPECT_TRUE(is_paused(other));
}

// A long value takes twice the time limit of its request.
class SlowLinkScenario : public LongMessageScenario {
 protected:
  SlowLinkScenario() { cluster().network().SetAllSlow(40'000); }
};

// Regression: a piece left at each tick, so the link's queue grew, and other slots waited for seconds.
TEST_F(SlowLinkScenario, PiecesWaitForTheirAcknowledgements) {
  cluster().network().SetAllSlow(250'000);
  const uint64_t before = Times("piece of a long message sent");
  Send(home(1), 'a', "SET", {value_});
  RunFor(400'000);
  EXPECT_EQ(Times("piece of a long message sent") - before, 2u);
  Settle();
}

// Regression: the time limits ran on, so writes ended with UNKNOWN, and those behind a transaction with BUSY.
TEST_F(SlowLinkScenario, WritesWaitForAsLongAsTheirEventsTravel) {
  const Call* first = Send(home(0), 'a', "SET", {value_});
  const Call* second = Send(home(0), 'b', "INCR");
  EXPECT_EQ(Await(first), "+OK\r\n");
  EXPECT_EQ(Await(second), ":1\r\n");
  Settle();
}

// Regression: the coordinator gave them back as too old, again and again.
TEST_F(SlowLinkScenario, RequestsThatWaitInLineTravelOnlyOnce) {
  const uint64_t before = ShardOf(home(1)).stats().forwarded;
  const Call* first = Send(home(1), 'a', "SET", {value_.substr(0, 3000)});
  const Call* second = Send(home(1), 'b', "INCR");
  EXPECT_EQ(Await(first), "+OK\r\n");
  EXPECT_EQ(Await(second), ":1\r\n");
  EXPECT_EQ(ShardOf(home(1)).stats().forwarded - before, 2u);
  Settle();
}

// Regression: each question of the home made the line longer.
TEST_F(SlowLinkScenario, MissingEventThatWaitsInLineIsNotSentAgain) {
  EXPECT_EQ(Do(home(0), 'a', "SET", {value_}), "+OK\r\n");
  RunFor(3 * kNoticedUs);
  const uint64_t before = ShardOf(home(2)).stats().events_duplicate;
  for (const uint64_t pause_us : {uint64_t{1'500'000}, kNoticedUs}) {
    ShardOf(home(0)).OnMessage(cluster().node(home(2)).id(), replication::ClockMessage{slot(), true, {}});
    RunFor(pause_us);
  }
  EXPECT_EQ(ShardOf(home(2)).stats().events_duplicate - before, 1u);
}

// Eight of the largest pieces take 0.8 seconds.
class NarrowLinkScenario : public LongMessageScenario {
 protected:
  static Options WithPiecesThatGrow() {
    Options options = WithTinyPieces();
    options.shard.pieces = {.whole_bytes_max = 50'000, .piece_bytes = 50'000, .piece_bytes_min = 1000};
    options.slots = 12;
    return options;
  }

  NarrowLinkScenario() : LongMessageScenario(WithPiecesThatGrow()) {}
  const Call* SendLongValue(size_t bytes) { return Send(home(0), 'a', "SET", {std::string(bytes, 'v')}); }
  const Call* SendToOtherSlot(size_t bytes) {
    const auto shares_links = [this](SlotId other) {
      return other != slot() && cluster().Homes(other)[0] == cluster().Homes(slot())[0];
    };
    const SlotId other = *std::ranges::find_if(cluster().slots(), shares_links);
    return Send(home(0), {"SET", cluster().KeysOf(other)[0], std::string(bytes, 'v')});
  }
  uint64_t MicrosecondsOf(const Call* call) {
    EXPECT_EQ(Await(call), "+OK\r\n");
    return call->replied_us - call->invoked_us;
  }

  static constexpr uint64_t kBytesPerMs = 500;
};

TEST_F(NarrowLinkScenario, OtherSlotsWaitLittleAndTheLinkStaysFull) {
  cluster().network().SetBytesPerMs(kBytesPerMs);
  const Call* slow = SendLongValue(2000 * kBytesPerMs);
  uint64_t longest_us = 0;
  while (!slow->reply && !HasFailure()) longest_us = std::max(longest_us, MicrosecondsOf(SendToOtherSlot(1)));
  EXPECT_LT(longest_us, 100'000U);
  EXPECT_LT(MicrosecondsOf(slow), 2'300'000U);
  Settle();
}

TEST_F(NarrowLinkScenario, PiecesGrowOnALinkThatIsOnlyLong) {
  cluster().network().SetAllSlow(50'000);
  EXPECT_LT(MicrosecondsOf(SendLongValue(2'000'000)), 2'000'000U);
  Settle();
}

TEST_F(NarrowLinkScenario, PiecesDoNotPileUpOnALinkThatSlowsDown) {
  EXPECT_EQ(Await(SendLongValue(2'000'000)), "+OK\r\n");
  RunFor(kNoticedUs);
  cluster().network().SetBytesPerMs(kBytesPerMs / 20);
  const uint64_t before = Times("piece of a long message sent");
  SendLongValue(2'000'000);
  RunFor(1'500'000);
  EXPECT_EQ(Times("piece of a long message sent") - before, 2U * 8);
}

// Their pieces are not whole, so more than eight fit the window.
TEST_F(NarrowLinkScenario, ValuesOfMiddleSizeFillTheWindow) {
  EXPECT_EQ(Await(SendLongValue(2'000'000)), "+OK\r\n");
  cluster().network().SetAllSlow(50'000);
  const Call* last = nullptr;
  for (int i = 0; i < 7; ++i) last = SendLongValue(51'000);
  EXPECT_LT(MicrosecondsOf(last), 150'000U);
}

TEST_F(NarrowLinkScenario, FloodOfShorterValuesDoesNotStarveALongOne) {
  cluster().network().SetBytesPerMs(kBytesPerMs);
  const Call* slow = SendLongValue(300'000);
  std::deque<const Call*> flood;
  while (!slow->reply && !HasFailure()) {
    while (flood.size() < 6) flood.push_back(SendToOtherSlot(10'000));
    MicrosecondsOf(flood.front());
    flood.pop_front();
  }
  EXPECT_LT(MicrosecondsOf(slow), 2'500'000U);
  Settle();
}

class LostPiecesScenario : public LongMessageScenario {
 protected:
  static Options WithTimeForARetry() {
    Options options = WithTinyPieces();
    options.shard.request_timeout_us = 3'000'000;
    return options;
  }

  LostPiecesScenario() : LongMessageScenario(WithTimeForARetry()) {}
};

TEST_F(LostPiecesScenario, RequestThatWasRepeatedElsewhereIsNotRunLate) {
  const Call* first = Send(home(1), 'a', "SET", {value_});
  RunUntilAPieceIsSent();
  cluster().PauseNode(home(0));
  EXPECT_EQ(Await(first), "+OK\r\n");
  EXPECT_EQ(Do(home(1), 'a', "SET", {"second"}), "+OK\r\n");
  cluster().ResumeNode(home(0));
  RunFor(kNoticedUs);
  EXPECT_EQ(Do(home(1), 'a', "GET"), "$6\r\nsecond\r\n");
  Settle();
}

TEST_F(LostPiecesScenario, RequestThatLeftLongAgoIsRepeatedAsSoonAsAShortOne) {
  const auto repeated_after_us = [this](const std::string& value) {
    const uint64_t pieces = Times("piece of a long message sent");
    const Call* set = Send(home(1), 'a', "SET", {value});
    if (value.size() > 1000) RunUntil([&] { return Times("piece of a long message sent") > pieces + 10; });
    cluster().PauseNode(home(0));
    EXPECT_EQ(Await(set), "+OK\r\n");
    cluster().ResumeNode(home(0));
    RunFor(kNoticedUs);
    return set->replied_us - set->invoked_us;
  };
  EXPECT_LT(repeated_after_us(value_.substr(0, 1150)), repeated_after_us("short") + 300'000);
  Settle();
}

}  // namespace
}  // namespace orrery::simulation
