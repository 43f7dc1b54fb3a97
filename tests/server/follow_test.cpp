#include <gtest/gtest.h>

#include "commands/handlers/bookmark.h"
#include "server/follow/cut_over.h"
#include "server/follow/follower.h"
#include "server/follow/sweeps.h"
#include "server/follow_world.h"

namespace orrery::server::follow {
namespace {

using State = LinkStatus::State;
constexpr uint64_t kOrderId = 7;
constexpr size_t kWindowBytes = 8000;

/// One link to a master that has the slots of three keys.
struct Rig {
  explicit Rig(uint64_t seed = 1) : world(seed) {
    for (const char* key : {"b", "c", "a"}) fresh.slots.emplace_back(SlotOf(key), SlotOf(key));
    Start(fresh);
  }

  void Start(const LinkStatus& from) {
    link = std::make_unique<Link>(&world, order_id, from, kWindowBytes);
    link->SetSource({"source", 1});
  }
  void Tick() {
    world.now_us += 500'000;
    world.source.Emit({"PING"});
    link->Tick();
  }
  void Settle() {
    for (int i = 0; i < 12; ++i) {
      Tick();
      while (world.Step()) {
      }
    }
  }
  /// Like WAIT at the source.
  bool Wait() {
    const size_t offset = world.source.stream.size();
    world.source.Emit({"REPLCONF", "GETACK", "*"});
    while (world.source.acknowledged < offset && world.Step()) {
    }
    return world.source.acknowledged >= offset;
  }
  bool IsEqual() {
    return ModelSource::Contents(&world.source.keys) == ModelSource::Contents(&world.cluster.keys);
  }
  std::string Ask(std::string_view line) { return world.cluster.keys.Run(line); }
  std::string Purge(std::string_view key) {
    replication::Request request({}, SlotOf(key));
    request.traits.writes = true;
    request.args.Append("orrery.purge");
    return world.cluster.keys.Execute(request);
  }
  void Seal() {
    SealSlots(&world, order_id, fresh.slots,
              [](const commands::ReplayResult& result) { EXPECT_EQ(result.verdict, Verdict::kDone); });
    Settle();
  }
  bool HasOwnWrites() {
    std::optional<Verdict> verdict;
    FindOwnWrites(&world, fresh.slots,
                  [&](const commands::ReplayResult& result) { verdict = result.verdict; });
    while (world.Step()) {
    }
    EXPECT_TRUE(verdict == Verdict::kDone || verdict == Verdict::kOwnWrites);
    return verdict == Verdict::kOwnWrites;
  }

  void Write() {
    const auto key = [&] { return ModelSource::kKeys[world.Below(4)]; };
    const uint64_t choice = world.Below(100);
    if (choice < 1) return world.source.Run({"FLUSHDB"});
    if (choice < 4) return world.source.Run({"RENAME", key(), key()});
    if (choice < 10) return world.source.Run({"COPY", key(), key(), "REPLACE"});
    if (choice < 20) return world.source.Run({"SELECT", std::to_string(world.Below(2))});
    if (choice < 23) return world.source.Emit({"SCRIPT", "FLUSH"});
    world.source.Run({"APPEND", key(), std::to_string(choice)});
  }
  void WriteTransaction() {
    world.source.Emit({"MULTI"});
    for (int i = 0; i < 3; ++i) Write();
    world.source.Emit({"EXEC"});
  }

  FollowWorld world;
  uint64_t order_id = kOrderId;
  LinkStatus fresh;
  std::unique_ptr<Link> link;
};

TEST(FollowTest, AppliesEachCommandOnceWhateverFails) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    Rig rig(seed);
    const bool loses_backlog = seed % 2 == 0;
    for (int i = 0; i < 10; ++i) rig.Write();
    if (!loses_backlog) rig.Settle();
    rig.world.loses_outcomes = true;
    LinkStatus reported = rig.link->status();
    std::unique_ptr<Link> rival;  // a node that still believes that it links
    for (int step = 0; step < 600; ++step) {
      const uint64_t choice = rig.world.Below(200);
      if (choice < 30) choice < 8 ? rig.WriteTransaction() : rig.Write();
      if (choice >= 30 && choice < 50) rig.Tick();
      if (choice == 50 || choice == 51) rig.world.BreakWires();
      if (choice == 52 || choice == 53) reported = rig.link->status();
      if (choice == 54) rival = std::move(rig.link);
      if (choice == 54 || choice == 55) rig.Start(reported);
      if (choice == 56 && loses_backlog) rig.world.source.backlog_start = rig.world.source.stream.size();
      if (choice > 190 && !loses_backlog) {
        ASSERT_TRUE(!rig.Wait() || rig.IsEqual());
      }
      rig.world.Step();
    }
    rival.reset();
    rig.link->OnMembersChanged();
    rig.world.loses_outcomes = false;
    rig.Settle();
    rig.Settle();
    ASSERT_TRUE(rig.Wait()) << rig.world.warnings;
    ASSERT_TRUE(rig.IsEqual());
    ASSERT_TRUE(loses_backlog || rig.world.syncs == 1) << rig.world.warnings;
  }
}

