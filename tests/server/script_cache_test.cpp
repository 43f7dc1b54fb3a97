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

TEST(ScriptCacheTest, CountsEachScriptOnceWhetherCachedOrStored) {
  using Counted = std::pair<int64_t, int64_t>;
  const replication::Catalog empty;
  const replication::CatalogPtr catalog =
      empty.Merge(empty.Stamp({replication::CatalogChange::Put("script/a", "1")}, NodeId{1}, 0));
  ScriptCache cache(2, 100);
  const auto count = [&] { return Counted(cache.Count(catalog).scripts, cache.Count(catalog).bytes); };
  cache.Add("b", "22");
  EXPECT_EQ(count(), Counted(2, 3));
  cache.Add("a", "1");
  EXPECT_EQ(count(), Counted(2, 3));
  cache.Add("c", "4444");  // drops b
  EXPECT_EQ(count(), Counted(2, 5));
  cache.Flush(catalog->Find("script/a")->version);
  EXPECT_EQ(count(), Counted(1, 1));
}

}  // namespace
}  // namespace orrery::server
