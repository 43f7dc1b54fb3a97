// The promises of docs/internals/features.md.

#include <gtest/gtest.h>

#include <optional>

#include "replication/catalog/catalog_format.h"
#include "replication/control_net.h"

namespace orrery::replication {
namespace {

class CatalogNet : public ControlNet {
 public:
  using Answer = std::shared_ptr<std::optional<StatusCode>>;

  /// A cluster of `members` nodes. The newcomers have no links yet.
  explicit CatalogNet(size_t members, size_t newcomers = 0,
                      size_t bytes_max = ClusterOptions().catalog_bytes_max)
      : ControlNet(members + newcomers, [=](size_t number, ClusterOptions* options) {
          if (number > members) options->seeds = kOtherSeeds;
          options->catalog_bytes_max = bytes_max;
        }) {
    Gather(this, members);
  }

  Answer Apply(size_t number, std::vector<CatalogChange> changes) {
    auto answer = std::make_shared<std::optional<StatusCode>>();
    control(number).ChangeCatalog(std::move(changes), [answer](const Status& status) {
      EXPECT_FALSE(answer->has_value());
      *answer = status.code();
    });
    Settle();
    return answer;
  }
  Answer Put(size_t number, const std::string& name, const std::string& value) {
    return Apply(number, {CatalogChange::Put(name, value)});
  }
  std::string Get(size_t number, const std::string& name) {
    const auto entry = node(number).visible->Find(name);
    return entry ? entry->value : "none";
  }
  bool Serves(size_t number) {
    return control(number).view()->is_compared && control(number).view()->WhyNothingIsServed() == nullptr;
  }
  void Heal() {
    LinkAll();
    Settle();
  }
  void LoseFetchedEntries() {
    loses = [](const Sent& sent) { return sent.bytes.starts_with("\x07\x03"); };
  }
};

TEST(ClusterCatalogTest, AChangeEndsWhenAllLoopsOfAllMembersSeeIt) {
  CheckRule("catalog-acknowledged-before-visible", [] {
    CatalogNet net(3);
    for (size_t busy : {1, 3}) {
      net.node(busy).loops_busy = true;
      const auto answer = net.Put(1, "a", std::to_string(busy));
      EXPECT_FALSE(answer->has_value());
      net.node(busy).loops_busy = false;
      net.Settle();
      EXPECT_EQ(*answer, StatusCode::kOk);
      for (size_t i = 1; i <= 3; ++i) EXPECT_EQ(net.Get(i, "a"), std::to_string(busy));
    }
  });
}

TEST(ClusterCatalogTest, WaitsASecondForASlowMemberButNotForADeadOne) {
  CatalogNet net(2);
  net.node(2).loops_busy = true;
  const auto slow = net.Put(1, "a", "1");
  net.Pass(900'000);
  EXPECT_FALSE(slow->has_value());
  net.Pass(100'000);
  EXPECT_EQ(*slow, StatusCode::kOk);
  const auto interrupted = net.Put(1, "a", "2");
  net.Unlink(1, 2);
  EXPECT_EQ(*net.Put(1, "a", "3"), StatusCode::kOk);
  net.Pass(100'000);
  EXPECT_EQ(*interrupted, StatusCode::kOk);
}

TEST(ClusterCatalogTest, ReportsWhyAChangeFails) {
  CatalogNet net(2, 1);
  EXPECT_EQ(*net.Apply(3, {CatalogChange::DeletePrefix("a")}), StatusCode::kUnavailable);
  net.node(1).commits = false;
  EXPECT_EQ(*net.Put(1, "a", "1"), StatusCode::kIoError);
  EXPECT_EQ(net.Get(2, "a"), "none");
}

TEST(ClusterCatalogTest, SurvivesAPowerCut) {
  CheckRule("catalog-not-synced", [] {
    CatalogNet net(2);
    net.Put(1, "a", "1");
    for (size_t i : {1, 2}) {
      net.LosePower(i);
      EXPECT_EQ(net.Get(i, "a"), "1");
    }
  });
}

TEST(ClusterCatalogTest, ALaterChangeWinsDespiteASlowerClock) {
  CheckRule("catalog-trusts-the-wall-clock", [] {
    CatalogNet net(2);
    net.node(2).clock.ahead_ms = 86'400'000;
    net.Put(2, "a", "earlier");
    net.Put(1, "a", "later");
    EXPECT_EQ(net.Get(2, "a"), "later");
  });
}

TEST(ClusterCatalogTest, AStartingNodeCatchesUpBeforeItsFirstChange) {
  CheckRule("catalog-changed-before-catching-up", [] {
    CatalogNet net(2);
    net.node(2).clock.ahead_ms = 86'400'000;
    net.Restart(1);
    net.Put(2, "a", "earlier");
    const auto answer = net.Put(1, "a", "later");
    net.Heal();
    EXPECT_EQ(*answer, StatusCode::kOk);
    EXPECT_EQ(net.Get(2, "a"), "later");
  });
}

void ExpectAnEmptyChangeToCatchUp() {
  CatalogNet net(3);
  net.loses = [](const ControlNet::Sent&) { return true; };
  net.Put(2, "a", "2");
  net.Put(3, "b", "3");
  net.loses = nullptr;
  net.node(1).loops_busy = true;
  std::string seen;
  net.control(1).ChangeCatalog({}, [&](const Status&) { seen = net.Get(1, "a") + net.Get(1, "b"); });
  net.Settle();
  net.node(1).loops_busy = false;
  net.Settle();
  EXPECT_EQ(seen, "23");
}

TEST(ClusterCatalogTest, AnEmptyChangeEndsWhenAllLoopsSeeWhatTheMembersHave) {
  CheckRule("catalog-caught-up-before-fetching", ExpectAnEmptyChangeToCatchUp);
  CheckRule("catalog-caught-up-before-visible", ExpectAnEmptyChangeToCatchUp);
}

TEST(ClusterCatalogTest, TheNewestChangeWinsAfterAPartition) {
  CheckRule("catalog-last-arrival-wins", [] {
    CatalogNet net(2);
    net.Unlink(1, 2);
    net.Put(2, "a", "old");
    net.Put(1, "b", "old");
    net.Advance(1000);
    net.Put(1, "a", "new");
    net.Apply(2, {CatalogChange::Delete("b")});
    net.Heal();
    for (size_t i : {1, 2}) EXPECT_EQ(net.Get(i, "a") + " " + net.Get(i, "b"), "new none");
  });
}

TEST(ClusterCatalogTest, APrefixDeletionBeatsOlderEntriesOfAnAbsentNodeAndFreesThem) {
  CheckRule("catalog-flush-spares-late-entries", [] {
    CatalogNet net(2);
    net.Unlink(1, 2);
    net.Put(2, "s/old", std::string(10'000, 'x'));
    net.Advance(1000);
    net.Apply(1, {CatalogChange::DeletePrefix("s/")});
    net.Advance(1000);
    net.Put(2, "s/new", "1");
    net.Heal();
    for (size_t i : {1, 2}) {
      EXPECT_EQ(net.Get(i, "s/new"), "1");
      EXPECT_LT(net.node(i).visible->bytes(), 1000u);
      EXPECT_FALSE(net.node(i).store->Get(storage::Table::kNode, "catalog/ns/old")->has_value());
    }
  });
}

TEST(ClusterCatalogTest, NewcomersServeOnlyWithTheCatalog) {
  CheckRule("served-without-the-catalog", [] {
    CatalogNet net(1, 2);
    net.Put(1, "a", "1");
    net.loses = [&](const ControlNet::Sent&) {
      for (size_t i : {2, 3}) EXPECT_TRUE(!net.Serves(i) || net.Get(i, "a") == "1") << i;
      return false;
    };
    net.Link(2, 3);  // node 3 hears of the cluster only through node 2
    net.Settle();
    net.Link(1, 2);
    net.Settle();
    EXPECT_TRUE(net.Serves(2));
    EXPECT_TRUE(net.Serves(3));
  });
}

TEST(ClusterCatalogTest, ARestartedNodeWaitsForTheCatalogButNotForever) {
  CatalogNet net(2);
  net.Restart(2);
  net.Put(1, "a", "1");
  net.LoseFetchedEntries();
  net.Heal();
  const auto caught_up = net.Apply(2, {});
  net.Pass(2'000'000);
  EXPECT_FALSE(net.Serves(2));
  EXPECT_FALSE(caught_up->has_value());
  net.Pass(3'000'000);
  EXPECT_TRUE(net.Serves(2));
  net.Pass(1'000'000);
  EXPECT_EQ(*caught_up, StatusCode::kOk);
}

TEST(ClusterCatalogTest, AsksAnotherMemberIfTheFirstOneDies) {
  CatalogNet net(3);
  net.Restart(3);
  net.Put(1, "a", "1");
  net.LoseFetchedEntries();
  net.Heal();
  net.loses = nullptr;
  net.Unlink(1, 3);
  EXPECT_FALSE(net.Serves(3));
  net.Settle();
  EXPECT_TRUE(net.Serves(3));
  EXPECT_EQ(net.Get(3, "a"), "1");
}

TEST(ClusterCatalogTest, GossipReachesAMemberThatThePushMissed) {
  CheckRule("catalog-not-gossiped", [] {
    CatalogNet net(3);
    net.Unlink(1, 3);
    net.Put(1, "a", "1");
    net.Pass(10'000'000);
    EXPECT_EQ(net.Get(3, "a"), "1");
  });
}

TEST(ClusterCatalogTest, TheSizeLimitRefusesOnlyGrowth) {
  CatalogNet net(2, 0, 3000);
  const std::string large(2000, 'x');
  net.Unlink(1, 2);
  net.Put(1, "a", large);
  net.Put(2, "b", large);
  EXPECT_EQ(*net.Apply(1, {CatalogChange::Put("c", ""), CatalogChange::Put("d", large)}), StatusCode::kFull);
  net.Heal();
  EXPECT_EQ(net.Get(1, "c"), "none");
  EXPECT_EQ(net.Get(1, "b"), large);
  EXPECT_EQ(*net.Put(1, "a", large), StatusCode::kOk);
  EXPECT_EQ(*net.Apply(1, {CatalogChange::Delete("e")}), StatusCode::kOk);
  EXPECT_EQ(*net.Apply(1, {CatalogChange::DeletePrefix(""), CatalogChange::Put("d", large)}),
            StatusCode::kOk);
}

TEST(ClusterCatalogTest, UsersAndSettingsHaveRoomInAFullCatalog) {
  CatalogNet net(1, 0, 4000);
  EXPECT_EQ(*net.Put(1, "script/a", std::string(3800, 'x')), StatusCode::kOk);
  EXPECT_EQ(*net.Put(1, "script/b", "x"), StatusCode::kFull);
  EXPECT_EQ(*net.Put(1, "library/b", "x"), StatusCode::kFull);
  EXPECT_EQ(*net.Put(1, "setting/a", "x"), StatusCode::kOk);
  EXPECT_EQ(*net.Put(1, "user/a", "x"), StatusCode::kOk);
  EXPECT_EQ(*net.Put(1, "user/b", std::string(1000, 'x')), StatusCode::kFull);
}

TEST(ClusterCatalogTest, TrafficGrowsOnlyWithTheEntriesThatAreMissing) {
  constexpr size_t kScripts = 10'000;
  CatalogNet net(2, 1);
  size_t bytes = 0;
  net.loses = [&](const ControlNet::Sent& sent) {
    bytes += sent.bytes.size();
    return false;
  };
  for (size_t i = 0; i < kScripts; ++i) net.Put(1, std::to_string(i), std::string(200, 'x'));
  EXPECT_LT(std::exchange(bytes, 0), kScripts * 300);
  net.Heal();
  EXPECT_LT(bytes, kScripts * 300);
  EXPECT_EQ(net.node(3).visible->List("").size(), kScripts);
}

std::string PushOf(const CatalogChange& second, uint64_t time = 2) {
  std::string bytes = "\x07\x04";
  Encoder out(&bytes);
  out.PutU64(time);
  EncodeCatalogEntries({MakeCatalogEntry(CatalogChange::Put("a", "1"), {1, NodeId{1}}),
                        MakeCatalogEntry(second, {time, NodeId{1}})},
                       &out);
  return bytes;
}

TEST(ClusterCatalogTest, IgnoresMalformedMessagesAsAWhole) {
  CatalogNet net(2);
  const std::string push = PushOf({});
  std::vector<std::string> malformed = {PushOf({CatalogChange::Kind{9}, "b", ""}),
                                        PushOf({CatalogChange::Kind::kDelete, "b", "value"}),
                                        PushOf({}, UINT64_MAX), "\x07\x09", "\x07\x02\xff\xff\xff\x7f"};
  for (const std::string& valid : {push, "\x07\x03" + push.substr(10), std::string("\x07\x01not ours"),
                                   std::string("\x07\x02\x01one hash")}) {
    for (size_t n = 0; n < valid.size(); ++n) malformed.push_back(valid.substr(0, n));
    malformed.push_back(valid + "x");
  }
  for (const std::string& bytes : malformed) net.control(1).OnMessage(net.node(2).id, bytes);
  EXPECT_EQ(net.control(1).catalog()->bytes(), 0u);
  EXPECT_EQ(net.on_the_way(), 0u);
  net.control(1).OnMessage(net.node(2).id, push);
  EXPECT_NE(net.control(1).catalog()->Find("a"), nullptr);
}

TEST(ClusterCatalogTest, IgnoresChangesFromStrangers) {
  CheckRule("catalog-shared-with-strangers", [] {
    CatalogNet net(1, 1);
    net.control(1).OnMessage(net.node(2).id, PushOf({}));
    net.Settle();
    EXPECT_EQ(net.Get(1, "a"), "none");
  });
}

// Each change writes a name of its own, which must survive, and two shared names, which must always agree.
TEST(ClusterCatalogTest, ConvergesDespiteLossPartitionsAndPowerCuts) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    runtime::SeededRandom random(seed);
    CatalogNet net(3);
    net.loses = [&](const ControlNet::Sent&) { return random.Below(5) == 0; };
    std::map<std::string, CatalogNet::Answer> answers;
    for (int step = 0; step < 200; ++step) {
      const size_t at = 1 + random.Below(3);
      const std::string name = std::to_string(step);
      net.node(at).clock.ahead_ms = random.Below(5000);
      answers[name] = net.Apply(at, {CatalogChange::DeletePrefix("f/"), CatalogChange::Put("f/a", name),
                                     CatalogChange::Put("f/b", name), CatalogChange::Put(name, "1")});
      random.Below(2) == 0 ? net.Link(at, 1 + at % 3) : net.Unlink(at, 1 + at % 3);
      if (random.Below(30) == 0) net.LosePower(at);
      net.Pass(100'000);
      for (size_t i = 1; i <= 3; ++i) ASSERT_EQ(net.Get(i, "f/a"), net.Get(i, "f/b"));
    }
    net.loses = nullptr;
    net.Heal();
    net.Pass(15'000'000);
    std::erase_if(answers, [](const auto& answer) { return *answer.second != StatusCode::kOk; });
    EXPECT_GT(answers.size(), 100u);
    for (const auto& [name, answer] : answers) EXPECT_EQ(net.Get(1, name), "1") << name;
    for (size_t i : {2, 3}) EXPECT_EQ(net.node(i).visible->digest(), net.node(1).visible->digest());
  }
}

}  // namespace
}  // namespace orrery::replication
