// Many clients that wait for the elements of one list.

#include <algorithm>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

class WorkersScenario : public testing::Test, protected Scenario {
 protected:
  static constexpr uint64_t kSoonUs = 20'000;
  static Options WithoutTransactions() {
    Options options = Sizes();
    options.slots = 2;
    options.atomic_commands = commands::AtomicCommands::kNone;
    return options;
  }

  WorkersScenario() : Scenario(WithoutTransactions()) { RunFor(kNoticedUs); }
  /// They wait in this order.
  void AddWorkers(size_t count, const Command& pop) {
    for (size_t i = 0; i < count; ++i) {
      workers_.push_back(Send(away(i % 2), pop));
      RunFor(kSoonUs);
    }
  }
  /// Returns how long it has taken.
  uint64_t Push(int elements) {
    const Call* push = Send(away(0), WithMembers("RPUSH", list_, elements));
    EXPECT_TRUE(Await(push).starts_with(':'));
    return push->replied_us - push->invoked_us;
  }

  const std::string list_ = Key('a') + ":list";
  std::vector<const Call*> workers_;
};

// Regression: a queue served one job in each round trip, however many workers and jobs it had.
TEST_F(WorkersScenario, LongListFeedsThemAtOnce) {
  AddWorkers(60, {"BLPOP", list_, "0"});
  const uint64_t began_us = cluster().scheduler().now_us(), write_us = Push(100);
  for (const Call* worker : workers_) {
    EXPECT_TRUE(Await(worker).starts_with("*2"));
    EXPECT_LT(worker->replied_us - began_us, 5 * write_us);
  }
}

TEST_F(WorkersScenario, LongStreamFeedsThemAtOnceAndShortOneWakesNoneInVain) {
  const auto add = [this](const std::string& count) {
    const Call* call = Send(
        away(0),
        {"EVAL", "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], '*', 'f', i) end", "1", list_, count});
    Await(call);
    return call;
  };
  Await(Send(away(0), {"XGROUP", "CREATE", list_, "g", "$", "MKSTREAM"}));
  AddWorkers(60, {"XREADGROUP", "GROUP", "g", "c", "COUNT", "1", "BLOCK", "0", "STREAMS", list_, ">"});
  const uint64_t woken = Times("blocked request called");
  const Call* one = add("1");
  RunFor(kSoonUs);
  EXPECT_TRUE(workers_.front()->succeeded());
  EXPECT_EQ(Times("blocked request called"), woken + 1);
  const Call* many = add("100");
  for (const Call* worker : workers_ | std::views::drop(1)) {
    EXPECT_TRUE(Await(worker).starts_with("*1"));
    EXPECT_LT(worker->replied_us - many->invoked_us, 5 * (one->replied_us - one->invoked_us));
  }
}

TEST_F(WorkersScenario, ShortListGivesEachTheElementThatRedisWould) {
  AddWorkers(17, {"BLPOP", list_, "0"});
  Push(17);
  for (size_t i = 0; i < workers_.size(); ++i)
    EXPECT_TRUE(Await(workers_[i]).ends_with("\n" + std::to_string(i) + "\r\n"));
}

TEST_F(WorkersScenario, NoneTakesWhatAnEarlierOneWants) {
  AddWorkers(3, {"BLMPOP", "0", "1", list_, "LEFT", "COUNT", "30"});
  AddWorkers(30, {"BLPOP", list_, "2"});
  Push(90);
  for (size_t i = 0; i < workers_.size(); ++i)
    EXPECT_TRUE(Await(workers_[i]).contains(i < 3 ? "*30\r\n" : "*-1\r\n")) << i;
}

TEST_F(WorkersScenario, MovesWithoutTransactionsGetDifferentElements) {
  const std::string target = cluster().KeysOf(cluster().slots()[1]).front() + ":target";
  AddWorkers(10, {"BRPOPLPUSH", list_, target, "0"});
  Push(100);
  std::set<std::string> moved;
  for (const Call* worker : workers_) moved.insert(Await(worker));
  EXPECT_EQ(moved.size(), workers_.size());
}

}  // namespace
}  // namespace orrery::simulation
