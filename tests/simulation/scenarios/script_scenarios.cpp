// Scripts that make many calls, with and without guessed replies (docs/internals/features.md).

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

TEST(GuessScenario, LongScriptDoesNotWaitForItsCalls) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t guessed = Times("reply of a step guessed");
  const Call* call = s.Send(
      s.home(1),
      {"EVAL", "local n for i = 1, 2000 do n = redis.call('INCR', ARGV[1]) end return n", "0", s.Key('a')});
  s.RunFor(1'000'000);
  EXPECT_EQ(Scenario::Seen(*call), ":2000\r\n");
  EXPECT_EQ(call->attempts.size(), 1U);
  EXPECT_EQ(Times("reply of a step guessed") - guessed, 2000U);
  s.Settle();
}

TEST(GuessScenario, LastBundleDoesNotWaitForARenewal) {
  Options options = Scenario::Sizes();
  options.shard.calls_per_bundled_step = 1;
  Scenario s(options);
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t bundled = Times("real step waits in a bundle");
  const Call* call = s.Send(
      s.home(1),
      {"EVAL", "for i = 1, 20 do local n = redis.call('INCR', ARGV[1]) end return 1", "0", s.Key('a')});
  s.RunFor(150'000);
  EXPECT_EQ(Scenario::Seen(*call), ":1\r\n");
  EXPECT_GT(Times("real step waits in a bundle"), bundled);
  s.Settle();
}

// Redis would run the script in some milliseconds. Here its round trips outlast all time limits.
TEST(LongScriptScenario, OthersWaitWithoutAnError) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  ASSERT_EQ(s.Await(s.Send(s.away(0), {"CONFIG", "SET", "busy-reply-threshold", "1000"})), "+OK\r\n");
  s.Send(s.away(0),
         {"EVAL", "for i = 1, 2000 do local n = redis.call('INCR', ARGV[1]) end", "0", s.Key('a')});
  s.RunFor(100'000);
  const uint64_t begun_us = s.cluster().scheduler().now_us();
  EXPECT_EQ(s.Do(s.home(1), 'a', "GET"), "$4\r\n2000\r\n");
  EXPECT_GT(s.cluster().scheduler().now_us() - begun_us, 1'500'000U);
  s.Settle();
}

TEST(GuessScenario, LargeRepliesComeFromTheCoordinator) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t guessed = Times("reply of a step guessed"), wrong = Times("guess was wrong");
  const char* const script =
      "local n = redis.call('SETRANGE', ARGV[1], 99999, 'x') return #redis.call('GET', ARGV[1])";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", s.Key('a') + ":large"})), ":100000\r\n");
  EXPECT_EQ(Times("reply of a step guessed"), guessed + 1);
  EXPECT_EQ(Times("guess was wrong"), wrong);
  s.Settle();
}

TEST(GuessScenario, GuessesDrawTheSameElements) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const std::string set = s.Key('a') + ":set";
  const uint64_t guessed = Times("reply of a step guessed"), wrong = Times("guess was wrong");
  const char* const script =
      "for i = 1, 50 do redis.call('SADD', ARGV[1], i) end local kept = 0 "
      "for i = 1, 40 do kept = kept + redis.call('SISMEMBER', ARGV[1], redis.call('SPOP', ARGV[1])) end "
      "return kept + redis.call('SCARD', ARGV[1])";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", set})), ":10\r\n");
  EXPECT_GT(Times("reply of a step guessed"), guessed + 80);
  EXPECT_EQ(Times("guess was wrong"), wrong);
  s.Settle();
}

// A list of all members would take more than the budget of a guess.
TEST(GuessScenario, ManyDrawsFromALargeSetAreGuessed) {
  Options options = Scenario::Sizes();
  options.shard.guess_rows_max = 500;
  Scenario s(options);
  s.Do(0, 'a', "SET", {"0"});
  const std::string set = s.Key('a') + ":set";
  Command add = {"SADD", set};
  for (int i = 0; i < 600; ++i) add.push_back(std::to_string(i));
  ASSERT_EQ(s.Await(s.Send(s.home(0), add)), ":600\r\n");
  s.RunFor(2'000'000);
  const uint64_t wrong = Times("guess was wrong");
  const char* const script =
      "local one = redis.call('SPOP', ARGV[1]) "
      "for i = 1, 100 do one = redis.call('SRANDMEMBER', ARGV[1]) end return 1";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", set})), ":1\r\n");
  EXPECT_EQ(Times("guess was wrong"), wrong);
  s.Settle();
}

// Its reply names the coordinator's dot.
TEST(GuessScenario, ScriptStartsAgainAfterAWrongGuess) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t wrong = Times("guess was wrong");
  const char* const script =
      "local n = redis.call('INCR', ARGV[1]) local seen = redis.call('DGET', ARGV[1]) return n";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", s.Key('a')})), ":1\r\n");
  EXPECT_GT(Times("guess was wrong"), wrong);
  s.Settle();
}

TEST(GuessScenario, FetchOfRowsThatTheScriptHasWrittenIsNotGuessed) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t wrong = Times("guess was wrong"), given_up = Times("guess given up");
  const char* const script =
      "local n = redis.call('SADD', ARGV[1], 'x', 'y') return #redis.call('SUNION', ARGV[2], ARGV[1])";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", s.Key('a') + ":set", "absent"})), ":2\r\n");
  EXPECT_EQ(Times("guess was wrong"), wrong);
  EXPECT_GT(Times("guess given up"), given_up);
  s.Settle();
}