TEST(FollowTest, FullSyncReplacesOnlyTheMastersSlots) {
  Rig rig;
  rig.Ask("MSET a old b old other old");
  rig.world.source.Run({"SET", "a", "new"});
  rig.Settle();
  EXPECT_TRUE(rig.IsEqual());
  EXPECT_EQ(rig.Ask("GET other"), "\"old\"");
  EXPECT_EQ(rig.Ask("DBSIZE"), ":2");
  EXPECT_TRUE(rig.world.cluster.keys.DerivedTablesAreTrue());
}

TEST(FollowTest, KeepsKeysUnlessASnapshotArrives) {
  const std::string resync = "+FULLRESYNC " + std::string(40, 'a') + " 0\r\n";
  for (const std::string& answer :
       Words{"HTTP/1.1 400\r\n", "+OK\r\n", "-NOPERM\r\n", "+CONTINUE\r\n", std::string(5000, 'x'), "",
             resync, resync + "$-1\r\n", resync + "$99\r\nREDIS9999\xfe"}) {
    Rig rig;
    rig.Ask("SET a old");
    rig.world.source.answers["PSYNC"] = answer;
    rig.Settle();
    rig.world.now_us += 60'000'000;
    rig.Settle();
    EXPECT_EQ(rig.Ask("GET a"), "\"old\"") << answer;
    EXPECT_NE(rig.link->status().error, "") << answer;
  }
}

TEST(FollowTest, WaitsForASilentSourceAsLongAsItIsTold) {
  Rig rig;
  rig.world.settings.silence_us_max = 600'000'000;
  rig.Settle();
  rig.world.now_us += 500'000'000;
  rig.link->Tick();
  EXPECT_EQ(rig.link->status().error, "");
  rig.world.now_us += 100'000'000;
  rig.link->Tick();
  EXPECT_EQ(rig.link->status().error, "the source is silent");
}

/// Makes the source send a snapshot of Valkey with these entries, and nothing after it.
void OfferSnapshot(const std::string& entries, Rig* rig) {
  const std::string file = "VALKEY080" + entries + "\xff" + std::string(8, '\0');
  rig->world.source.answers["PSYNC"] =
      "+FULLRESYNC " + std::string(40, 'a') + " 0\r\n$" + std::to_string(file.size()) + "\r\n" + file;
  rig->Settle();
}

TEST(FollowTest, GoesOnAfterAnEmptyKeyAndASlotImport) {
  Rig rig;
  OfferSnapshot(std::string("\xf3\3job\1\1\2\2\1b\0\0\1a\1v", 17), &rig);
  EXPECT_EQ(rig.link->status().state, State::kConnected) << rig.world.warnings;
  EXPECT_NE(rig.world.warnings.find("an empty key (left out): b"), std::string::npos) << rig.world.warnings;
  EXPECT_EQ(rig.Ask("GET a"), "\"v\"");
}

TEST(FollowTest, HaltsAtAKeyThatItCannotStore) {
  Rig rig;
  OfferSnapshot(std::string("\7\1b\0\0", 5), &rig);
  EXPECT_EQ(rig.link->status().state, State::kHalted);
  EXPECT_EQ(rig.link->status().error, "cannot store a key of the module type AAAAAAAAA: b");
}

TEST(FollowTest, HaltsAtACommandThatItCannotApply) {
  const std::pair<Words, std::string> cases[] = {
      {{"JSON.SET", "a", "$", "1"}, "cannot apply the command JSON.SET a"},
      {{"EVAL", "return 1", "1", "a"}, "cannot apply the command EVAL"},
      {{"LPUSH", "a", "x"}, "LPUSH a has failed: WRONGTYPE"},
      {{"CLUSTER", "NOVELTY", "1"}, "cannot apply the command CLUSTER NOVELTY"},
      {{"SELECT", "16"}, "raise 'databases' for INCR a"}};
  for (const auto& [command, error] : cases) {
    Rig rig;
    rig.world.source.Run({"SET", "a", "1"});
    rig.Settle();
    rig.world.source.Emit(command);
    rig.world.source.Emit({"INCR", "a"});
    EXPECT_FALSE(rig.Wait());
    rig.Start(rig.link->status());
    rig.Settle();
    EXPECT_EQ(rig.link->status().state, State::kHalted);
    EXPECT_NE(rig.world.warnings.find(error), std::string::npos) << rig.world.warnings;
    EXPECT_EQ(rig.Ask("GET a"), "\"1\"");
  }
}

