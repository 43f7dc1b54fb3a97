#include "server/health/succession.h"

#include <gtest/gtest.h>

#include <map>

namespace orrery::server {
namespace {

/// The members a, b and c, with the ids 1 to 3. All live members see the same.
class SuccessionTest : public testing::Test {
 protected:
  SuccessionTest() {
    for (const char* name : {"a", "b", "c"}) Join(name);
  }

  /// Returns the id of the member that it replaces, or 0.
  uint64_t Join(const std::string& name) {
    const NodeId id{view_.members.size() + 1};
    view_.members.emplace_back().id = id;
    view_.alive.insert(id);
    names_[id.value] = name;
    return Act(id.value);
  }

  void Die(uint64_t node) { view_.alive.erase(NodeId{node}); }

  /// Takes steps until the node has nothing to announce. `doubter` finds no member down.
  uint64_t Act(uint64_t node, uint64_t doubter = 0) {
    view_.self = NodeId{node};
    view_.found_down.clear();
    for (const membership::Member& member : view_.members) {
      if (view_.IsAlive(member.id)) continue;
      view_.found_down[member.id] = view_.alive;
      view_.found_down[member.id].erase(NodeId{doubter});
    }
    while (true) {
      const SuccessionStep step = NextSuccessionStep(names_[node], view_, *catalog_);
      if (!step.announce) return step.replace.value;
      catalog_ = catalog_->Merge(catalog_->Stamp({*step.announce}, view_.self, 1));
    }
  }

  replication::ClusterView view_;
  replication::CatalogPtr catalog_ = std::make_shared<const replication::Catalog>();
  std::map<uint64_t, std::string> names_;
};

TEST_F(SuccessionTest, ReplacesOnlyTheDeadMemberOfItsName) {
  Die(1);
  EXPECT_EQ(Join("d"), 0U);
  EXPECT_EQ(Join("a"), 1U);
}

TEST_F(SuccessionTest, WaitsWhileAnotherMemberReachesIt) {
  Die(1);
  Join("a");
  EXPECT_EQ(Act(4, /*doubter=*/2), 0U);
}

TEST_F(SuccessionTest, WaitsForAnAbsentMemberUnlessThatHasASuccessor) {
  Die(1);
  Die(2);
  EXPECT_EQ(Join("a"), 0U);
  EXPECT_EQ(Join("b"), 2U);
  EXPECT_EQ(Act(4), 1U);
}

TEST_F(SuccessionTest, NamesakesThatHaveMetNeverReplaceEachOther) {
  EXPECT_EQ(Join("a"), 0U);
  Die(1);
  EXPECT_EQ(Act(4), 0U);
  view_.alive.insert(NodeId{1});
  Die(4);
  EXPECT_EQ(Act(1), 0U);
}

TEST_F(SuccessionTest, ARenamedMemberReplacesNobody) {
  Die(1);
  names_[2] = "a";
  EXPECT_EQ(Act(2), 0U);
}

}  // namespace
}  // namespace orrery::server
