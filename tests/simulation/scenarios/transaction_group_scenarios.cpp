// Transactions of several clients that need the same slot, and run as one (docs/internals/features.md).

#include <algorithm>

#include "simulation/scenarios/scenario.h"
#include "simulation/transactions/batches.h"

namespace orrery::simulation {
namespace {

using Calls = std::vector<const Call*>;

class GroupScenario : public testing::Test, protected Scenario {
 protected:
  static Options ThreeNodes() {
    Options options = Sizes();
    options.nodes = 3;
    options.loops = 1;
    options.slots = 4;
    options.kinds = "rs";
    options.keys_per_slot = 2;
    options.shard.request_timeout_us = 3'000'000;
    options.shard.rest_us_min = 5000;  // so that time passes during a script
    return options;
  }

  explicit GroupScenario(const Options& options = ThreeNodes()) : Scenario(options) { RunFor(kNoticedUs); }

  std::string KeyOf(char kind, size_t slot) {
    const auto& keys = cluster().KeysOf(cluster().slots()[slot]);
    return *std::ranges::find(keys, kind, [](const std::string& key) { return key[0]; });
  }
  const Call* Transfer(size_t to = 1) {
    return Send(entry_, Multi({{"DECRBY", KeyOf('r', 0), "1"}, {"INCRBY", KeyOf('r', to), "1"}}));
  }
  const Call* Move(const std::string& to) {
    return Send(entry_, {"LMOVE", KeyOf('s', 0), to, "LEFT", "RIGHT"});
  }
  const Call* Script(const std::string& rest) {
    return Send(entry_, {"EVAL", "redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2]) " + rest, "2",
                         KeyOf('r', 0), KeyOf('r', 1)});
  }
  /// Watches a key in the slot, and writes it and one in the last slot.
  const Call* CompareAndSet(size_t slot) {
    return Send(entry_, {"CAS", KeyOf('r', slot) + ":own", KeyOf('r', 3) + ":own"});
  }
  static uint64_t Duration(const Call* call) { return call->replied_us - call->invoked_us; }
  void OccupyLastSlot(const std::string& script = "while true do end") {
    Send(home(2), {"EVAL", script, "1", KeyOf('s', 3)});
    RunFor(20'000);
  }
  void LeaveNextCommitInDoubt() {
    RunUntilTraced(" Commit ");
    cluster().SetBlocked(home(0), entry_, true);
    cluster().SetBlocked(home(2), entry_, true);
    RunFor(1'000'000);
    cluster().CrashNode(home(0), SIZE_MAX, 1000);
    cluster().SetBlocked(home(2), entry_, false);
  }
  void Push(int count) {
    for (int i = 1; i <= count; ++i) Await(Send(entry_, {"RPUSH", KeyOf('s', 0), std::to_string(i)}));
  }
  int64_t Number(Command command) { return NumberInReply(Await(Send(entry_, std::move(command)))); }
  static uint64_t Groups() { return Times("group of transactions committed"); }

  const size_t entry_ = home(1);
  const uint64_t groups_before_ = Groups();
};

class PatientGroupScenario : public GroupScenario {
 protected:
  PatientGroupScenario() : GroupScenario(WithoutWithdrawals(ThreeNodes())) {}
};

TEST_F(GroupScenario, TransfersShareAFewCommits) {
  Calls calls;
  while (calls.size() < 50) calls.push_back(Transfer(1 + calls.size() % 2));
  std::set<int64_t> balances;
  for (const Call* call : calls) balances.insert(NumberInReply(ElementsOfReply(Await(call)).at(0)));
  EXPECT_EQ(balances.size(), 50u);
  EXPECT_EQ(*balances.begin(), -50);
  EXPECT_GE(Groups(), groups_before_ + 2);
  EXPECT_LE(Groups(), groups_before_ + 4);
  Settle();
}

TEST_F(GroupScenario, ReadersShareTheirHoldsAndSeeWholeTransfers) {
  Calls readers;
  while (readers.size() < 20)
    readers.push_back(Send(entry_, Multi({{"MGET", KeyOf('r', 0), KeyOf('r', 1)}})));
  Await(Transfer());
  for (const Call* call : readers) {
    const auto balances = ElementsOfReply(ElementsOfReply(Await(call)).at(0));
    EXPECT_EQ(NumberInReply(balances.at(0)) + NumberInReply(balances.at(1)), 0);
  }
  EXPECT_GT(Groups(), groups_before_);
  Settle();
}

TEST_F(GroupScenario, ReadersDoNotTakeARoundTripEach) {
  const Command read = Multi({{"GET", KeyOf('r', 0)}, {"GET", KeyOf('r', 1)}});
  const Call* alone = Send(entry_, read);
  Await(alone);
  Calls readers;
  while (readers.size() < 32) readers.push_back(Send(entry_, read));
  for (const Call* call : readers) EXPECT_TRUE(Await(call).starts_with("*2"));
  EXPECT_LT(readers.back()->replied_us - readers.front()->invoked_us, 8 * Duration(alone));
}

TEST_F(GroupScenario, WritersWithADelOfSeveralSlotsShareAndKeepTheirOrder) {
  const std::string first = KeyOf('r', 0) + ":own", second = KeyOf('r', 1) + ":own";
  Calls calls;
  while (calls.size() < 20)
    calls.push_back(
        Send(entry_,
             Multi({{"INCR", first}, {"INCR", second}, {"DEL", first, second}, {"EXISTS", first, second}})));
  for (const Call* call : calls) EXPECT_EQ(Await(call), "*4\r\n:1\r\n:1\r\n:2\r\n:0\r\n");
  EXPECT_GT(Groups(), groups_before_);
  Settle();
}

TEST_F(GroupScenario, EachMoveGetsAnElementOfItsOwn) {
  Push(8);
  Calls calls;
  while (calls.size() < 10) calls.push_back(Move(KeyOf('s', 1 + calls.size() % 2)));
  std::multiset<int64_t> moved;
  for (const Call* call : calls) moved.insert(NumberInReply(Await(call)));
  EXPECT_EQ(moved, (std::multiset<int64_t>{0, 0, 1, 2, 3, 4, 5, 6, 7, 8}));
  EXPECT_GT(Groups(), groups_before_);
  Settle();
}

TEST_F(GroupScenario, MovesDoNotTakeARoundTripEach) {
  Push(40);
  const Call* alone = Move(KeyOf('s', 1));
  Await(alone);
  Calls calls;
  while (calls.size() < 32) calls.push_back(Move(KeyOf('s', 1)));
  for (const Call* call : calls) EXPECT_TRUE(Await(call).starts_with('$'));
  EXPECT_LT(Duration(calls.back()), 4 * Duration(alone));
  Settle();
}

TEST_F(PatientGroupScenario, ThoseThatComeWhileItWaitsShareItsTurn) {
  OccupyLastSlot("for i = 1, 5e6 do end");
  const Call* holder = Send(home(2), Multi({{"LLEN", KeyOf('s', 0)}, {"LLEN", KeyOf('s', 3)}}));
  RunFor(10'000);
  Calls calls = {Transfer(), Transfer()};
  RunFor(10'000);
  ASSERT_FALSE(holder->reply || calls[0]->reply);
  while (calls.size() < 8) calls.push_back(Transfer());
  for (const Call* call : calls) EXPECT_TRUE(Await(call).starts_with("*2"));
  EXPECT_LT(calls.back()->replied_us - calls.front()->replied_us, 100U);
  Settle();
}

TEST_F(GroupScenario, WatchersOfDifferentSlotsShare) {
  for (const Call* call : {CompareAndSet(0), CompareAndSet(1), CompareAndSet(2)})
    EXPECT_EQ(Await(call), ":1\r\n");
  EXPECT_GT(Groups(), groups_before_);
}

TEST_F(PatientGroupScenario, GroupEndsBeforeASecondWatcherOfASlot) {
  const uint64_t dissolved = Times("group of transactions dissolves");
  OccupyLastSlot("for i = 1, 5e6 do end");
  const Call* first = CompareAndSet(1);
  RunFor(10'000);
  std::multiset<std::string> replies;
  for (const Call* call : {first, CompareAndSet(0), CompareAndSet(0)}) replies.insert(Await(call));
  EXPECT_EQ(replies, (std::multiset<std::string>{":1\r\n", ":1\r\n", "*-1\r\n"}));
  EXPECT_EQ(Times("group of transactions dissolves"), dissolved);
}

// Regression: each loser took the slot in turn, only to find that the key had changed.
TEST_F(GroupScenario, WatchersThatHaveLostFailAtOnce) {
  const Call* alone = CompareAndSet(0);
  Await(alone);
  Calls calls;
  while (calls.size() < 50) calls.push_back(CompareAndSet(0));
  for (const Call* call : calls) {
    Await(call);
    EXPECT_LT(Duration(call), 3 * Duration(alone));
  }
  EXPECT_GE(std::ranges::count(calls, "*-1\r\n", &Call::reply), 45);
}

TEST_F(GroupScenario, ErrorOfOneMemberSparesTheOthers) {
  Push(4);
  Await(Transfer());
  const uint64_t dissolved = Times("group of transactions dissolves");
  const Calls calls = {Move(KeyOf('s', 1)), Move(KeyOf('s', 1)), Move(KeyOf('r', 1)), Move(KeyOf('s', 1))};
  for (const Call* call : calls) EXPECT_EQ(Await(call)[0], call == calls[2] ? '-' : '$') << Seen(*call);
  EXPECT_EQ(Times("group of transactions dissolves"), dissolved + 1);
  EXPECT_EQ(Number({"LLEN", KeyOf('s', 0)}), 1);
  EXPECT_EQ(Number({"LLEN", KeyOf('s', 1)}), 3);
  Settle();
}

TEST_F(GroupScenario, RenameThatFindsItsTargetKeepsTheSource) {
  Await(Transfer());
  const Command rename = {"RENAMENX", KeyOf('r', 0), KeyOf('r', 1)};
  for (const Call* call : {Send(entry_, rename), Send(entry_, rename), Send(entry_, rename)})
    EXPECT_EQ(Await(call), ":0\r\n");
  EXPECT_EQ(Number({"GET", KeyOf('r', 0)}), -1);
  Settle();
}

TEST_F(GroupScenario, MembersAreNotRepeatedAfterACommitInDoubt) {
  const Call* first = Transfer();
  const Calls calls = {Transfer(), Transfer()};
  EXPECT_EQ(Await(first)[0], '*');
  LeaveNextCommitInDoubt();
  for (const Call* call : calls) ASSERT_TRUE(Await(call).starts_with("-UNKNOWN")) << Seen(*call);
  for (const Call* call : calls) EXPECT_EQ(call->attempts.size(), 1u);
  Settle();
  EXPECT_EQ(Number({"GET", KeyOf('r', 0)}), -3);
}

TEST_F(GroupScenario, ScriptsGetTimesOfTheirOwn) {
  Calls calls;
  while (calls.size() < 10) calls.push_back(Script("return redis.call('TIME')"));
  std::set<std::string> times;
  for (const Call* call : calls) times.insert(Await(call));
  EXPECT_EQ(times.size(), calls.size());
  EXPECT_GT(Groups(), groups_before_);
  Settle();
}

TEST_F(GroupScenario, ScriptFindsTheKeysOfEarlierMembers) {
  const std::string added = KeyOf('r', 2) + ":new";
  Script("");
  Script("redis.call('SET', '" + added + "', 1)");
  const Call* count = Script("return #redis.call('KEYS', '*:new')");
  EXPECT_EQ(Await(count), ":1\r\n");
  EXPECT_GT(Groups(), groups_before_);
}

TEST_F(GroupScenario, KilledScriptStaysKilledAndSparesTheOthers) {
  EXPECT_EQ(Await(Send(entry_, {"CONFIG", "SET", "busy-reply-threshold", "20"})), "+OK\r\n");
  const Calls calls = {Script(""), Script(""), Script("while true do redis.call('GET', KEYS[1]) end")};
  RunFor(60'000);
  EXPECT_EQ(Await(Send(entry_, {"SCRIPT", "KILL"})), "+OK\r\n");
  RunFor(100'000);
  EXPECT_TRUE(Seen(*calls[2]).starts_with("-ERR Script killed by user")) << Seen(*calls[2]);
  EXPECT_TRUE(calls[1]->succeeded()) << Seen(*calls[1]);
}

// Regression: clients had timed out and tried again, and each call needed a kill of its own.
TEST_F(GroupScenario, OneKillEndsTheRepeatsOfAScript) {
  EXPECT_EQ(Await(Send(entry_, {"CONFIG", "SET", "busy-reply-threshold", "20"})), "+OK\r\n");
  Calls calls;
  for (int i = 0; i < 6; ++i) calls.push_back(Script("while true do redis.call('GET', KEYS[1]) end"));
  RunFor(30'000);
  EXPECT_EQ(Await(Send(entry_, {"SCRIPT", "KILL"})), "+OK\r\n");
  RunFor(100'000);
  for (const Call* call : calls) EXPECT_TRUE(Seen(*call).starts_with("-ERR Script killed")) << Seen(*call);
}

// An older transaction holds the third slot, so a transfer that needs it gives the first slot up.
TEST_F(PatientGroupScenario, TransfersDoNotWaitForASlotThatOnlyAnotherOneNeeds) {
  OccupyLastSlot();
  const Call* holder = Send(home(2), Multi({{"LLEN", KeyOf('s', 2)}, {"LLEN", KeyOf('s', 3)}}));
  RunFor(20'000);
  const Calls calls = {Transfer(), Transfer(2), Transfer(), Transfer()};
  RunFor(50'000);
  const Call* late = Transfer();
  RunFor(700'000);
  EXPECT_FALSE(holder->reply || calls[1]->reply);
  EXPECT_TRUE(calls[2]->succeeded() && calls[3]->succeeded() && late->succeeded());
}

TEST_F(PatientGroupScenario, ScriptsDoNotWaitForTheProofOfAnotherOnesGuess) {
  OccupyLastSlot();
  const Calls calls = {Script(""), Script(""), Script("return redis.call('LLEN', '" + KeyOf('s', 3) + "')")};
  RunFor(700'000);
  EXPECT_TRUE(calls[1]->succeeded()) << Seen(*calls[1]);
  EXPECT_FALSE(calls[2]->reply);
}

// Transactions and commands of one client, which must keep their order.
class ConvoyScenario : public GroupScenario {
 protected:
  explicit ConvoyScenario(const Options& options = ThreeNodes()) : GroupScenario(options) {}

  std::string Own(size_t slot) { return KeyOf('r', slot) + ":own"; }
  Command SetTwo(size_t slot, size_t other, int value) {
    return {"MSET", Own(slot), std::to_string(value), Own(other), std::to_string(value)};
  }
  /// Transactions in one slot each.
  std::vector<Command> Increments(size_t count, size_t slots) {
    std::vector<Command> commands;
    for (size_t i = 0; i < count; ++i)
      commands.insert(commands.end(), {{"MULTI"}, {"INCR", Own(i % slots)}, {"EXEC"}});
    return commands;
  }
  void RunUntilConvoyStarts() {
    for (const uint64_t before = Times("convoy starts"); Times("convoy starts") == before;) RunFor(100);
  }
};

TEST_F(ConvoyScenario, KeepsTheOrderInAFewRoundTrips) {
  const Call* alone = Send(entry_, SetTwo(0, 1, 0));
  Await(alone);
  std::vector<Command> commands;
  for (int i = 0; i < 15; ++i) commands.insert(commands.end(), {SetTwo(i % 2, 2, i), {"INCR", Own(2)}});
  const Call* call = Send(entry_, Pipeline(commands));
  const auto replies = ElementsOfReply(Await(call));
  for (int i = 0; i < 15; ++i) EXPECT_EQ(NumberInReply(replies.at(2 * i + 1)), i + 1);
  EXPECT_LT(Duration(call), 8 * Duration(alone));
  Settle();
}

TEST_F(ConvoyScenario, MovesKeepTheirOrderInAFewRoundTrips) {
  Push(31);
  const Command move = {"LMOVE", KeyOf('s', 0), KeyOf('s', 1), "LEFT", "RIGHT"};
  const Call* alone = Send(entry_, move);
  Await(alone);
  const Call* call = Send(entry_, Pipeline(std::vector(30, move)));
  const auto replies = ElementsOfReply(Await(call));
  for (int i = 0; i < 30; ++i) EXPECT_EQ(NumberInReply(replies.at(i)), i + 2);
  EXPECT_LT(Duration(call), 5 * Duration(alone));
  Settle();
}

// Only one slot can be the anchor. If another source got its part late, it would hand the element out again.
TEST_F(ConvoyScenario, MovesFromOtherSlotsHaveAConvoyOfTheirOwn) {
  std::vector<Command> commands;
  for (const size_t slot : {0, 0, 0, 1, 1}) {
    Await(Send(entry_, {"RPUSH", KeyOf('s', slot), std::to_string(commands.size() + 1)}));
    commands.push_back({"RPOPLPUSH", KeyOf('s', slot), KeyOf('s', 2)});
  }
  const uint64_t before = Times("convoy starts");
  EXPECT_EQ(Await(Send(entry_, Pipeline(commands)))[0], '*');
  EXPECT_EQ(Times("convoy starts"), before + 2);
  Settle();
}

class PatientConvoyScenario : public ConvoyScenario {
 protected:
  PatientConvoyScenario() : ConvoyScenario(WithoutWithdrawals(ThreeNodes())) {}
};

TEST_F(PatientConvoyScenario, GivesWayToAnOlderTransaction) {
  OccupyLastSlot();
  Send(home(2), Multi({{"LLEN", KeyOf('s', 2)}, {"LLEN", KeyOf('s', 3)}}));  // holds the third slot
  RunFor(20'000);
  const uint64_t before = Times("convoy gives way");
  const Call* call = Send(entry_, Pipeline({SetTwo(0, 1, 1), SetTwo(0, 1, 2), SetTwo(1, 2, 3)}));
  RunUntilConvoyStarts();
  RunFor(25'000);  // less than its patience
  EXPECT_EQ(Times("convoy gives way"), before + 1);
  RunFor(100'000);
  EXPECT_EQ(Number({"GET", Own(0)}), 2);
  EXPECT_FALSE(call->reply);
}

TEST_F(ConvoyScenario, FreesItsSlotsIfAMemberTakesLong) {
  const Call* call = Send(
      entry_,
      Pipeline(
          {SetTwo(0, 1, 1), SetTwo(0, 1, 2), SetTwo(1, 2, 2), {"EVAL", "while true do end", "1", Own(3)}}));
  RunUntilConvoyStarts();
  RunFor(5'000);
  const Call* other = Send(home(0), {"GET", Own(0)});
  RunFor(50'000);
  EXPECT_TRUE(other->succeeded()) << Seen(*other);
  EXPECT_GT(Duration(other), 10'000u) << "the convoy should have held the slot";
  RunFor(50'000);
  EXPECT_FALSE(call->reply);
  EXPECT_EQ(Number({"GET", Own(1)}), 2);
}

TEST_F(ConvoyScenario, DoesNotGetStuckTwiceWithTheSameMembers) {
  OccupyLastSlot();
  std::vector<Command> commands = Increments(12, /*slots=*/3);
  commands.insert(commands.end(), {{"MULTI"}, {"INCR", Own(3)}, {"EXEC"}});
  const uint64_t before = Times("convoy gives way");
  Send(entry_, Pipeline(commands));
  RunFor(200'000);
  EXPECT_EQ(Times("convoy gives way"), before + 1);
  EXPECT_EQ(Number({"GET", Own(2)}), 4);
}

// These transactions take no holds by themselves, so only a convoy can show how long a commit takes now.
TEST_F(ConvoyScenario, WaitsLongerWhenTheLinksBecomeSlow) {
  Await(Send(entry_, SetTwo(0, 1, 0)));
  cluster().network().SetAllSlow(35'000);
  const auto gives_way = [this] {
    const uint64_t before = Times("convoy gives way");
    EXPECT_EQ(Await(Send(entry_, Pipeline(Increments(8, /*slots=*/4))))[0], '*');
    return Times("convoy gives way") > before;
  };
  EXPECT_TRUE(gives_way());
  EXPECT_FALSE(gives_way() && gives_way() && gives_way());
  Settle();
}

TEST_F(ConvoyScenario, RepeatsNoIncrementAfterACommitInDoubt) {
  const Command increment = {"INCR", Own(0)}, set = SetTwo(2, 3, 2);
  const Call* call =
      Send(entry_, Pipeline({set, increment, set, increment, set, set, {"GET", Own(1)}, increment, set}));
  RunUntilConvoyStarts();
  LeaveNextCommitInDoubt();
  const auto replies = ElementsOfReply(Await(call));
  EXPECT_EQ(replies.at(6), "$-1\r\n");
  EXPECT_TRUE(replies.at(7).starts_with("-UNKNOWN")) << replies.at(7);
  EXPECT_EQ(call->operations.size(), 2u) << "only the first two increments may run outside the convoy";
  Settle();
  EXPECT_EQ(Number({"GET", Own(0)}), 3);
}

// Three slots count as wide here, and the turns of wide transactions are taken.
TEST(ConvoyCrowdScenario, DoesNotWaitForATurnBehindMany) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  options.loops = 1;
  options.slots = 6;
  options.kinds = "rs";
  options.shard.wide_slots_min = 3;
  options.shard.contenders_at_once = 1;
  options.shard.rest_us_min = 5000;
  Scenario s(Scenario::WithoutWithdrawals(options));
  s.RunFor(kNoticedUs);
  const auto key = [&](size_t slot) {
    return s.cluster().KeysOf(s.cluster().slots()[slot]).front() + ":own";
  };
  s.Send(s.home(2), {"EVAL", "while true do end", "1", key(5)});
  s.RunFor(20'000);
  for (int i = 0; i < 6; ++i)
    s.Send(s.home(1), Multi({{"GETDEL", key(3)}, {"GETDEL", key(4)}, {"RENAME", key(5), key(4)}}));
  const Command first = {"MSET", key(0), "1", key(1), "1"}, second = {"MSET", key(1), "2", key(2), "2"};
  const Call* call = s.Send(s.home(1), Pipeline({first, first, second}));
  s.RunFor(50'000);
  EXPECT_EQ(call->reply, "*3\r\n+OK\r\n+OK\r\n+OK\r\n");
}

}  // namespace
}  // namespace orrery::simulation
