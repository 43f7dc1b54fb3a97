#include "replication/coordinator/sent_requests.h"

#include <gtest/gtest.h>

#include <vector>

namespace orrery::replication {
namespace {

uint64_t AddOne(SentRequests* sent) {
  const uint64_t id = sent->NextId();
  sent->Add({.pending = MakePending({}, [](const Response&) {}), .request_id = id});
  return id;
}

TEST(SentRequests, RequestsThatStayKeepTheirOrderAndNoRoomForLaterOnes) {
  SentRequests sent(/*loop=*/3, /*first_number=*/UINT64_MAX - 2500);  // the ids wrap around
  std::vector<uint64_t> staying;
  for (int i = 0; i < 10'000; ++i) {
    const uint64_t id = AddOne(&sent);
    if (i % 1000 == 0) {
      staying.push_back(id);
      continue;
    }
    ASSERT_EQ(sent.Take(sent.Find(id)).request_id, id);
    ASSERT_EQ(sent.Find(id), nullptr);
    ASSERT_LT(sent.queue_length(), 100U);
  }
  staying.push_back(AddOne(&sent));
  EXPECT_EQ(SentRequests::LoopOf(staying.back()), 3U);
  EXPECT_EQ(sent.size(), staying.size());

  EXPECT_TRUE(sent.AnyOf([&](const RoutedRequest& one) { return one.request_id == staying[1]; }));
  EXPECT_EQ(sent.Take(sent.Find(staying[1])).request_id, staying[1]);
  staying.erase(staying.begin() + 1);
  std::vector<uint64_t> taken;
  for (const RoutedRequest& one : sent.TakeIf([](const RoutedRequest&) { return true; }))
    taken.push_back(one.request_id);
  EXPECT_EQ(taken, staying);
  EXPECT_EQ(sent.size(), 0U);
}

}  // namespace
}  // namespace orrery::replication
