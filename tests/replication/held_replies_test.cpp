#include "replication/coordinator/held_replies.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "replication/test_net.h"

namespace orrery::replication {
namespace {

/// Node 1 holds replies from node 2. The fixture records what node 1 sends.
class HeldRepliesTest : public testing::Test, private runtime::Transport {
 protected:
  HeldRepliesTest() {
    context_.outbox = &outbox_;
    net_.LinkAll();
  }
  void Send(NodeId /*peer*/, std::string frame) override { frames_.push_back(std::move(frame)); }

  causality::EventPtr Made(const std::string& value) { return net_.node(2).Set(slot_, "k", value); }
  void Arrive(const causality::EventPtr& event) {
    net_.node(1).catch_up.OnEvent(maker_, EventMessage{0, event});
  }
  void Add(uint64_t request_id, const causality::Dot& after) {
    held_.Add(slot_, request_id, maker_, after, {Outcome::kReply, "+OK\r\n"});
  }
  void Tick() {
    held_.OnTick([this](uint64_t request_id) { return request_id != forgotten_; });
  }
  std::vector<CommitAskMessage> Asked() {
    outbox_.FlushNow(0, 0);
    std::vector<CommitAskMessage> asked;
    for (const std::string& frame : frames_) {
      FrameReader reader(frame);
      for (Message message; reader.Next(&message);) {
        if (const auto* ask = std::get_if<CommitAskMessage>(&message)) asked.push_back(*ask);
      }
    }
    frames_.clear();
    return asked;
  }

  TestNet net_{3};
  ShardContext& context_ = net_.node(1).context;
  Outbox outbox_{this};
  const SlotId slot_ = net_.SlotOf(1, true);
  const NodeId maker_{2};
  HeldReplies held_{&context_};
  uint64_t forgotten_ = 0;
  std::vector<std::string> frames_;
  std::vector<uint64_t> released_;
  const HeldReplies::Release release_ = [this](uint64_t request_id, const Response& response) {
    EXPECT_EQ(response.reply, "+OK\r\n");
    EXPECT_EQ(response.after, 0u);
    released_.push_back(request_id);
  };
};

TEST_F(HeldRepliesTest, ReleasesAReplyWhenItsEventIsCommitted) {
  const auto event = Made("v");
  Arrive(event);
  Add(7, event->dot);
  EXPECT_TRUE(released_.empty());
  held_.AfterCommit({slot_}, release_);
  EXPECT_EQ(released_, std::vector<uint64_t>{7});
  EXPECT_EQ(context_.stats.replies_held, 1u);
}

TEST_F(HeldRepliesTest, AReplyThatOvertookItsEventWaitsForIt) {
  const auto first = Made("1");
  const auto second = Made("2");
  Add(7, first->dot);
  Add(8, second->dot);
  held_.AfterCommit({}, release_);
  Arrive(first);
  held_.AfterCommit({slot_}, release_);
  EXPECT_EQ(released_, std::vector<uint64_t>{7});
  held_.AfterCommit({}, release_);
  Arrive(second);
  held_.AfterCommit({slot_}, release_);
  EXPECT_EQ(released_, (std::vector<uint64_t>{7, 8}));
  Tick();
  Tick();
  EXPECT_TRUE(Asked().empty());
}

TEST_F(HeldRepliesTest, AsksTheCoordinatorAboutAMissingEvent) {
  const auto first = Made("1");
  const auto second = Made("2");
  Add(7, first->dot);
  Add(8, second->dot);
  held_.AfterCommit({}, release_);
  Tick();
  EXPECT_TRUE(Asked().empty()) << "it may be on its way";
  Tick();
  const auto asked = Asked();
  ASSERT_EQ(asked.size(), 1u) << "one question covers both";
  EXPECT_EQ(asked[0].slot, slot_);
  EXPECT_EQ(asked[0].upto, second->dot);
  held_.OnCommitTell({slot_, {{maker_, 99}, 5}}, release_);
  EXPECT_TRUE(released_.empty()) << "the event belongs to another incarnation";
  held_.OnCommitTell({slot_, first->dot}, release_);
  EXPECT_EQ(released_, std::vector<uint64_t>{7});
  Tick();
  EXPECT_EQ(Asked().size(), 1u);
}

TEST_F(HeldRepliesTest, DropsRepliesOfEndedRequests) {
  const auto event = Made("v");
  Add(7, event->dot);
  held_.AfterCommit({}, release_);
  forgotten_ = 7;
  Tick();
  Tick();
  EXPECT_TRUE(Asked().empty());
  Arrive(event);
  held_.AfterCommit({slot_}, release_);
  EXPECT_TRUE(released_.empty());
}

}  // namespace
}  // namespace orrery::replication
