#include "server/clients/loop_window.h"

#include <gtest/gtest.h>

#include "server/clients/reply_guess.h"

namespace orrery::server {
namespace {

class LoopWindowTest : public testing::Test {
 protected:
  using Load = LoopWindow::Load;
  static constexpr RequestSize kSmall = {.bytes = 50, .words = 3};
  static constexpr RequestSize kHuge = {.bytes = size_t{100} << 20, .words = 3};
  static constexpr uint64_t kSecond = 1'000'000;

  Load HugeIn(SlotId slot) const { return {huge_.weight, huge_.turn_weight, slot}; }
  /// Starts huge commands in the slots from 1 on, until no turn is free. Returns their number.
  int TakeAllTurns(uint64_t now_us) {
    window_.Age(now_us);
    SlotId count = 0;
    while (lines_.IsTurnFree(count + 1)) window_.OnStart(HugeIn(++count), now_us);
    return count;
  }

  const Load huge_ = Load::Of(kHuge, 0, 0);
  LoopWindow window_;
  TurnLines& lines_ = window_.LinesFor(huge_);
};

TEST_F(LoopWindowTest, BytesWordsAndRepliesMakeACommandLarge) {
  EXPECT_EQ(Load::Of(kSmall, 100, 0).turn_weight, 0);
  EXPECT_GT(Load::Of({.bytes = 50'000, .words = 3}, 0, 0).turn_weight, 0);
  EXPECT_GT(Load::Of({.bytes = 5000, .words = 500}, 0, 0).turn_weight, 0);
  EXPECT_GT(Load::Of(kSmall, 50'000, 0).turn_weight, 0);
}

TEST_F(LoopWindowTest, OneClientCannotTakeAllTurns) {
  for (size_t i = 0; i < 10; ++i) window_.OnStart(Load::Of(kHuge, 0, i * huge_.weight), kSecond);
  EXPECT_EQ(TakeAllTurns(kSecond), 3);
}

TEST_F(LoopWindowTest, CrowdedLoopLeavesEachClientAShortPipeline) {
  const Load small = Load::Of(kSmall, 0, 0);
  window_.OnStart(huge_, kSecond);
  EXPECT_TRUE(window_.HasRoom(15 * small.weight));
  EXPECT_FALSE(window_.HasRoom(30 * small.weight));
  EXPECT_FALSE(window_.IsHalfFree(15 * small.weight));
  EXPECT_TRUE(window_.IsHalfFree(0));
  window_.OnEnd(huge_, kSecond, kSecond);
  EXPECT_TRUE(window_.HasRoom(1000 * small.weight));
}

TEST_F(LoopWindowTest, LinesAlternateAndNobodyPassesThem) {
  EXPECT_EQ(TakeAllTurns(kSecond), 4);
  lines_.Join(10, 7);
  lines_.Join(10, 5);
  lines_.Join(20, 6);
  EXPECT_EQ(window_.NextTurn(), std::nullopt);
  window_.OnEnd(HugeIn(1), kSecond, kSecond);
  EXPECT_FALSE(lines_.IsTurnFree(30));
  for (const uint64_t client : {7, 6, 5}) EXPECT_EQ(window_.NextTurn(), client);
  EXPECT_TRUE(lines_.IsTurnFree(30));
}

TEST_F(LoopWindowTest, SmallerCommandsDoNotWaitBehindHugeOnes) {
  EXPECT_EQ(TakeAllTurns(kSecond), 4);
  for (const size_t bytes : {40'000, 200'000})
    EXPECT_TRUE(window_.LinesFor(Load::Of({bytes, 3}, 0, 0)).IsTurnFree(1));
}

TEST_F(LoopWindowTest, TransactionsHaveTheirOwnTurnsAndNeedThemOnlyForBytes) {
  EXPECT_EQ(TakeAllTurns(kSecond), 4);
  EXPECT_TRUE(window_.LinesFor(Load::Of(kHuge, 0, 0, /*is_transaction=*/true)).IsTurnFree(1));
  EXPECT_FALSE(Load::Of({.bytes = 5000, .words = 500}, 0, 0, /*is_transaction=*/true).needs_turn());
}

TEST_F(LoopWindowTest, HeldSlotLeavesTurnsToOthers) {
  constexpr SlotId kHeld = 99;
  while (lines_.IsTurnFree(kHeld)) window_.OnStart(HugeIn(kHeld), kSecond);
  lines_.Join(kHeld, 7);
  EXPECT_EQ(window_.NextTurn(), std::nullopt);
  EXPECT_EQ(TakeAllTurns(kSecond), 2);
}

TEST_F(LoopWindowTest, StuckCommandsStopCountingAndFreeNoTurnAtTheirEnd) {
  EXPECT_EQ(TakeAllTurns(kSecond), 4);
  EXPECT_EQ(TakeAllTurns(kSecond * 13 / 10), 0);
  EXPECT_EQ(TakeAllTurns(kSecond * 16 / 10), 4);
  window_.OnEnd(HugeIn(1), kSecond, kSecond * 17 / 10);
  EXPECT_FALSE(lines_.IsTurnFree(1));
}

TEST_F(LoopWindowTest, SlowCommandsGoOnCountingOnceThatIsUsual) {
  EXPECT_EQ(TakeAllTurns(kSecond), 4);
  for (SlotId slot = 1; slot <= 4; ++slot) window_.OnEnd(HugeIn(slot), kSecond, 2 * kSecond);
  EXPECT_EQ(TakeAllTurns(2 * kSecond), 4);
  for (uint64_t tenths = 21; tenths < 40; ++tenths) EXPECT_EQ(TakeAllTurns(kSecond * tenths / 10), 0);
}

TEST(ReplyGuessTest, FollowsTheRecentRepliesOfEachCommand) {
  ReplySizes first_replies;
  ReplyGuess guess(&first_replies);
  guess.OnReply(1, 80'000);
  guess.OnReply(2, 10);
  EXPECT_EQ(guess.BytesFor(1), 80'000);
  EXPECT_EQ(guess.BytesFor(2), 10);
  EXPECT_EQ(guess.BytesFor(3), 0);
  guess.OnReply(1, 0);
  EXPECT_EQ(guess.BytesFor(1), 70'000);
  guess.OnReply(2, 500'000'000);
  EXPECT_GT(guess.BytesFor(2), 100'000);
  for (int i = 0; i < 12; ++i) guess.OnReply(2, 10);
  EXPECT_LT(guess.BytesFor(2), LoopWindow::kLargeWeight);
}

TEST(ReplyGuessTest, NewClientIsLikeOtherNewClients) {
  ReplySizes first_replies;
  ReplyGuess old_client(&first_replies);
  old_client.OnReply(1, 0);
  old_client.OnReply(1, 80'000);
  EXPECT_EQ(ReplyGuess(&first_replies).BytesFor(1), 0);
  ReplyGuess(&first_replies).OnReply(1, 800'000);
  EXPECT_EQ(ReplyGuess(&first_replies).BytesFor(1), 100'000);
  EXPECT_EQ(old_client.BytesFor(1), 10'000);
}

}  // namespace
}  // namespace orrery::server
