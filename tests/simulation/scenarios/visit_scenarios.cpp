// Scripts whose keys belong to another loop of their node (docs/internals/features.md).

#include <algorithm>

#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

constexpr char kGuessed[] = "reply of a step guessed";

Options LoneNodeWithTwoLoops() {
  Options options = Scenario::Sizes();
  options.nodes = 1;
  options.loops = 2;
  options.slots = 8;
  return options;
}

// A script that runs `body` for one key of each loop.
Command OnBothLoops(Scenario& s, const std::string& body, int rounds) {
  Command script = {
      "EVAL", "local n for i = 1, ARGV[1] do for _, key in ipairs(KEYS) do " + body + " end end return n",
      "2"};
  for (const int loop : {0, 1}) {
    const auto slot = std::ranges::find_if(s.cluster().slots(), [&](SlotId id) { return id % 2 == loop; });
    script.push_back(s.cluster().KeysOf(*slot)[0] + ":own");
  }
  script.push_back(std::to_string(rounds));
  return script;
}

TEST(VisitScenario, ScriptDoesNotWakeTheOtherLoopForEachCall) {
  Scenario s(LoneNodeWithTwoLoops());
  s.RunFor(kNoticedUs);
  const uint64_t visited = Times("guess has visited another loop");
  EXPECT_EQ(s.Await(s.Send(0, OnBothLoops(s, "n = redis.call('INCR', key)", 500))), ":500\r\n");
  EXPECT_EQ(Times("guess has visited another loop") - visited, 500U);
  s.Settle();
}

TEST(VisitScenario, NodeThatHasJustStartedGuessesToo) {
  Scenario s(LoneNodeWithTwoLoops());
  const uint64_t guessed = Times(kGuessed);
  EXPECT_EQ(s.Await(s.Send(0, OnBothLoops(s, "n = redis.call('INCR', key)", 100))), ":100\r\n");
  EXPECT_EQ(Times(kGuessed) - guessed, 200U);
  s.Settle();
}

// The script does not wait for a plain SET, so the guess for its GET follows at once.
TEST(VisitScenario, VisitDoesNotOvertakeAPostedGuess) {
  Options options = LoneNodeWithTwoLoops();
  options.visits = 0.5;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const uint64_t guessed = Times(kGuessed), followed = Times("guess follows the posted ones");
  const Command script = OnBothLoops(s, "redis.call('SET', key, i) n = redis.call('GET', key)", 100);
  EXPECT_EQ(s.Await(s.Send(0, script)), "$3\r\n100\r\n");
  EXPECT_GT(Times("guess follows the posted ones"), followed);
  EXPECT_EQ(Times(kGuessed) - guessed, 400U);
  s.Settle();
}

// The first call is too large for a guess.
TEST(VisitScenario, SlotWithoutAShadowIsNotAskedForGuesses) {
  Scenario s(LoneNodeWithTwoLoops());
  s.RunFor(kNoticedUs);
  const uint64_t refused = Times("slot gets no more guesses");
  const char* const body = "n = redis.call('APPEND', key, string.rep('x', i == 1 and 70000 or 1))";
  EXPECT_EQ(s.Await(s.Send(0, OnBothLoops(s, body, 100))), ":70099\r\n");
  EXPECT_EQ(Times("slot gets no more guesses"), refused);
  s.Settle();
}

TEST(VisitScenario, CrowdOfShortScriptsIsNotRunTwice) {
  Options options = LoneNodeWithTwoLoops();
  options.slots = 80;
  options.batching = 1;
  Scenario s(options);
  s.RunFor(kNoticedUs);
  const std::vector<SlotId>& slots = s.cluster().slots();
  const uint64_t guessed = Times(kGuessed);
  std::vector<const Call*> calls;
  for (size_t i = 0; i < slots.size(); i += 2) {
    calls.push_back(
        s.Send(0, {"EVAL", "return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])", "2",
                   s.cluster().KeysOf(slots[i])[0] + ":own", s.cluster().KeysOf(slots[i + 1])[0] + ":own"}));
  }
  for (const Call* call : calls) EXPECT_EQ(s.Await(call), ":2\r\n");
  EXPECT_LT(Times(kGuessed) - guessed, calls.size());
  s.Settle();
}

}  // namespace
}  // namespace orrery::simulation