TEST(FollowTest, SkipsTheDuplicatesOfIdempotentProducers) {
  Rig rig;
  rig.Settle();
  rig.world.source.Emit({"XADD", "a", "ACKED", "IDMP", "*", "maxlen", "1-0", "idmp", "*", "f", "v"});
  rig.world.source.Emit({"XADD", "a", "MAXLEN", "~", "0", "LIMIT", "9", "IDMP", "p", "i", "*", "f", "v"});
  rig.world.source.Emit({"XCFGSET", "a", "IDMP-DURATION", "1"});
  rig.world.source.Emit({"XADD", "a", "IDMPAUTO", "p", "MAXLEN", "5", "2-0", "f", "w"});
  ASSERT_TRUE(rig.Wait()) << rig.world.warnings;
  rig.Ask("XADD wanted 1 idmp * f v");
  rig.Ask("XADD wanted 2 f w");
  EXPECT_EQ(rig.Ask("XRANGE a - +"), rig.Ask("XRANGE wanted - +"));
}

TEST(FollowTest, FlushesASlotOnlyForItsMaster) {
  Rig rig;
  rig.Settle();
  rig.Ask("MSET a 1 b 1 other 1");
  for (const char* key : {"a", "other"})
    rig.world.source.Emit({"CLUSTER", "FLUSHSLOT", std::to_string(SlotOf(key))});
  ASSERT_TRUE(rig.Wait()) << rig.world.warnings;
  EXPECT_EQ(rig.Ask("EXISTS a"), ":0");
  EXPECT_EQ(rig.Ask("EXISTS b other"), ":2");
}

TEST(FollowTest, TrimsOnlyItsOwnSlotsAndSkipsAnnouncements) {
  Rig rig;
  rig.Settle();
  rig.Ask("MSET a 1 b 1 c 1 other 1");
  rig.world.source.Emit({"CLUSTER", "SETSLOT", "1", "IMPORTING", "node"});
  rig.world.source.Emit({"CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", ""});
  const std::string b = std::to_string(SlotOf("b"));
  rig.world.source.Emit({"TRIMSLOTS", "RANGES", "2", b, b, std::to_string(SlotOf("c") + 1), "16383"});
  ASSERT_TRUE(rig.Wait()) << rig.world.warnings;
  EXPECT_EQ(rig.Ask("EXISTS a b"), ":0");
  EXPECT_EQ(rig.Ask("EXISTS c other"), ":2");
}

TEST(FollowTest, SyncsAgainByItselfAfterAKeyOfAMovingSlot) {
  Rig rig;
  rig.Settle();
  rig.world.source.Emit({"SET", "other", "x"});
  EXPECT_FALSE(rig.Wait());
  EXPECT_TRUE(rig.link->status().error.ends_with("with the key other"));
  EXPECT_FALSE(CheckCutOver({rig.link->status()}, true).ok());
  rig.world.source.Run({"SET", "a", "1"});
  rig.Settle();
  EXPECT_TRUE(rig.Wait() && rig.IsEqual());
}

TEST(FollowTest, TellsOwnWritesFromFollowedKeys) {
  for (const char* write : {"SET a mine", "SET c mine", "DEL a"}) {
    Rig rig;
    rig.world.source.Run({"MSET", "a", "1", "b", "1"});
    EXPECT_FALSE(rig.HasOwnWrites());
    rig.Settle();
    EXPECT_FALSE(rig.HasOwnWrites());
    for (const bool has_written : {false, true}) {
      if (has_written) rig.Ask(write);
      // An order that ends before its first sync leaves the answer as it is.
      for (int i = 0; i < 2; ++i, ++rig.order_id) {
        rig.Seal();
        EXPECT_EQ(rig.HasOwnWrites(), has_written) << write;
      }
    }
    rig.Ask("FLUSHALL");
    EXPECT_FALSE(rig.HasOwnWrites());
  }
}

