#include "server/scripts/script_cache.h"

#include <gtest/gtest.h>

namespace orrery::server {
namespace {

TEST(ScriptCacheTest, DropsTheLeastRecentlyUsedScript) {
  ScriptCache cache(2, 100);
  cache.Add("a", "1");
  cache.Add("b", "2");
  cache.Find("a");
  cache.Add("c", "3");
  EXPECT_NE(cache.Find("a"), nullptr);
  EXPECT_EQ(cache.Find("b"), nullptr);
}

TEST(ScriptCacheTest, LimitsBytesButKeepsTheNewestScript) {
  ScriptCache cache(100, 4);
  cache.Add("a", "123");
  cache.Add("b", "12345");
  EXPECT_EQ(cache.Find("a"), nullptr);
  EXPECT_NE(cache.Find("b"), nullptr);
}

}  // namespace
}  // namespace orrery::server
