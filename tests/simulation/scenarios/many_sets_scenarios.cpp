// Short commands on many keys of medium size (docs/internals/replication.md).

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "simulation/scenarios/long_work_scenario.h"

namespace orrery::simulation {
namespace {

// Regression: a removed set counted as one step, so one turn could erase a million rows.
class ManySetsScenario : public LongWorkScenario {
 protected:
  static constexpr uint16_t kMembers = 15;
  // A share is two sets for the node's own commands, and three for events. It is renewed within a turn.
  static constexpr uint64_t kRowsPerTurnMax = uint64_t{2} * 5 * (kMembers + 1);
  static Options WithSlots(size_t slots) {
    Options options = WithTinySteps();
    options.slots = slots;
    options.atomic_commands = commands::AtomicCommands::kAll;
    options.shard.slices = {.unsliced_max = 20, .slice = 10, .bulk_min = 4};
    options.shard.rows_between_breaks = 1000;
    options.shard.read_share_rows = 2 * kMembers;
    options.shard.rest_us_min = 5000;
    options.shard.part_bytes_at_once = 1000;
    return options;
  }

  explicit ManySetsScenario(size_t slots = 96) : LongWorkScenario(WithSlots(slots)) {}
  void AddSet(const std::string& key) {
    Await(Send(home(0), WithMembers("SADD", key, kMembers)));
    keys_.push_back(key);
  }
  void FillOneSlot() {
    for (int i = 0; i < 20; ++i) AddSet(set_ + std::to_string(i));
    WatchAllNodes();
  }
  void FillAllSlots() {
    for (const SlotId id : cluster().slots()) AddSet(cluster().KeysOf(id)[0] + ":set");
    WatchAllNodes();
  }
  const Call* DeleteAll() {
    Command command = {"DEL"};
    command.append_range(keys_);
    return Send(home(0), std::move(command));
  }
  uint64_t RowsOf(size_t node) {
    uint64_t rows = 0;
    for (const SlotId id : cluster().slots()) rows += ShardOf(node).slots().At(id).collection_rows();
    return rows;
  }
  void ExpectAllGoneInShortTurns() {
    RunUntil([this] { return RowsOf(0) + RowsOf(1) + RowsOf(2) == 0; });
    EXPECT_LE(most_rows_per_turn_, kRowsPerTurnMax);
  }

  std::vector<std::string> keys_;
  size_t most_purges_ = 0;