TEST(FollowTest, KeepsAWriteThatComesAfterTheCheckUnlessToldToReplaceIt) {
  Rig rig;
  rig.world.settings.spares_own_writes = true;
  rig.Ask("SET a mine");
  rig.world.source.Run({"SET", "a", "theirs"});
  rig.Settle();
  EXPECT_EQ(rig.link->status().error, kHasOwnWrites);
  EXPECT_EQ(rig.Ask("GET a"), "\"mine\"");
  rig.world.settings.spares_own_writes = false;
  rig.link->Restart();
  EXPECT_FALSE(CheckCutOver({rig.link->status()}, true).ok());
  rig.link->SetSource({"source", 1});
  rig.Settle();
  EXPECT_TRUE(rig.Wait() && rig.IsEqual());
}

TEST(FollowTest, RefusesACutOverThatCouldLoseOrRepeatCommands) {
  Rig rig;
  const auto check = [&] { return CheckCutOver({rig.link->status()}, rig.world.all_are_up); };
  rig.world.all_are_up = false;
  EXPECT_TRUE(check().ok());  // no key has changed yet
  rig.Tick();
  while (rig.world.Deliver()) {
  }
  EXPECT_TRUE(check().message().starts_with("The full sync"));
  rig.Settle();
  EXPECT_TRUE(check().message().starts_with("A member is down"));
  rig.world.all_are_up = true;
  EXPECT_TRUE(check().message().starts_with("The copy is not verified"));
  rig.Settle();
  rig.world.BreakWires();
  EXPECT_TRUE(check().ok());  // the source may be lost for good
  EXPECT_FALSE(CheckCutOver({rig.link->status(), rig.fresh}, true).ok());
  rig.world.source.Emit({"SWAPDB", "0", "1"});
  rig.Settle();
  EXPECT_EQ(check().message(), "A link has halted: cannot apply the command SWAPDB 0");
}

TEST(FollowTest, OnlyTheSourceExpiresKeysUntilTheCutOver) {
  Rig rig;
  rig.Settle();
  rig.world.source.Emit({"SET", "a", "5", "PX", "100"});
  ASSERT_TRUE(rig.Wait());
  rig.world.cluster.keys.Advance(200);
  EXPECT_EQ(rig.Ask("GET a"), "(nil)");
  rig.Purge("a");
  rig.world.source.Emit({"INCR", "a"});
  rig.world.source.Emit({"PEXPIRE", "a", "100"});
  ASSERT_TRUE(rig.Wait());
  EXPECT_EQ(rig.Ask("GET a"), "\"6\"");
  rig.Seal();
  rig.world.cluster.keys.Advance(200);
  EXPECT_EQ(rig.Purge("a"), ":1\r\n");
}

TEST(FollowTest, NodeThatMissesTheCutOverChangesNothing) {
  Rig rig;
  rig.world.source.Run({"SET", "a", "source"});
  rig.Settle();
  rig.Seal();
  rig.Ask("FLUSHALL");
  rig.Ask("SET a client");
  rig.world.source.Run({"FLUSHALL"});
  rig.Settle();
  EXPECT_TRUE(rig.link->is_halted());
  rig.Start(rig.fresh);
  rig.Settle();
  EXPECT_TRUE(rig.link->is_halted());
  EXPECT_EQ(rig.Ask("GET a"), "\"client\"");
}

TEST(FollowTest, PausedNodeStartsItsJobAgain) {
  Rig rig;
  rig.Settle();
  rig.world.cluster.pause_ms = 5000;
  rig.world.source.Run({"INCR", "a"});
  EXPECT_FALSE(rig.Wait());
  EXPECT_EQ(rig.Ask("GET a"), "(nil)");
  rig.Settle();
  EXPECT_TRUE(rig.Wait() && rig.IsEqual());
}

TEST(FollowTest, SyncsAgainIfAReturningNodeHasAppliedACommandAlone) {
  Rig rig;
  rig.world.all_are_up = false;
  rig.Settle();
  rig.world.source.Run({"SET", "a", "1"});
  EXPECT_FALSE(rig.Wait());
  EXPECT_TRUE(rig.IsEqual());
  rig.world.cluster.keys.ApplyConcurrentSet(8, "a", "late", 100);
  rig.world.cluster.keys.SlotOfKey("a").Apply(
      *types::TestSlot(9, SlotOf("a")).Run([](storage::Transaction& t) {
        commands::WriteBookmark(&t, {{kOrderId, 1}, 1});
      }));
  rig.world.all_are_up = true;
  rig.Settle();
  EXPECT_TRUE(rig.Wait() && rig.IsEqual());
  EXPECT_EQ(rig.world.syncs, 2U);
}

