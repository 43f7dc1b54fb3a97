#include "orrery/base/slot.h"

#include <gtest/gtest.h>

namespace orrery {
namespace {

TEST(SlotTest, Crc16MatchesTheCheckValueOfTheSpecification) {
  EXPECT_EQ(Crc16("123456789"), 0x31c3);
}

TEST(SlotTest, MatchesSlotsThatRedisComputes) {
  EXPECT_EQ(SlotOf("foo"), 12182);
  EXPECT_EQ(SlotOf("bar"), 5061);
  EXPECT_EQ(SlotOf("hello"), 866);
}

TEST(SlotTest, HashesOnlyTheTag) {
  EXPECT_EQ(SlotOf("{user1000}.following"), SlotOf("{user1000}.followers"));
  EXPECT_EQ(HashTag("foo{}{bar}"), "foo{}{bar}");
  EXPECT_EQ(HashTag("foo{{bar}}zap"), "{bar");
  EXPECT_EQ(HashTag("foo{bar}{zap}"), "bar");
  EXPECT_EQ(HashTag("foo{bar"), "foo{bar");
}

TEST(SlotTest, PatternHasASlotOnlyIfAllItsKeysHaveOneTag) {
  for (const char* pattern : {"{a}", "{a}*", "app:{a}:[0-9]?", "}{a}{b}*"})
    EXPECT_EQ(SlotOfPattern(pattern), SlotOf("a")) << pattern;
  for (const char* pattern : {"", "a*", "*{a}", "?{a}", "{a*}", "{[ab]}", "{\\a}", "{}{a}*", "{a"})
    EXPECT_EQ(SlotOfPattern(pattern), std::nullopt) << pattern;
}

TEST(SlotTest, FinderAgreesWithSlotOfWhateverKeyCameBefore) {
  const std::string_view keys[] = {"",   "a",    "ab",      "{a}", "{a}b",  "{ab}",
                                   "{a", "x{a}", "x{a}{b}", "{}",  "{}{a}", "{{a}}"};
  for (const std::string_view before : keys) {
    for (const std::string_view key : keys) {
      SlotFinder slots;
      ASSERT_EQ(slots.Of(before), SlotOf(before));
      ASSERT_EQ(slots.Of(key), SlotOf(key)) << key << " after " << before;
    }
  }
}

}  // namespace
}  // namespace orrery
