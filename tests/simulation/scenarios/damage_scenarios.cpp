// Rows that can no longer be read. The slot goes out of service and is restored from the other homes.

#include <algorithm>
#include <sstream>

#include "orrery/storage/row_key.h"
#include "simulation/scenarios/scenario.h"

namespace orrery::simulation {
namespace {

std::vector<std::string> StoredRowsOf(Scenario* s, size_t node, char key) {
  const std::string prefix = storage::WithSlot(s->slot(), storage::KeyPrefix(0, s->Key(key)));
  std::vector<std::string> rows;
  auto cursor = s->cluster().node(node).StoreOf(s->slot()).Scan(storage::Table::kRows, prefix);
  for (; cursor->Valid(); cursor->Next()) rows.emplace_back(cursor->key());
  EXPECT_FALSE(rows.empty());
  cursor.reset();
  s->cluster().node(node).StoreOf(s->slot()).ForgetCachedRows();  // rows in memory would hide the damage
  return rows;
}

// Makes the rows of one key unreadable on one node.
void Damage(Scenario* s, size_t node, char key) {
  for (const std::string& row : StoredRowsOf(s, node, key))
    s->cluster().node(node).disk().CorruptValue(storage::Table::kRows, row);
}

// Makes the walks of one node pass a row of the key without an error.
void SkipRow(Scenario* s, size_t node, char key, size_t index) {
  s->cluster().node(node).disk().SkipInWalks(storage::Table::kRows, StoredRowsOf(s, node, key).at(index));
}

uint64_t RepairedSlots(Scenario* s, size_t node) {
  return s->cluster().node(node).ShardOf(s->slot()).stats().repaired_slots;
}

TEST(DamageScenario, ReadThatSkipsARowSetsTheSlotAside) {
  Scenario s;
  s.Do(s.home(0), 'g', "HSET", {"a", "1", "b", "2", "c", "3"});
  s.Do(s.home(0), 'l', "RPUSH", {"a", "b", "c"});
  s.RunFor(3'000'000);
  const auto expect_repair = [&](char key, const std::string& command, const std::vector<std::string>& rest) {
    const std::string whole = s.Do(s.home(0), key, command, rest);
    SkipRow(&s, s.home(0), key, 1);
    EXPECT_EQ(s.Do(s.home(0), key, command, rest).substr(0, 12), "-CLUSTERDOWN");
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(s.home(0), key, command, rest), whole);
  };
  expect_repair('g', "HGETALL", {});
  expect_repair('l', "LRANGE", {"0", "1"});
  EXPECT_EQ(RepairedSlots(&s, s.home(0)), 2u);
  s.Settle();
}

// The row might be readable at the next try, without its edit.
TEST(DamageScenario, RowThatARecoveryCannotEditIsRepairedBeforeAnyRead) {
  Scenario s;
  const size_t node = s.home(1);
  s.Do(s.home(0), 'e', "SET", {std::string(10'000, '7'), "EX", "1000"});
  s.RunFor(kNoticedUs);
  const std::string row = StoredRowsOf(&s, node, 'e').at(0);
  EXPECT_EQ(s.Do(s.home(0), 'e', "PERSIST"), ":1\r\n");
  s.RunFor(2'000'000);
  s.cluster().CrashNode(node, SIZE_MAX, 1000);
  s.cluster().node(node).disk().CorruptValue(storage::Table::kRows, row);
  s.cluster().StartNode(node);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(RepairedSlots(&s, node), 1u);
  s.Settle();
}

// Regression: the count of a slot's bytes lacked a skipped row, and passed for exact.
TEST(DamageScenario, CountThatSkipsARowStaysAnEstimate) {
  Scenario s;
  s.RunFor(kNoticedUs);
  s.Do(s.home(0), 'm', "SADD", {"1", "2", "3"});
  s.RunFor(kNoticedUs);
  SkipRow(&s, s.home(1), 'm', 1);
  replication::SlotTable& slots = s.cluster().node(s.home(1)).ShardOf(s.slot()).slots();
  slots.CountBytes(true);
  slots.CountOn(UINT32_MAX);
  EXPECT_FALSE(slots.At(s.slot()).bytes()->is_exact());
}

// Regression: DPUT removed the chunks of one value in a walk that nothing checked, so a skipped chunk stayed.
TEST(DamageScenario, RemovalThatSkipsAChunkSetsTheSlotAside) {
  Options options = Scenario::Sizes();
  options.kinds = "i";
  options.keys_per_slot = 1;
  Scenario s(WithChunksForKinds(options));
  s.RunFor(kNoticedUs);
  s.Do(s.home(0), 'i', "SET", {std::string(40, '.')});
  s.RunFor(kNoticedUs);
  std::string array, length, context;
  std::istringstream(s.Do(s.home(0), 'i', "DGET")) >> array >> length >> context;
  SkipRow(&s, s.home(1), 'i', 1);
  s.Do(s.home(0), 'i', "DPUT", {context, std::string(40, '-')});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(RepairedSlots(&s, s.home(1)), 1u);
  s.Settle();
}

// A home that is behind merges from the only other home in reach. One of the two skips a row that has changed
// meanwhile. At the source, the row would look deleted. At the requester, it would be counted twice.
TEST(DamageScenario, MergeThatSkipsARowDeletesNothing) {
  for (const bool compares : {false, true}) {
    for (const size_t skipping : {1U, 2U}) {
      SCOPED_TRACE(testing::Message() << "compares " << compares << ", home " << skipping);
      Options options = Scenario::Sizes();
      options.nodes = 3;
      options.shard.backlog_bytes_max = 1;
      if (compares) options.shard.merge_whole_bytes = options.shard.merge_leaf_bytes = 0;
      Scenario s(options);
      const size_t source = s.home(1), late = s.home(2);
      s.Do(s.home(0), 'm', "SADD", {"a", "b", "c", "d", "e", "f"});
      s.Do(s.home(0), 'c', "SET", {"old"});
      s.RunFor(3'000'000);
      s.Isolate({late});
      s.RunFor(kNoticedUs);
      s.Do(s.home(0), 'c', "SET", {"new"});
      s.Do(s.home(0), 'm', "SADD", {"g"});
      s.RunFor(3'000'000);
      SkipRow(&s, s.home(skipping), 'c', 0);
      s.Cut(source, late, false);
      s.RunFor(kNoticedUs);
      s.Settle();
      EXPECT_EQ(RepairedSlots(&s, s.home(skipping)), 1u);
      EXPECT_EQ(s.Do(late, 'c', "GET"), "$3\r\nnew\r\n");
    }
  }
}

// No home knows which of its rows are missing, so no image can be trusted. In the end, the slot must go back
// into service with all rows that any walk has found.
TEST(DamageScenario, SlotSurvivesIfAllHomesSkipRows) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  options.shard.backlog_bytes_max = 1;
  Scenario s(options);
  s.Do(s.home(0), 'm', "SADD", {"a", "b", "c"});
  s.Do(s.home(0), 'c', "SET", {"kept"});
  s.RunFor(3'000'000);
  const std::string members = s.Do(s.home(0), 'm', "SMEMBERS");
  for (size_t home = 0; home < 3; ++home) SkipRow(&s, s.home(home), 'm', home);
  EXPECT_EQ(s.Do(s.home(0), 'm', "SMEMBERS").substr(0, 12), "-CLUSTERDOWN");
  s.RunFor(120'000'000);
  EXPECT_EQ(s.Do(s.home(0), 'c', "GET"), "$4\r\nkept\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'm', "SMEMBERS"), members);
  s.Settle();
}

// Regression: a write waited for its third copy when its coordinator found the slot damaged and emptied it.
// The coordinator still counted itself as a copy.
TEST(DamageScenario, EmptiedCoordinatorDoesNotCountItselfAsACopy) {
  Options options = Scenario::Sizes();
  options.w = 3;
  options.r = 1;
  Scenario s(options);
  EXPECT_EQ(s.Do(s.home(0), 'd', "ESET", {"p", "v"}), "+OK\r\n");
  s.cluster().PauseNode(s.home(2));
  const Call* incr = s.Send(s.home(0), 'b', "INCR");
  s.RunFor(5'000);
  Damage(&s, s.home(0), 'd');
  const Call* get = s.Send(s.home(0), 'd', "EGET", {"p"});
  s.RunFor(5'000);
  EXPECT_EQ(Scenario::Seen(*get).substr(0, 12), "-CLUSTERDOWN");
  EXPECT_EQ(Scenario::Seen(*incr).substr(0, 8), "-UNKNOWN");
  s.cluster().ResumeNode(s.home(2));
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(0), 'd', "EGET", {"p"}), "$1\r\nv\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":2\r\n");
  s.Settle();
}

// Regression: the index of a list named an element whose row could not be read, and LMOVE to another slot
// tried to read that row.
TEST(DamageScenario, UnreadableListElementIsNotMoved) {
  Options options = Scenario::Sizes();
  options.slots = 2;
  Scenario s(options);
  const auto elsewhere = s.cluster().KeysOf(s.cluster().slots()[1]);
  const auto list =
      std::find_if(elsewhere.begin(), elsewhere.end(), [](const auto& key) { return key[0] == 'l'; });
  ASSERT_NE(list, elsewhere.end());
  EXPECT_EQ(s.Do(s.home(0), 'l', "RPUSH", {"v"}), ":1\r\n");
  s.RunFor(3'000'000);
  Damage(&s, s.home(0), 'l');
  const Call* move = s.Send(s.home(0), 'l', "LMOVE", {*list, "LEFT", "RIGHT"});
  s.RunFor(kNoticedUs);
  EXPECT_NE(Scenario::Seen(*move), "$-1\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'l', "LLEN"), Scenario::Seen(*move) == "$1\r\nv\r\n" ? ":0\r\n" : ":1\r\n");
  s.Settle();
}

// A different row is damaged on each home. If all homes emptied the slot at once, nothing would be left to
// merge.
TEST(DamageScenario, DifferentRowsDamagedOnAllHomesAreAllRestored) {
  Scenario s;
  EXPECT_EQ(s.Do(s.home(0), 'a', "INCRBY", {"5"}), ":5\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'b', "INCR"), ":1\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'c', "SET", {"kept"}), "+OK\r\n");
  EXPECT_EQ(s.Do(s.home(0), 'd', "SET", {"v"}), "+OK\r\n");
  s.RunFor(3'000'000);
  Damage(&s, s.home(0), 'a');
  Damage(&s, s.home(1), 'b');
  Damage(&s, s.home(2), 'd');
  // Each home notices its own damage when it applies a change of the damaged row.
  s.Send(s.home(0), 'a', "INCR");
  s.Send(s.home(0), 'b', "INCR");
  s.Send(s.home(0), 'd', "SET", {"w"});
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(s.home(1), 'c', "GET"), "$4\r\nkept\r\n");
  EXPECT_NE(s.Do(s.home(1), 'a', "GET"), "$-1\r\n");
  EXPECT_NE(s.Do(s.home(1), 'b', "GET"), "$-1\r\n");
  EXPECT_NE(s.Do(s.home(1), 'd', "GET"), "$-1\r\n");
  s.Settle();
  for (size_t home = 0; home < 3; ++home) {
    EXPECT_FALSE(s.cluster().node(s.home(home)).ShardOf(s.slot()).slots().Find(s.slot())->is_aside());
  }
}

// Regression: after its repair, a coordinator took all but the last of its events for committed. Its hints
// left them out, so a read could rely on an event with one copy.
TEST(DamageScenario, RepairDoesNotAdvanceTheCommitPoint) {
  Scenario s;
  s.Do(s.home(0), 'a', "INCR");
  s.Do(s.home(0), 'b', "INCR");
  s.RunFor(3'000'000);
  Damage(&s, s.home(0), 'a');
  for (const size_t home : {1, 2}) Damage(&s, s.home(home), 'b');
  for (int i = 0; i < 3; ++i) s.Send(s.home(0), 'b', "INCR");
  s.Send(s.home(0), 'a', "INCR");
  const causality::Actor actor = s.cluster().node(s.home(0)).actor();
  const auto replica = [&](size_t home) -> replication::SlotReplica& {
    return s.cluster().node(s.home(home)).ShardOf(s.slot()).slots().At(s.slot());
  };
  uint64_t copied = 2;
  const uint64_t until_us = s.cluster().scheduler().now_us() + kNoticedUs;
  while (s.cluster().scheduler().now_us() < until_us && s.cluster().Step()) {
    copied = std::max({copied, replica(1).clock().Get(actor), replica(2).clock().Get(actor)});
    ASSERT_LE(replica(0).committed().Get(actor), copied);
  }
  EXPECT_EQ(RepairedSlots(&s, s.home(0)), 1u);
  EXPECT_GE(copied, 5u);
  s.Settle();
}

// home(0) loses its latest acknowledged row to a damaged disk, so only a fallback still has the event, as a
// hint. home(1) misses another row and home(2) is behind, so the homes' images together are incomplete.
// Regression: the row was given up although the clock covered its event, and then the hint was dropped.
TEST(DamageScenario, RowThatNoHomeCanReadIsRestoredFromAHint) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario s(Scenario::Sizes(), seed);
    const std::vector<size_t> homes = {s.home(0), s.home(1), s.home(2)};
    const std::vector<size_t> keepers = {s.away(0), s.away(1)};
    EXPECT_EQ(s.Do(homes[0], 'a', "INCRBY", {"5"}), ":5\r\n");
    s.RunFor(3'000'000);
    s.cluster().CrashNode(homes[2], SIZE_MAX, 1000);
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(homes[0], 'a', "INCR"), ":6\r\n");
    s.Isolate({homes[0], keepers[0]});
    s.RunFor(kNoticedUs);
    EXPECT_EQ(s.Do(homes[0], 'b', "INCR"), ":1\r\n");
    s.RunFor(3'000'000);
    for (const size_t home : {homes[0], homes[1]}) {
      s.cluster().CrashNode(home, SIZE_MAX, 1000);  // empties the backlog, which would still have the row
      s.cluster().StartNode(home);
    }
    Damage(&s, homes[0], 'b');
    Damage(&s, homes[1], 'a');
    s.Isolate({homes[0], keepers[0]}, false);
    for (const size_t keeper : keepers) {
      for (const size_t home : {homes[1], homes[2]}) s.Cut(keeper, home);
    }
    s.cluster().StartNode(homes[2]);
    s.RunFor(60'000'000);
    s.Settle();
    EXPECT_EQ(s.Do(homes[1], 'b', "GET"), "$1\r\n1\r\n");
    EXPECT_EQ(s.Do(homes[2], 'a', "GET"), "$1\r\n6\r\n");
  }
}

// As above, but without a hint. Only the row that is gone from every disk is lost. The slot serves everything
// else again, and the checkers accept the result.
TEST(DamageScenario, OnlyTheRowGoneFromEveryDiskIsLost) {
  Options options = Scenario::Sizes();
  options.nodes = 3;
  options.r = 1;
  Scenario s(options);
  const std::vector<size_t> homes = {s.home(0), s.home(1), s.home(2)};
  EXPECT_EQ(s.Do(homes[0], 'a', "INCRBY", {"5"}), ":5\r\n");
  s.RunFor(3'000'000);
  s.cluster().CrashNode(homes[2], SIZE_MAX, 1000);
  s.RunFor(kNoticedUs);
  EXPECT_EQ(s.Do(homes[0], 'a', "INCR"), ":6\r\n");
  s.cluster().PauseNode(homes[1]);
  const Call* incr = s.Send(homes[0], 'b', "INCR");
  s.RunFor(3'000'000);
  EXPECT_NE(Scenario::Seen(*incr), ":1\r\n");
  for (const size_t home : {homes[0], homes[1]}) {
    s.cluster().CrashNode(home, SIZE_MAX, 1000);
    s.cluster().StartNode(home);
  }
  Damage(&s, homes[0], 'b');
  Damage(&s, homes[1], 'a');
  s.cluster().StartNode(homes[2]);
  s.RunFor(60'000'000);
  EXPECT_TRUE(s.cluster().finished());
}

// Regression: the repair took the newcomer's older image, and so undid writes to rows that were intact.
TEST(DamageScenario, LoneNodeKeepsWritesThatItsFirstNewcomerLacks) {
  Scenario s(Scenario::GrowingFrom(1));
  for (const char key : {'a', 'b'}) EXPECT_EQ(s.Do(0, key, "INCR"), ":1\r\n");
  s.RunFor(2'000'000);
  ASSERT_TRUE(s.cluster().Join());
  s.cluster().network().SetSlow(0, 1, 300'000);
  for (int i = 0; i < 4000 && s.cluster().Homes(s.slot()).size() < 2; ++i) s.RunFor(5'000);
  ASSERT_EQ(s.cluster().Homes(s.slot()).size(), 2u);
  s.Isolate({1});
  s.cluster().CrashNode(0, SIZE_MAX, 1000);
  s.cluster().StartNode(0);
  Damage(&s, 0, 'a');
  s.RunFor(kNoticedUs);
  s.cluster().network().Heal();
  s.RunFor(60'000'000);
  EXPECT_EQ(RepairedSlots(&s, 0), 1u);
  EXPECT_TRUE(s.cluster().finished());  // because the damaged row had no other copy
  EXPECT_EQ(StoredRowsOf(&s, 0, 'b').size(), 1u);
}

}  // namespace
}  // namespace orrery::simulation
