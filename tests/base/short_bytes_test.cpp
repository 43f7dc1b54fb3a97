#include "orrery/base/short_bytes.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace orrery {
namespace {

constexpr size_t kSizeMax = 2 * kShortBytesMax + 9;

// No two bytes are equal, and none is zero.
std::string Distinct(size_t size) {
  std::string bytes;
  for (size_t i = 0; i < size; ++i) bytes.push_back(static_cast<char>(3 * i + 1));
  return bytes;
}

TEST(ShortBytesTest, CopiesJustTheBytes) {
  for (size_t size = 0; size <= kSizeMax; ++size) {
    std::string around(size + 2, '\0');
    EXPECT_EQ(CopyBytes(Distinct(size), &around[1]), &around[1 + size]);
    EXPECT_EQ(around, '\0' + Distinct(size) + '\0');
  }
}

TEST(ShortBytesTest, AppendsAndAssigns) {
  std::string appended, expected, assigned = "old";
  for (size_t size = 0; size <= kSizeMax; ++size) {
    AppendBytes(Distinct(size), &appended);
    EXPECT_EQ(appended, expected += Distinct(size));
    AssignBytes(Distinct(size), &assigned);
    EXPECT_EQ(assigned, Distinct(size));
  }
}

TEST(ShortBytesTest, KeepsOnlyWhatWasWritten) {
  std::string out = "a";
  AppendAtMost(100, &out, [](char* at) { return CopyBytes("bc", at); });
  EXPECT_EQ(out, "abc");
}

TEST(ShortBytesTest, ComparesEachByte) {
  for (size_t size = 0; size <= kSizeMax; ++size) {
    EXPECT_TRUE(EqualBytes(Distinct(size), Distinct(size)));
    EXPECT_FALSE(EqualBytes(Distinct(size), Distinct(size + 1)));
    for (size_t at = 0; at < size; ++at)
      EXPECT_FALSE(EqualBytes(Distinct(size), Distinct(size).replace(at, 1, 1, '\0'))) << size << " " << at;
  }
}

TEST(ShortBytesTest, FindsAsTheLibraryDoes) {
  for (size_t size = 0; size <= kSizeMax; ++size) {
    const std::string twice = Distinct(size / 2) + Distinct(size - size / 2);
    for (size_t from = 0; from <= size + 1; ++from) {
      for (const char wanted : twice + '\0' + '\xff')
        ASSERT_EQ(FindByte(twice, wanted, from), twice.find(wanted, from)) << size << " " << from;
    }
  }
}

}  // namespace
}  // namespace orrery
