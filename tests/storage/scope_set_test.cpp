#include "orrery/storage/scope_set.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "storage/test_random.h"

namespace orrery::storage {
namespace {

using causality::ScopeRemoval;

std::string Letters(TestRandom* random, size_t count) {
  std::string letters;
  while (letters.size() < count) letters.push_back(static_cast<char>('a' + random->Below(3)));
  return letters;
}

TEST(ScopeSetTest, AnswersLikeAListOfItsScopes) {
  TestRandom random;
  for (int round = 0; round < 300; ++round) {
    ScopeSet set;
    std::vector<ScopeRemoval> list(random.Below(12));
    for (ScopeRemoval& scope : list) {
      scope.prefix = Letters(&random, random.Below(30) == 0 ? 0 : 2 + random.Below(3));
      if (random.Below(3) == 0) scope.end = scope.prefix + Letters(&random, 1 + random.Below(2));
      set.Add(scope);
    }
    for (int i = 0; i < 50; ++i) {
      const std::string key = Letters(&random, random.Below(7));
      const auto any = [&](const auto& condition) { return std::ranges::any_of(list, condition); };
      EXPECT_EQ(set.Contains(key), any([&](const ScopeRemoval& one) { return one.Contains(key); })) << key;
      EXPECT_EQ(set.ContainsAllUnder(key),
                any([&](const ScopeRemoval& one) { return one.is_whole() && one.Contains(key); }));
      EXPECT_EQ(set.Meets(key), any([&](const ScopeRemoval& one) {
                  return one.prefix.starts_with(key) || key.starts_with(one.prefix);
                }));
    }
  }
}

TEST(ScopeSetTest, TrimsOfOneKeyAddUp) {
  ScopeSet set;
  set.Add({"key", {}, "key5", 5});
  set.Add({"key", {}, "key7", 2});
  set.Add({"other", {}, "other3", 3});
  EXPECT_EQ(set.RowsTrimmedUnder("k"), 7U);
  EXPECT_EQ(set.EndOfTrimAt("key6"), "key7");
  EXPECT_EQ(set.EndOfTrimAt("key7"), "");
  EXPECT_EQ(set.TakeFirst().prefix, "key");
  EXPECT_EQ(set.size(), 1U);
}

}  // namespace
}  // namespace orrery::storage
