#include "replication/coordinator/blocked_requests.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "orrery/storage/row_key.h"

namespace orrery::replication {
namespace {

Request Waiting(std::string place, const std::vector<std::string>& keys, SlotId slot = 7, uint8_t db = 0) {
  Request request;
  request.slot = slot;
  request.db = db;
  request.place = std::move(place);
  request.args.Append("orrery.ready");
  request.args.Append("list");
  for (const std::string& key : keys) request.args.Append(key);
  return request;
}

std::vector<std::string> PlacesOf(const std::vector<const Request*>& requests) {
  std::vector<std::string> places;
  for (const Request* request : requests) places.push_back(request->place);
  return places;
}

class NoExecutor final : public CommandExecutor {
  void Execute(const Request& /*request*/, storage::Transaction* /*transaction*/,
               std::string* /*reply*/) override {}
};

void Block(BlockedRequests* blocked, Request request, uint64_t until_us) {
  blocked->Block(MakePending(std::move(request), [](const Response&) {}), until_us, NoExecutor());
}

TEST(BlockedRequests, ChecksOnlyTheFirstRequestOfEachKey) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("2", {"a", "b"}), 100);
  Block(&blocked, Waiting("1", {"a"}), 100);
  Block(&blocked, Waiting("3", {"a", "b"}), 100);
  EXPECT_EQ(PlacesOf(blocked.Candidates(7)), (std::vector<std::string>{"1", "2"}));
}

TEST(BlockedRequests, ChecksAgainOnlyAfterAChange) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), 100);
  EXPECT_TRUE(blocked.IsTouched(7));
  blocked.Candidates(7);
  EXPECT_FALSE(blocked.IsTouched(7));
  blocked.Touch(7);
  EXPECT_TRUE(blocked.IsTouched(7));
  blocked.Touch(8);
  EXPECT_FALSE(blocked.IsTouched(8));
}

TEST(BlockedRequests, ChecksOnlyNewRequestsAndThoseOfChangedKeys) {
  using Places = std::vector<std::string>;
  BlockedRequests blocked;
  for (const char* name : {"a", "b", "c"}) {
    Block(&blocked, Waiting(name, {name}), 100);
    EXPECT_EQ(PlacesOf(blocked.Candidates(7)), Places{name});
  }
  const auto candidates_after = [&](const std::string& changed_key, const std::string& removed_prefix) {
    causality::Event event;
    event.slot = 7;
    event.changes.push_back({storage::TagPrefix(0, changed_key, storage::RowTag::kString), {}, {}});
    event.scopes.push_back({removed_prefix, {}});
    blocked.Touch(event, nullptr);
    return PlacesOf(blocked.Candidates(7));
  };
  EXPECT_EQ(candidates_after("x", storage::KeyPrefix(0, "y")), Places());
  EXPECT_EQ(candidates_after("c", storage::KeyPrefix(0, "a")), (Places{"a", "c"}));
  EXPECT_EQ(candidates_after("x", storage::DbPrefix(0)), (Places{"a", "b", "c"}));
}

TEST(BlockedRequests, WokenRequestReservesItsKeys) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), 100);
  Block(&blocked, Waiting("2", {"a"}), 100);
  EXPECT_TRUE(blocked.Wake(7, "1", 0));
  blocked.Touch(7);
  EXPECT_TRUE(blocked.Candidates(7).empty());
  EXPECT_TRUE(blocked.IsReserved(Waiting("2", {}), "a", {"a"}, 1));
  EXPECT_TRUE(blocked.IsReserved(Waiting("3", {}), "a", {"a"}, 1));
  EXPECT_FALSE(blocked.IsReserved(Waiting("1", {}), "a", {"a"}, 1));
  EXPECT_FALSE(blocked.IsReserved(Waiting("0", {}), "a", {"a"}, 1));
  EXPECT_FALSE(blocked.IsReserved(Waiting("3", {}), "b", {"b"}, 1));
  EXPECT_FALSE(blocked.IsReserved(Waiting("3", {}, 7, 1), "a", {"a"}, 1)) << "a key of another database";

  EXPECT_FALSE(blocked.Leave(7, "1")) << "it is already woken";
  EXPECT_EQ(PlacesOf(blocked.Candidates(7)), std::vector<std::string>{"2"});
}

TEST(BlockedRequests, UnusedReservationExpires) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), 100);
  Block(&blocked, Waiting("2", {"a"}), 10'000'000);
  blocked.Wake(7, "1", 1'000);
  EXPECT_TRUE(blocked.TakeLate(1'000 + BlockedRequests::kPatienceUs - 1).empty());
  blocked.Candidates(7);
  EXPECT_TRUE(blocked.TakeLate(1'000 + BlockedRequests::kPatienceUs).empty())
      << "a woken request has no callback";
  EXPECT_TRUE(blocked.IsTouched(7));
  EXPECT_EQ(PlacesOf(blocked.Candidates(7)), std::vector<std::string>{"2"});
}

TEST(BlockedRequests, RequestsExpire) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), 100);
  Block(&blocked, Waiting("2", {"b"}, 9), 200);
  EXPECT_EQ(blocked.TakeLate(99).size(), 0u);
  EXPECT_EQ(blocked.TakeLate(100).size(), 1u);
  EXPECT_EQ(blocked.slots(), std::vector<SlotId>{9});
  EXPECT_EQ(blocked.TakeLate(200).size(), 1u);
  EXPECT_TRUE(blocked.empty());
}

TEST(BlockedRequests, RequestsOfALostNodeExpireFirst) {
  BlockedRequests blocked;
  Request forwarded = Waiting("1", {"a"}, 9);
  forwarded.entry = NodeId{5};
  Block(&blocked, std::move(forwarded), 200);
  Block(&blocked, Waiting("2", {"b"}), 100);
  blocked.ExpireLost([](NodeId entry) { return entry == NodeId{5}; });
  EXPECT_EQ(blocked.TakeLate(1).size(), 1u);
  EXPECT_EQ(blocked.LeaveAll(7).size(), 1u);
  EXPECT_TRUE(blocked.TakeLate(200).empty());
}

TEST(BlockedRequests, WakingGivesALostRequestNoMoreTime) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), BlockedRequests::kLost);
  EXPECT_TRUE(blocked.Wake(7, "1", 10));
  blocked.TakeLate(10);
  EXPECT_TRUE(blocked.empty());
}

TEST(BlockedRequests, DuplicateKeyCountsOnce) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a", "a"}), 100);
  EXPECT_EQ(PlacesOf(blocked.Candidates(7)), std::vector<std::string>{"1"});
  EXPECT_TRUE(blocked.Leave(7, "1"));
  EXPECT_TRUE(blocked.empty());
  EXPECT_FALSE(blocked.IsReserved(Waiting("2", {}), "a", {"a"}, 1));
}

TEST(BlockedRequests, LeaveAllRemovesRequestsAndReservations) {
  BlockedRequests blocked;
  Block(&blocked, Waiting("1", {"a"}), 100);
  Block(&blocked, Waiting("2", {"a"}), 100);
  Block(&blocked, Waiting("3", {"x"}, 8), 100);
  blocked.Wake(7, "1", 0);
  EXPECT_EQ(blocked.LeaveAll(7).size(), 1u);
  EXPECT_FALSE(blocked.IsReserved(Waiting("9", {}), "a", {"a"}, 1));
  EXPECT_EQ(blocked.slots(), std::vector<SlotId>{8});
}

}  // namespace
}  // namespace orrery::replication
