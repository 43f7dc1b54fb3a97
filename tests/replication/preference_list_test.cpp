#include "replication/coordinator/preference_list.h"

#include <gtest/gtest.h>

#include <vector>

#include "replication/test_net.h"

namespace orrery::replication {
namespace {

/// Six linked nodes and a slot with three homes, from the view of a node that is not a home.
class PreferenceListTest : public testing::Test {
 protected:
  PreferenceListTest() { net_.LinkAll(); }

  void Lose(NodeId node) { context_.linked.erase(node); }
  Participants Choose(const std::set<NodeId>& refused = {}) const {
    return ChooseParticipants(context_, slot_, refused);
  }

  TestNet net_{6};
  ShardContext& context_ = net_.node(1).context;
  const SlotId slot_ = net_.SlotOf(1, false);
  const std::vector<NodeId> homes_{context_.Homes(slot_).begin(), context_.Homes(slot_).end()};
  std::vector<NodeId> fallbacks_ = [this] {
    std::vector<NodeId> others = context_.Fallbacks(slot_);
    std::erase(others, context_.self.node);
    return others;
  }();
};

TEST_F(PreferenceListTest, HomesInReachTakePart) {
  const Participants all = Choose();
  ASSERT_EQ(all.others.size(), 3u);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(all.others[i], (Participant{homes_[i], homes_[i]}));
  EXPECT_FALSE(all.we_replace);
  EXPECT_EQ(CoordinatorInReach(context_, slot_), homes_[0]);
}

TEST_F(PreferenceListTest, FallbackReplacesAnAbsentHome) {
  Lose(homes_[0]);
  Lose(homes_[1]);
  const Participants now = Choose();
  EXPECT_EQ(now.we_replace, homes_[0]) << "we are a fallback that is in reach";
  EXPECT_EQ(now.others, (decltype(now.others){{homes_[2], homes_[2]}, {fallbacks_[0], homes_[1]}}));
  EXPECT_EQ(CoordinatorInReach(context_, slot_), homes_[2]);
}

TEST_F(PreferenceListTest, SkipsAFallbackThatRefusedHints) {
  Lose(homes_[0]);
  Lose(homes_[1]);
  EXPECT_EQ(Choose({fallbacks_[0]}).others.back(), (Participant{fallbacks_[1], homes_[1]}));
}

TEST_F(PreferenceListTest, IsShortWhenTooFewAreInReach) {
  for (NodeId node : homes_) Lose(node);
  for (NodeId node : fallbacks_) Lose(node);
  const Participants alone = Choose();
  EXPECT_TRUE(alone.others.empty());
  EXPECT_EQ(alone.count(), 1u);
  EXPECT_EQ(CoordinatorInReach(context_, slot_), context_.self.node);
}

TEST(ParticipantsTest, AnyNodeThatLeavesItsPartIsALoss) {
  const Participant home{NodeId{1}, NodeId{1}}, other{NodeId{2}, NodeId{2}};
  const Participant fallback{NodeId{3}, home.node}, pending{home.node, home.node, true};
  const auto loses = [](std::initializer_list<Participant> before, std::initializer_list<Participant> after) {
    Participants earlier, later;
    earlier.others = before;
    later.others = after;
    return !later.HasLostNoneOf(earlier);
  };
  EXPECT_FALSE(loses({other}, {home, other}));
  EXPECT_FALSE(loses({other}, {other, fallback}));
  EXPECT_FALSE(loses({pending}, {home}));
  EXPECT_TRUE(loses({home}, {pending}));
  EXPECT_TRUE(loses({home, other}, {other}));
  EXPECT_TRUE(loses({other}, {home}));
  // The fallback may still have hints, and may take them to another side of a partition.
  EXPECT_TRUE(loses({other, fallback}, {home, other}));

  Participants as_a_home;
  as_a_home.we_are_home = true;
  EXPECT_FALSE(as_a_home.HasLostNoneOf({}));
}

}  // namespace
}  // namespace orrery::replication