// The positions of a list and the cells of all types name the coordinator's dot.
TEST(GuessScenario, LongScriptGuessesFetchesOfItsOwnRows) {
  for (const std::string calls : {
           "r('SADD', KEYS[1], i) n = n + #r('SUNION', KEYS[2], KEYS[1]) r('DEL', KEYS[1])",
           "r('LPUSH', KEYS[1], i) n = n + r('RPOPLPUSH', KEYS[1], KEYS[2]) / i r('DEL', KEYS[2])",
           "r('ZINCRBY', KEYS[1], 1, 'm') n = n + r('ZUNIONSTORE', KEYS[2], 1, KEYS[1]) r('DEL', KEYS[2])",
       }) {
    Scenario s;
    s.Do(0, 'a', "SET", {"0"});
    s.RunFor(2'000'000);
    const uint64_t wrong = Times("guess was wrong"), given_up = Times("guess given up");
    const std::string script = "local r, n = redis.call, 0 for i = 1, 200 do " + calls + " end return n";
    EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "2", s.Key('a') + ":own", "other"})), ":200\r\n");
    EXPECT_EQ(Times("guess was wrong"), wrong) << calls;
    EXPECT_LT(Times("guess given up"), given_up + 3) << calls;
    s.Settle();
  }
}

// The guesser cannot keep all these writes until a fetch needs the stamp.
TEST(GuessScenario, LongScriptGetsItsStampBeforeItNeedsIt) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  const uint64_t given_up = Times("guess given up");
  const char* const script =
      "local r, n = redis.call, 0 for i = 1, 3000 do n = r('LPUSH', KEYS[1], string.rep('v', 2000)) end "
      "for i = 1, 50 do r('RPOPLPUSH', KEYS[1], KEYS[2]) end return r('DEL', KEYS[1], KEYS[2])";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "2", s.Key('a') + ":own", "other"})), ":2\r\n");
  EXPECT_EQ(Times("guess given up"), given_up);
  s.Settle();
}

// The large reply comes from the coordinator, so the script holds the slot before it writes.
TEST(GuessScenario, GuessesGoOnAfterManyMegabytesOfChanges) {
  Scenario s;
  s.Await(s.Send(s.home(0), {"SETRANGE", s.Key('a') + ":large", "70000", "x"}));
  s.RunFor(2'000'000);
  const uint64_t guessed = Times("reply of a step guessed");
  const char* const script =
      "local n, value = 0, redis.call('GET', ARGV[2]):sub(1, 50000) "
      "for i = 1, 500 do n = n + redis.call('HSET', ARGV[1], i, value) end "
      "redis.call('DEL', ARGV[1]) return n";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0", s.Key('a') + ":hash", s.Key('a') + ":large"})),
            ":500\r\n");
  EXPECT_GT(Times("reply of a step guessed"), guessed + 450);
  s.Settle();
}

TEST(GuessScenario, ShadowsOfAWideScriptGoInSeveralTurns) {
  Scenario s;
  s.RunFor(2'000'000);
  const uint64_t left = Times("silent shadows left for a later turn");
  const char* const script = "local n = 0 for i = 1, 3000 do n = n + redis.call('EXISTS', i) end return n";
  EXPECT_EQ(s.Await(s.Send(s.home(1), {"EVAL", script, "0"})), ":0\r\n");
  s.RunFor(1'000'000);
  EXPECT_GT(Times("silent shadows left for a later turn"), left);
  s.Settle();
}

TEST(GuessScenario, GuessesGoOnAfterAnEventThatCameBeforeTheHold) {
  Scenario s;
  s.Do(0, 'a', "SET", {"0"});
  s.RunFor(2'000'000);
  s.cluster().network().SetSlow(s.home(0), s.home(1), 5000);
  s.Send(s.home(0), {"SET", s.Key('a') + ":other", "v"});
  const uint64_t guessed = Times("reply of a step guessed"),
                 late = Times("shadow has caught up with a write");
  const Call* call = s.Send(
      s.home(1),
      {"EVAL", "local n for i = 1, 4000 do n = redis.call('INCR', ARGV[1]) end return n", "0", s.Key('a')});
  EXPECT_EQ(s.Await(call), ":4000\r\n");
  EXPECT_EQ(call->attempts.size(), 1U);
  EXPECT_GT(Times("shadow has caught up with a write"), late);
  EXPECT_GT(Times("reply of a step guessed"), guessed + 3800);
  s.Settle();
}

TEST(LibraryScenario, RollbackOnANodeThatHasMissedTheChangeWins) {
  Scenario s;
  const auto load = [&](size_t node, const std::string& version) {
    const std::string source =
        "#!lua name=app\nredis.register_function('f', function() return " + version + " end)";
    EXPECT_EQ(s.Await(s.Send(node, {"FUNCTION", "LOAD", "REPLACE", source})), "$3\r\napp\r\n");
  };
  load(0, "1");
  s.Isolate({4});
  s.RunFor(kNoticedUs);
  load(0, "2");
  s.RunFor(1'000'000);
  load(4, "1");
  s.Isolate({4}, false);
  s.RunFor(kNoticedUs);
  for (const size_t node : {size_t{0}, size_t{4}})
    EXPECT_EQ(s.Await(s.Send(node, {"FCALL", "f", "0"})), ":1\r\n");
}

}  // namespace
}  // namespace orrery::simulation