TEST(FollowTest, ChecksASlotAgainAfterAnUnknownOutcome) {
  Rig rig;
  rig.Settle();
  rig.world.cluster.pause_ms = 5000;
  rig.world.source.Run({"INCR", "a"});
  EXPECT_FALSE(rig.Wait());
  rig.Tick();
  EXPECT_FALSE(rig.Wait());
  EXPECT_TRUE(rig.IsEqual());
  rig.Settle();
  EXPECT_TRUE(rig.Wait());
}

TEST(FollowTest, ContinuesAtAPromotedReplicaOnlyIfItKnowsWhatWasApplied) {
  Rig rig;
  rig.Settle();
  rig.world.source.id[0] = 'b';
  rig.link->SetSource({"replica", 1});
  rig.Settle();
  EXPECT_EQ(rig.world.syncs, 1U);
  rig.Start(rig.link->status());
  rig.world.source.id[0] = 'c';
  rig.Settle();
  EXPECT_EQ(rig.world.syncs, 2U);
}

TEST(FollowTest, StopsReadingWhileTheClusterIsSlow) {
  Rig rig;
  rig.Settle();
  for (int i = 0; i < 300; ++i) rig.world.source.Run({"INCR", "a"});
  while (rig.world.Deliver()) {
  }
  EXPECT_LT(rig.link->status().read_offset, rig.world.source.stream.size() / 4);
  EXPECT_TRUE(rig.Wait() && rig.IsEqual());
}

TEST(FollowTest, FindsTheMastersOfACluster) {
  const auto range = [](const std::string& first, const std::string& last, const std::string& host) {
    return "*3\r\n:" + first + "\r\n:" + last + "\r\n*2\r\n+" + host + "\r\n:1\r\n";
  };
  const std::string most = range("10", "19", "") + range("0", "4", "x") + range("5", "9", "x");
  const Masters expected = {{{{0, 9}, {20, 16383}}, {"x", 1}}, {{{10, 19}}, {"asked", 1}}};
  EXPECT_EQ(*ParseClusterSlots("*4\r\n" + most + range("20", "16383", "x"), {"asked", 2}), expected);
  for (const std::string& last : Words{range("21", "16383", "x"), range("20", "16384", "x"), ":1\r\n"})
    EXPECT_FALSE(ParseClusterSlots("*4\r\n" + most + last, {}).ok()) << last;
}

TEST(FollowTest, OnlyOneNodeOfTheMajorityLinks) {
  FollowWorld world;
  Follower follower(&world);
  replication::ClusterView view;
  view.self = NodeId{2};
  for (uint64_t id = 1; id <= 4; ++id) view.members.emplace_back().id = NodeId{id};
  const Order order{kOrderId, {"source", 1}, {5, NodeId{4}}};
  const auto links = [&](uint64_t linking, std::initializer_list<uint64_t> alive) {
    view.alive.clear();
    for (const uint64_t id : alive) view.alive.insert(NodeId{id});
    Report stored{kOrderId, 5, NodeId{linking}};
    for (int i = 0; i < 30; ++i, world.now_us += 100'000)
      stored = follower.Tick(view, order, stored).value_or(stored);
    return world.open_wires() > 0;
  };
  EXPECT_FALSE(links(4, {2, 3, 4}));
  EXPECT_FALSE(links(4, {1, 2, 3}));
  EXPECT_TRUE(links(1, {2, 3, 4}));
  EXPECT_FALSE(links(2, {2, 3}));
  EXPECT_TRUE(links(2, {1, 2, 3, 4}));
  EXPECT_FALSE(links(3, {1, 2, 3, 4}));
}

TEST(FollowTest, CatalogKeepsReportsAndPrefersCommandsToTheDirective) {
  Rig rig;
  rig.Settle();
  const Report report{kOrderId, 5, NodeId{3}, "why", {rig.link->status()}};
  const replication::Catalog empty;
  const auto catalog = empty.Merge(empty.Stamp(
      {PutReport(report), PutOrder({kOrderId}), PutOrder({Order::kOfDirective, {"old", 1}, {}, true})},
      NodeId{1}, 1));
  EXPECT_FALSE(ReadOrder(*catalog).is_active());
  EXPECT_FALSE(ReadOrder(*catalog).spares_own_writes);
  const auto careful = empty.Stamp({PutOrder({.id = kOrderId, .spares_own_writes = true})}, NodeId{1}, 1);
  EXPECT_TRUE(ReadOrder(*empty.Merge(careful)).spares_own_writes);
  EXPECT_EQ(ReadReport(*catalog, {kOrderId}), report);
  EXPECT_TRUE(ReadReport(*catalog, {kOrderId + 1}).links.empty());
}

}  // namespace
}  // namespace orrery::server::follow
