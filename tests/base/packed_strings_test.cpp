#include "orrery/base/packed_strings.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

namespace orrery {
namespace {

std::vector<std::string> Unpack(const PackedStrings& packed) {
  std::vector<std::string> strings(packed.size());
  for (size_t i = 0; i < strings.size(); ++i) strings[i] = packed[i];
  return strings;
}

TEST(PackedStringsTest, BehavesLikeAVectorAsItGrowsAndIsCopied) {
  std::mt19937 random(1);
  PackedStrings packed;
  std::vector<std::string> model;
  for (int step = 0; step < 2000; ++step) {
    model.emplace_back(random() % 20, static_cast<char>(step));
    packed.Append(model.back());
    if (random() % 5 == 0) packed = PackedStrings(packed);  // leaves no spare room
    if (random() % 9 == 0) packed.Reserve(random() % 30, random() % 300);
    if (random() % 15 == 0) {
      model.resize(random() % 4);
      packed.Assign(std::vector<std::string_view>(model.begin(), model.end()));
    }
    if (random() % 7 == 0) {
      const auto owner = std::make_shared<const std::vector<std::string>>(model);
      const SharedStringsPtr shared = ShareStrings({owner->begin(), owner->end()}, owner);
      const std::vector<std::string_view> other_table = shared->strings;
      packed.Assign(model.size() % 2 == 0 ? shared->strings : other_table, shared);
      packed = PackedStrings(packed);
      ASSERT_EQ(packed.shared()->owner, owner);
      packed.Reserve(random() % 2, 0);
    }
    ASSERT_EQ(Unpack(packed), model) << step;
  }
}

TEST(PackedStringsTest, AppendsItsOwnStrings) {
  PackedStrings packed{"0123456789"};
  for (size_t i = 0; i < 9; ++i) packed.Append(packed[i]);
  EXPECT_EQ(Unpack(packed), std::vector<std::string>(10, "0123456789"));
  EXPECT_EQ(packed.bytes(), 100U);
}

}  // namespace
}  // namespace orrery
