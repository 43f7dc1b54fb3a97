#include "replication/coordinator/recent_expiries.h"

#include <gtest/gtest.h>

#include <string>

#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

uint64_t EarliestFor(const RecentExpiries& expiries, const std::string& key, uint64_t now_ms = 1000) {
  Request request({.instant = {100}}, /*target=*/7);
  request.args = Arguments({"MGET", "unrelated", key});
  return expiries.EarliestTime(request, now_ms);
}

TEST(RecentExpiriesTest, DelaysOnlyRequestsForAKeyThatExpiredAfterTheirInstant) {
  RecentExpiries expiries;
  expiries.Add(7, storage::KeyOrder("before"), 90);
  expiries.Add(7, storage::KeyOrder("after"), 110);
  expiries.Add(8, storage::KeyOrder("elsewhere"), 120);
  EXPECT_EQ(EarliestFor(expiries, "before"), 100U);
  EXPECT_EQ(EarliestFor(expiries, "after"), 110U);
  EXPECT_EQ(EarliestFor(expiries, "elsewhere"), 100U);
  EXPECT_EQ(EarliestFor(expiries, "after", /*now_ms=*/105), 100U) << "the clock was set back";
}

TEST(RecentExpiriesTest, IsNeverTooEarlyForAKeyThatItHasDropped) {
  constexpr uint64_t kExpiredKeys = 3 * RecentExpiries::kKeysPerSlotMax;
  const auto deadline_of = [](uint64_t key) { return 101 + key * 37 % kExpiredKeys; };
  RecentExpiries expiries;
  for (uint64_t key = 0; key < kExpiredKeys; ++key)
    expiries.Add(7, storage::KeyOrder(std::to_string(key)), deadline_of(key));
  for (uint64_t key = 0; key < kExpiredKeys; ++key)
    EXPECT_GE(EarliestFor(expiries, std::to_string(key)), deadline_of(key));
}

}  // namespace
}  // namespace orrery::replication
