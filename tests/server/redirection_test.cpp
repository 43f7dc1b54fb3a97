#include "server/faces/redirection.h"

#include <gtest/gtest.h>

#include "orrery/commands/command_table.h"
#include "server/faces/cluster_map.h"
#include "server/fake_node.h"
#include "server/health/client_address.h"
#include "server/test_server.h"

namespace orrery::server {
namespace {

using replication::Redirects;

const std::string kLeaves = "CLUSTERDOWN this node is about to leave the cluster";
const std::string kHasLeft = "CLUSTERDOWN this node was removed from the cluster";
const Caller kPlain;
const Caller kCluster{{}, /*is_cluster_client=*/true};

std::string Instead(const FakeNode& node, const std::vector<std::string_view>& args,
                    const Caller& caller = kPlain) {
  const auto found = commands::CommandTable::Get().Resolve(args);
  EXPECT_TRUE(found) << args[0];
  return ErrorInstead(node, Config(), *found.command, args, caller);
}

/// The first member, without slots; the others have them all.
struct LeavingNode : FakeNode {
  explicit LeavingNode(Redirects redirects) : FakeNode(nullptr) {
    Change([redirects](replication::ClusterView* view) {
      view->ring =
          std::make_shared<ring::Ring>(ring::Ring::Build({{NodeId{2}, 1, "", 0}, {NodeId{3}, 1, "", 0}}, 3));
      view->redirects = redirects;
      view->is_draining = redirects == Redirects::kAll;
    });
  }
  void HasLeft(std::set<NodeId> serving) {
    Change([&](replication::ClusterView* view) {
      view->is_draining = false;
      view->is_removed = true;
      view->alive = {kSelf};
      view->serving = std::move(serving);
      std::erase_if(view->members, [](const membership::Member& member) { return member.id == kSelf; });
    });
  }
  std::string Moved(std::string_view key) const {
    const SlotId slot = SlotOf(key);
    return "MOVED " + std::to_string(slot) + " " + ClientAddress(*View()->Find(HomesOf(slot)[0]));
  }
};

TEST(RedirectionTest, AMemberRunsWhateverItIsAsked) {
  FakeNode node(nullptr);
  EXPECT_EQ(Instead(node, {"get", "k"}, kCluster), "");
}

TEST(RedirectionTest, WhoKnowsSlotsIsSentAwayFirst) {
  LeavingNode node(Redirects::kClusterClients);
  EXPECT_EQ(Instead(node, {"get", "k"}, kCluster), node.Moved("k"));
  EXPECT_EQ(Instead(node, {"mset", "{k}a", "1", "{k}b", "2"}, kCluster), node.Moved("k"));
  EXPECT_EQ(Instead(node, {"get", "k"}), "");
  // No member has the whole answer to these, and this node can still gather it.
  EXPECT_EQ(Instead(node, {"dbsize"}, kCluster), "");
  EXPECT_EQ(Instead(node, {"mget", "a", "b"}, kCluster), "");
}

TEST(RedirectionTest, EveryClientIsEventuallyRedirectedOrRefused) {
  LeavingNode node(Redirects::kAll);
  EXPECT_EQ(Instead(node, {"get", "k"}), node.Moved("k"));
  EXPECT_EQ(Instead(node, {"blpop", "k", "0"}), node.Moved("k"));
  EXPECT_EQ(Instead(node, {"dbsize"}), kLeaves);
  EXPECT_EQ(Instead(node, {"mget", "a", "b"}), kLeaves);
  EXPECT_EQ(Instead(node, {"get", "k"}, {{.db = 1}}), kLeaves)
      << "no client of Redis Cluster uses another database";
  EXPECT_EQ(Instead(node, {"object", "help"}), "");
}

TEST(RedirectionTest, ThePortOfASingleRedisNeverRedirects) {
  for (const Face face : {Face::kSingle, Face::kStandalone}) {
    EXPECT_EQ(Instead(LeavingNode(Redirects::kClusterClients), {"get", "k"}, {{}, true, face}), "");
    EXPECT_EQ(Instead(LeavingNode(Redirects::kAll), {"get", "k"}, {{}, true, face}), kLeaves);
  }
}

TEST(RedirectionTest, ANodeThatHasLeftNamesWhoServes) {
  LeavingNode node(Redirects::kAll);
  node.HasLeft({NodeId{3}});
  for (const std::string_view key : {"a", "b", "c", "d"})
    EXPECT_EQ(Instead(node, {"get", key}), "MOVED " + std::to_string(SlotOf(key)) + " 127.0.0.1:7003");
  EXPECT_EQ(Instead(node, {"dbsize"}), kHasLeft);
  node.HasLeft({});
  EXPECT_EQ(Instead(node, {"get", "k"}), kHasLeft);
}

TEST(RedirectionTest, WhoWaitsForAKeyIsToldToWaitElsewhere) {
  LeavingNode node(Redirects::kAll);
  WaitingCalls calls;
  std::vector<Caller> callers(100);
  std::vector<std::string> errors;
  for (Caller& caller : callers) {
    caller.blocked = std::make_shared<commands::BlockedCall>();
    caller.blocked->OnUnblock([&](commands::BlockedCall::End end) {
      EXPECT_EQ(end, commands::BlockedCall::End::kError);
      errors.emplace_back(caller.blocked->error());
    });
    const std::vector<std::string_view> args = {"blpop", "k", "0"};
    calls.Add(*commands::CommandTable::Get().Resolve(args).command, args, caller);
  }
  callers.resize(99);
  calls.SendAway(node, Config());
  EXPECT_EQ(errors, std::vector<std::string>(99, node.Moved("k")));
}

TEST(RedirectionTest, AClientThatAsksForTheMapOfSlotsKnowsThem) {
  for (const char* command :
       {"cluster slots", "cluster shards", "cluster nodes", "readonly", "readwrite", "asking"}) {
    TestServer server("", 1);
    TestClient client(server.port());
    const auto is_cluster_client = [&] {
      client.Ask("get k");
      bool knows = false;
      server.OnEveryLoop([&](size_t i) { knows = server.runners[i]->last_caller.is_cluster_client; });
      return knows;
    };
    client.Ask("cluster info");
    EXPECT_FALSE(is_cluster_client());
    client.Send(TestClient::Encode(command));
    client.ReadReply();
    EXPECT_TRUE(is_cluster_client()) << command;
    client.Ask("reset");
    EXPECT_FALSE(is_cluster_client());
  }
}

}  // namespace
}  // namespace orrery::server
