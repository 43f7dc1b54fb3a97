// Clients that wait for the entries of a stream.

#include <string>
#include <vector>

#include "simulation/scenarios/scenario.h"
#include "simulation/stream_check.h"

namespace orrery::simulation {
namespace {

class StreamScenario : public testing::Test {
 protected:
  static Options WithStreams() {
    Options options = Scenario::Sizes();
    options.r = 1;         // lets an isolated coordinator apply XADD
    options.batching = 1;  // commands that are sent together run in one turn, like a pipeline
    options.kinds += "v";
    options.keys_per_slot = options.kinds.size();
    return options;
  }
  const Call* StartReader(size_t node) {
    const Call* read = s_.Send(node, {"XREAD", "BLOCK", "0", "STREAMS", s_.Key('v'), "$"});
    s_.RunFor(100'000);
    return read;
  }

  explicit StreamScenario(const Options& options = WithStreams()) : s_(options) {}

  Scenario s_;
};

// Each read is heavy here.
class HeavyReaderScenario : public StreamScenario {
 protected:
  static constexpr size_t kReaders = 20;
  static constexpr uint64_t kForwardAgeMaxMs = 100;  // so that a longer stall need not count as a failure
  static Options WithASmallShare() {
    Options options = WithStreams();
    options.shard.read_share_rows = 2;
    options.shard.forward_age_max_ms = kForwardAgeMaxMs;
    return options;
  }

  explicit HeavyReaderScenario(const Options& options = WithASmallShare()) : StreamScenario(options) {
    for (size_t i = 0; i < kReaders; ++i) reads_.push_back(StartReader(i % 2 == 0 ? s_.home(0) : s_.away(0)));
  }
  void ExpectAllHaveTheEntry() {
    s_.RunFor(100'000);
    for (const Call* read : reads_)
      EXPECT_EQ(IdsInReadReply(read->reply.value_or("*0\r\n"), s_.Key('v')), std::vector<std::string>{"1-0"});
    s_.Settle();
  }

  std::vector<const Call*> reads_;
};

TEST_F(HeavyReaderScenario, ReadersTakeTurns) {
  const uint64_t at_once = Times("blocked reader answered by its coordinator");
  s_.Do(s_.home(0), 'v', "XADD", {"1", "f", "v"});
  ExpectAllHaveTheEntry();
  EXPECT_LT(Times("blocked reader answered by its coordinator") - at_once, kReaders / 2);
}

TEST_F(HeavyReaderScenario, RemovalWaitsForAllReaders) {
  s_.Send(s_.home(0), 'v', "XADD", {"1", "last", "words"});
  EXPECT_EQ(s_.Do(s_.home(0), 'v', "DEL"), ":1\r\n");
  ExpectAllHaveTheEntry();
}

TEST_F(HeavyReaderScenario, RemovalWaitsForReadersThatHaveGrownOld) {
  const uint64_t at_once = Times("blocked reader answered by its coordinator");
  s_.Send(s_.home(0), 'v', "XADD", {"1", "last", "words"});
  const Call* removal = s_.Send(s_.home(0), 'v', "DEL");
  while (Times("blocked reader answered by its coordinator") == at_once) ASSERT_TRUE(s_.cluster().Step());
  s_.cluster().PauseNode(s_.home(0));
  s_.RunFor(2 * kForwardAgeMaxMs * 1000);
  s_.cluster().ResumeNode(s_.home(0));
  EXPECT_EQ(s_.Await(removal), ":1\r\n");
  ExpectAllHaveTheEntry();
}

// Each read takes a break here.
class PausingReaderScenario : public HeavyReaderScenario {
 protected:
  static Options WithManyBreaks() {
    Options options = WithStreams();
    options.shard.rows_between_breaks = 1;
    return options;
  }

  PausingReaderScenario() : HeavyReaderScenario(WithManyBreaks()) {}
};

TEST_F(PausingReaderScenario, RemovalWaitsForAllReaders) {
  s_.Send(s_.home(0), 'v', "XADD", {"1", "last", "words"});
  EXPECT_EQ(s_.Do(s_.home(0), 'v', "DEL"), ":1\r\n");
  ExpectAllHaveTheEntry();
}

TEST_F(StreamScenario, WaitingReaderGetsAnEntryThatTheNextCommandRemoves) {
  const Call* read = StartReader(s_.away(0));
  s_.Send(s_.home(0), 'v', "XADD", {"1", "last", "words"});
  EXPECT_EQ(s_.Do(s_.home(0), 'v', "DEL"), ":1\r\n");
  s_.RunFor(100'000);
  EXPECT_EQ(IdsInReadReply(read->reply.value_or("*0\r\n"), s_.Key('v')), std::vector<std::string>{"1-0"});
  s_.Settle();
}

// The writer's own reply leaves early, so only the reader waits for an acknowledgement.
TEST_F(StreamScenario, WaitingReaderGetsAnEntryAtOnceWhicheverNodeAddsIt) {
  for (const size_t writer : {s_.home(0), s_.home(1), s_.home(2), s_.away(0)}) {
    const Call* read = StartReader(s_.away(1));
    s_.Do(writer, 'v', "XADD", {"*", "f", "v"});
    s_.RunFor(20'000);
    EXPECT_TRUE(read->succeeded()) << "writer " << writer;
  }
  s_.Settle();
}

TEST_F(StreamScenario, WaitingReaderGetsNoEntryBeforeItIsOnEnoughNodes) {
  const Call* read = StartReader(s_.home(0));
  s_.Isolate({s_.home(0)});
  s_.Send(s_.home(0), 'v', "XADD", {"1", "f", "v"});
  s_.RunFor(1'000'000);
  EXPECT_FALSE(read->reply);
  s_.Isolate({s_.home(0)}, false);
  EXPECT_EQ(IdsInReadReply(s_.Await(read), s_.Key('v')), std::vector<std::string>{"1-0"});
  s_.Settle();
}

}  // namespace
}  // namespace orrery::simulation
