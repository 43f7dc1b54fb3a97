#include "storage/rows/attached_rows.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "storage/test_random.h"

namespace orrery::storage {
namespace {

TEST(AttachedRowsTest, ReadsLikeAMapInWhichLaterRowsReplaceEarlierOnes) {
  using Rows = std::vector<std::pair<std::string, std::string>>;
  TestRandom random;
  for (int round = 0; round < 500; ++round) {
    EncodedRows rows;
    std::map<std::string, std::string> model;
    for (uint64_t left = random.Below(30); left > 0; --left) {
      const std::string row_key = random.Bytes(3, "ab\xff");
      rows.Add(row_key, model[row_key] = std::to_string(left));
    }
    const AttachedRows attached(std::move(rows), [](size_t /*bytes*/) {});
    const std::string prefix = random.Bytes(2, "ab\xff"), from = random.Bytes(3, "ab\xff");
    Rows expected;
    for (const auto& [row_key, row] : model) {
      EXPECT_EQ(attached.Find(row_key), row);
      if (row_key.starts_with(prefix) && row_key >= from) expected.emplace_back(row_key, row);
    }
    EXPECT_EQ(attached.Find(from).has_value(), model.contains(from));
    const auto found = attached.Under(prefix, from);
    ASSERT_EQ(Rows(found.begin(), found.end()), expected);
  }
}

}  // namespace
}  // namespace orrery::storage