 private:
  void WatchAllNodes() {
    RunFor(kNoticedUs);
    for (size_t node = 0; node < 3; ++node) {
      cluster().node(node).machine().loop(0).OnTurnEnd([this, node, before = RowsOf(node)]() mutable {
        const uint64_t rows = RowsOf(node);
        most_rows_per_turn_ =
            std::max(most_rows_per_turn_, std::max(rows, std::exchange(before, rows)) - rows);
      });
    }
  }
};

TEST_F(ManySetsScenario, DelInOneSlotTakesSlices) {
  FillOneSlot();
  EXPECT_EQ(Await(DeleteAll()), ":20\r\n");
  ExpectAllGoneInShortTurns();
  EXPECT_EQ(most_rows_per_turn_, kMembers);
}

TEST_F(ManySetsScenario, FlushOfFewKeysTakesSlices) {
  FillOneSlot();
  EXPECT_EQ(Await(Send(home(0), {"FLUSHDB"})), "+OK\r\n");
  ExpectAllGoneInShortTurns();
}

TEST_F(ManySetsScenario, AtomicDelOverManySlotsTakesManyTurns) {
  FillAllSlots();
  const uint64_t rows = RowsOf(home(0));
  const Call* removal = DeleteAll();
  RunUntil([&] { return RowsOf(home(0)) < rows; });
  cluster().node(home(1)).Pause();
  RunFor(100'000);
  cluster().node(home(1)).Resume();
  EXPECT_EQ(Await(removal), ":96\r\n");
  ExpectAllGoneInShortTurns();
  EXPECT_LE(most_rows_per_turn_, 7U * kMembers) << "four parts, and three events of other nodes";
}

TEST_F(ManySetsScenario, PipelineTakesManyTurnsAlsoOnALateHome) {
  FillAllSlots();
  cluster().node(home(2)).Pause();
  for (const std::string& key : keys_) Send(home(0), {"UNLINK", key});
  RunFor(200'000);
  cluster().node(home(2)).Resume();
  ExpectAllGoneInShortTurns();
}

// A purge that waits for many others makes the clients of its slot wait, too.
TEST_F(ManySetsScenario, FewPurgesAreInFlight) {
  FillAllSlots();
  for (const std::string& key : keys_) Send(home(0), {"PEXPIRE", key, "1000"});
  RunFor(500'000);
  cluster().node(0).machine().loop(0).OnTurnEnd(
      [this] { most_purges_ = std::max(most_purges_, ShardOf(0).coordinator().pending()); });
  ExpectAllGoneInShortTurns();
  EXPECT_EQ(most_purges_, 2U);
}

// Each tick of the sweeper's round meets many of these slots.
class VeryManySetsScenario : public ManySetsScenario {
 protected:
  VeryManySetsScenario() : ManySetsScenario(250) {}
};

// Regression: under many writes with an expiry, every tick had one long turn.
TEST_F(VeryManySetsScenario, PurgesThatOutrunAWriterBeginInManyTurns) {
  FillAllSlots();
  for (const std::string& key : keys_) Send(home(0), {"PEXPIRE", key, "1000"});
  RunFor(500'000);
  cluster().node(home(0)).machine().loop(0).OnTurnEnd([this, before = size_t{0}]() mutable {
    const size_t pending = ShardOf(home(0)).coordinator().pending();
    most_purges_ = std::max(most_purges_, pending - std::min(pending, std::exchange(before, pending)));
  });
  for (int i = 0; i < 750; ++i, RunFor(2000)) Send(home(0), {"SET", set_ + "other", "v", "EX", "1000"});
  ExpectAllGoneInShortTurns();
  EXPECT_LE(most_purges_, 6U);
}

TEST_F(ManySetsScenario, OtherCommandsOvertakeTheHeavyOnes) {
  FillAllSlots();
  cluster().node(home(0)).Pause();
  std::vector<const Call*> pops;
  for (size_t i = 1; i < keys_.size(); ++i) pops.push_back(Send(home(1), {"SPOP", keys_[i], "14"}));
  RunFor(50'000);
  const Call* addition = Send(home(1), {"SADD", keys_[0], "new"});
  RunFor(50'000);
  cluster().node(home(0)).Resume();
  EXPECT_EQ(Await(addition), ":1\r\n");
  EXPECT_GT(std::ranges::count(pops, false, &Call::succeeded), 16);
  for (const Call* pop : pops) EXPECT_TRUE(Await(pop).starts_with("*14"));
  EXPECT_LE(most_rows_per_turn_, kRowsPerTurnMax);
}

// Regression: one turn could read a million rows, if no slot had enough for a break.
TEST_F(ManySetsScenario, UnionOfManySlotsTakesManyTurns) {
  FillAllSlots();
  size_t held = 0, most_per_turn = 0;
  cluster().node(home(0)).machine().loop(0).OnTurnEnd([&] {
    const size_t before = std::exchange(held, ShardOf(home(0)).held_slots());
    most_per_turn = std::max(most_per_turn, held - std::min(held, before));
  });
  Command command = {"SUNION"};
  command.append_range(keys_);
  EXPECT_TRUE(Await(Send(home(0), command)).starts_with("*15"));
  EXPECT_GT(most_per_turn, 0U);
  EXPECT_LE(most_per_turn, 6U) << "three shares of two reads";
}

TEST_F(ManySetsScenario, NewReadOvertakesThoseThatWerePutOff) {
  FillAllSlots();
  std::erase_if(keys_, [this](const std::string& key) {
    return cluster().IndexOf(cluster().Homes(SlotOf(key))[0]) != home(0);
  });
  std::ranges::sort(keys_, {}, [](const std::string& key) { return SlotOf(key); });
  std::vector<std::string> answered;
  const auto read = [&](const std::string& key) {
    replication::Request request({.read_quorum = 1}, SlotOf(key));
    request.traits.reads = true;
    request.args = replication::Arguments{"SMEMBERS", key};
    ShardOf(home(0)).router().Submit(
        std::move(request), [&answered, key](const replication::Response&) { answered.push_back(key); });
  };
  std::for_each(keys_.begin(), keys_.end() - 1, read);
  cluster().node(home(0)).machine().loop(0).OnTurnEnd([&, has_read = false]() mutable {
    if (!answered.empty() && !std::exchange(has_read, true)) read(keys_.back());
  });
  RunUntil([&] { return answered.size() == keys_.size(); });
  EXPECT_LT(std::ranges::find(answered, keys_.back()) - answered.begin(), std::ssize(keys_) / 2);
}

TEST_F(ManySetsScenario, ShareGrowsWithTheLightEvents) {
  replication::ShardContext context;
  replication::HeavyShare share(&context);
  const auto takes = [&](size_t steps) {
    share.Renew(1, /*has_waiting=*/false);
    share.OnApplied(steps, /*is_heavy=*/true);
    return !share.is_used_up();
  };
  share.OnApplied(1000, /*is_heavy=*/false);
  EXPECT_TRUE(takes(2000));
  EXPECT_FALSE(takes(2000));
}

// Regression: only work that lasted in one slot was allowed to rest.
TEST_F(ManySetsScenario, HeavyEventsRestAfterASlowTurn) {
  replication::ShardContext context;
  context.clock = ShardOf(0).context().clock;
  replication::HeavyShare share(&context);
  const auto rest_after_turn = [&](size_t steps, uint64_t turn_us) {
    EXPECT_TRUE(share.Renew(1, /*has_waiting=*/true));
    share.OnApplied(steps, /*is_heavy=*/true);
    return context.rests.EndTurn(context.clock->MonotonicUs() + turn_us);
  };
  EXPECT_EQ(rest_after_turn(1000, 10'000), 0U) << "nothing was put off yet";
  EXPECT_EQ(rest_after_turn(0, 100), 0U) << "the slot sits out this turn";
  EXPECT_GT(rest_after_turn(1000, 10'000), 0U);
  EXPECT_FALSE(share.Renew(1, /*has_waiting=*/true));
}

TEST_F(ManySetsScenario, ShareGrowsOnAHomeThatIsFarBehind) {
  FillAllSlots();
  cluster().node(home(2)).Pause();
  const Call* last = nullptr;
  for (int round = 0; round < 4; ++round) {
    for (const std::string& key : keys_) {
      Send(home(0), WithMembers("SADD", key, kMembers));
      last = Send(home(0), {"UNLINK", key});
    }
  }
  Await(last);
  cluster().node(home(2)).Resume();
  uint64_t most_events = 0;
  const auto applied = [this] { return ShardOf(home(2)).stats().events_applied; };
  runtime::EventLoop& loop = cluster().node(home(2)).machine().loop(0);
  const auto watch = loop.OnTurnEnd([&, before = applied()]() mutable {
    most_events = std::max(most_events, applied() - std::exchange(before, applied()));
  });
  RunFor(kNoticedUs);
  loop.RemoveTurnEnd(watch);
  EXPECT_GT(most_events, 5U) << "one share makes it three";
}

// Regression: one large purge that waited for a home took all the room for purges.
TEST_F(ManySetsScenario, PurgesBeginWhileOthersAreStuck) {
  FillAllSlots();
  for (const std::string& key : keys_) Send(home(0), {"PEXPIRE", key, "1000"});
  RunFor(900'000);
  for (const size_t other : {1U, 2U}) cluster().network().SetSlow(0, other, 400'000);
  RunFor(800'000);
  EXPECT_GT(ShardOf(0).coordinator().pending(), 2U);
}

}  // namespace
}  // namespace orrery::simulation
