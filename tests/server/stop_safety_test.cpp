#include "server/health/stop_safety.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "server/health/zone_warnings.h"

namespace orrery::server {
namespace {

using membership::MemberState;
using replication::DiskState;

constexpr uint64_t kNowUs = 100'000'000;

/// A cluster at rest, as node 1 sees it. Each letter is the zone of one node, and '-' is none.
struct RestingCluster {
  explicit RestingCluster(std::string_view zones, uint8_t copies = 3) {
    std::vector<ring::RingMember> in_ring;
    for (const char zone : zones) {
      membership::Member& member = view->members.emplace_back();
      member.id = NodeId{view->members.size()};
      member.host = "node" + std::to_string(member.id.value);
      member.client_port = 6379;
      member.zone = zone == '-' ? "" : std::string(1, zone);
      in_ring.push_back({member.id, 1, member.zone});
      view->alive.insert(member.id);
      if (member.id.value != 1) health.peers[member.id].received_us = kNowUs;
    }
    view->self = NodeId{1};
    view->replication_factor = copies;
    view->ring = std::make_shared<ring::Ring>(ring::Ring::Build(in_ring, copies));
    health.view = view;
    health.taken_us = kNowUs;
  }

  MemberWork& work(uint64_t node) { return node == 1 ? health.own : health.peers[NodeId{node}].report.work; }
  void Lose(uint64_t node) { view->alive.erase(NodeId{node}); }

  std::string Codes(StopScope scope = StopScope::kNode, uint64_t now_us = kNowUs) const {
    std::string codes;
    for (const StopObstacle& obstacle : FindStopObstacles(health, scope, now_us))
      codes.append(codes.empty() ? "" : " ").append(obstacle.code);
    return codes;
  }
  std::string_view NotReady(uint64_t now_us = kNowUs) const { return WhyNotReady(health, now_us); }

  std::shared_ptr<replication::ClusterView> view = std::make_shared<replication::ClusterView>();
  NodeHealth health;
};

TEST(StopSafetyTest, LetsOneOfThreeStop) {
  EXPECT_EQ(RestingCluster("abc").Codes(), "");
  EXPECT_EQ(RestingCluster("abc").Codes(StopScope::kZone), "");
  EXPECT_EQ(RestingCluster("---").Codes(StopScope::kZone), "");
}

TEST(StopSafetyTest, WaitsUntilAReturningMemberHasItsSlotsAgain) {
  RestingCluster cluster("abc");
  cluster.view->roles.standings[NodeId{2}] = {replication::Rank::kReturning, replication::Rank::kReturning};
  EXPECT_EQ(cluster.Codes(), "catching_up");
}

TEST(StopSafetyTest, KeepsTheZonesThatWritesNeed) {
  RestingCluster cluster("aabb");
  cluster.view->write_zones = 2;
  EXPECT_EQ(cluster.Codes(), "");
  EXPECT_EQ(cluster.Codes(StopScope::kZone), "zones_lost");
}

TEST(ZoneWarningsTest, NameWhatALayoutCannotDo) {
  using Lines = std::vector<std::string>;
  EXPECT_EQ(FindZoneWarnings(*RestingCluster("abc").view, "a"), Lines{});
  EXPECT_EQ(FindZoneWarnings(*RestingCluster("---").view, ""), Lines{});
  EXPECT_EQ(FindZoneWarnings(*RestingCluster("aab").view, ""),
            (Lines{"the cluster cannot lose zone a: the quorums need 2 nodes, and 1 would be left",
                   "an acknowledged write may be in only one zone; see write-zones"}));
  RestingCluster one_zone("aaa");
  one_zone.view->write_zones = 2;
  EXPECT_EQ(FindZoneWarnings(*one_zone.view, "b"),
            (Lines{"coordinator-zone is b, but no member with a share is there",
                   "all writes are refused: write-zones is 2, but a slot's copies are in 1"}));
}

TEST(SlowDisksTest, WritesWaitOnlyForHalfOfTheMembersThatStillReport) {
  RestingCluster cluster("abc");
  cluster.work(2).is_disk_behind = true;
  EXPECT_FALSE(cluster.health.AreDisksOverloaded());
  cluster.work(3).is_disk_behind = true;
  EXPECT_TRUE(cluster.health.AreDisksOverloaded());
  cluster.view->disks[NodeId{1}] = replication::DiskState::kFailed;
  EXPECT_FALSE(cluster.health.AreDisksOverloaded());
  cluster.view->disks.clear();
  cluster.health.taken_us += 2 * NodeHealth::kLifetimeUs;
  EXPECT_FALSE(cluster.health.AreDisksOverloaded());
}

TEST(NodeHealthTest, OthersHaveAllRowsOnlyIfAllAreThereAndFilled) {
  EXPECT_FALSE(RestingCluster("a").health.HaveOthersAllRows());
  EXPECT_FALSE(RestingCluster("abc", 1).health.HaveOthersAllRows());
  RestingCluster cluster("abc");
  EXPECT_TRUE(cluster.health.HaveOthersAllRows());
  cluster.work(2).moves = 1;
  EXPECT_FALSE(cluster.health.HaveOthersAllRows());
  cluster.work(2).moves = 0;
  cluster.Lose(3);
  EXPECT_FALSE(cluster.health.HaveOthersAllRows());
}

TEST(StopSafetyTest, WaitsForAMemberThatIsDown) {
  RestingCluster three("abc"), five("abcde");
  three.Lose(3);
  five.Lose(3);
  EXPECT_EQ(three.Codes(), "member_down quorum_lost");
  EXPECT_EQ(five.Codes(), "member_down");
  EXPECT_EQ(FindStopObstacles(five.health, StopScope::kNode, kNowUs)[0].text, "node3:6379 is down");
  five.view->members[2].state = MemberState::kRemoved;
  EXPECT_EQ(five.Codes(), "");
}

TEST(StopSafetyTest, WaitsForTheWorkOfEveryMember) {
  for (const uint64_t node : {1, 3}) {
    RestingCluster cluster("abc");
    cluster.work(node).is_catching_up = true;
    EXPECT_EQ(cluster.Codes(), "catching_up");
    cluster.work(node) = {.hints = 7};
    EXPECT_EQ(cluster.Codes(), "hints_pending");
    cluster.work(node) = {.moves = 1};
    cluster.view->members[node - 1].state = MemberState::kLeaving;
    EXPECT_EQ(cluster.Codes(), "leaving slots_moving");
  }
}

TEST(StopSafetyTest, DoesNotTakeSilenceForConsent) {
  RestingCluster cluster("abc");
  cluster.health.peers.erase(NodeId{2});
  cluster.health.peers[NodeId{3}].received_us = kNowUs - NodeHealth::kLifetimeUs - 1;
  EXPECT_EQ(cluster.Codes(), "no_report no_report");
  EXPECT_EQ(RestingCluster("abc").Codes(StopScope::kNode, kNowUs + NodeHealth::kLifetimeUs + 1), "stalled");
}

TEST(StopSafetyTest, WaitsWhileAnotherMemberStopsOrSeesOtherMembers) {
  RestingCluster cluster("abcde");
  cluster.work(1).is_stopping = true;
  cluster.work(2).is_stopping = true;
  cluster.work(3).view_hash = 1;
  EXPECT_EQ(cluster.Codes(), "member_stopping views_differ");
}

TEST(StopSafetyTest, KeepsTheQuorumsAndOneCopy) {
  EXPECT_EQ(RestingCluster("a").Codes(), "quorum_lost");
  EXPECT_EQ(RestingCluster("ab").Codes(), "quorum_lost");
  EXPECT_EQ(RestingCluster("abc", 1).Codes(), "only_copy");
  RestingCluster cluster("abc");
  cluster.view->read_quorum = 3;
  EXPECT_EQ(cluster.Codes(), "quorum_lost");
  cluster.view->read_quorum = 2;
  cluster.view->disks[NodeId{2}] = DiskState::kCrowded;
  EXPECT_EQ(cluster.Codes(), "disk_room");
}

TEST(StopSafetyTest, LetsTheNodesOfAZoneStopOneAfterTheOther) {
  EXPECT_EQ(RestingCluster("aab").Codes(StopScope::kZone), "quorum_lost");
  EXPECT_EQ(RestingCluster("baa").Codes(StopScope::kZone), "");
  RestingCluster cluster("aaabb");
  cluster.Lose(2);
  cluster.work(3).is_stopping = true;
  EXPECT_EQ(cluster.Codes(StopScope::kZone), "");
  EXPECT_EQ(cluster.Codes(), "member_down member_stopping");
  cluster.Lose(5);
  EXPECT_EQ(cluster.Codes(StopScope::kZone), "member_down quorum_lost");
}

TEST(StopSafetyTest, LeavesEverySlotAHomeWhenAZoneStops) {
  for (const char* zones : {"aaaabb", "aaaaa--", "aabb", "aaabc"}) {
    for (const int copies : {2, 3}) {
      const RestingCluster cluster(zones, static_cast<uint8_t>(copies));
      ASSERT_EQ(cluster.Codes(StopScope::kZone), "") << zones;
      const auto stays = [&](NodeId home) { return cluster.view->Find(home)->zone != "a"; };
      for (size_t slot = 0; slot < kSlotCount; ++slot)
        ASSERT_TRUE(std::ranges::any_of(cluster.view->ring->Homes(static_cast<SlotId>(slot)), stays))
            << zones;
    }
  }
}

TEST(StopSafetyTest, LetsANodeStopThatTheClusterDoesWithout) {
  RestingCluster failed("aab"), newcomer("a"), removed("abc");
  failed.view->disks[NodeId{1}] = DiskState::kFailed;
  EXPECT_EQ(failed.Codes(), "");
  EXPECT_EQ(failed.Codes(StopScope::kZone), "quorum_lost");
  newcomer.view->awaits_meeting = true;
  EXPECT_EQ(newcomer.Codes(), "");
  removed.view->is_removed = true;
  removed.Lose(2);
  EXPECT_EQ(removed.Codes(), "");
  removed.view->is_removal_known = false;
  EXPECT_EQ(removed.Codes(), "leaving");
}

TEST(ReadinessTest, NeedsTheQuorumsButNotAllMembers) {
  RestingCluster cluster("abc");
  cluster.Lose(2);
  cluster.work(1).is_catching_up = true;
  cluster.view->is_out_of_room = true;
  EXPECT_EQ(cluster.NotReady(), "");
  cluster.Lose(3);
  EXPECT_EQ(cluster.NotReady(), "no_quorum");
}

TEST(ReadinessTest, NamesTheGravestReason) {
  RestingCluster cluster("abc");
  cluster.view->awaits_meeting = true;
  EXPECT_EQ(cluster.NotReady(), "no_cluster");
  cluster.view->is_compared = false;
  EXPECT_EQ(cluster.NotReady(), "starting");
  cluster.view->members[0].state = MemberState::kLeaving;
  EXPECT_EQ(cluster.NotReady(), "leaving");
  cluster.view->is_removed = true;
  EXPECT_EQ(cluster.NotReady(), "removed");
  cluster.view->disks[NodeId{1}] = DiskState::kFailed;
  EXPECT_EQ(cluster.NotReady(), "disk_failed");
  EXPECT_EQ(cluster.NotReady(kNowUs + NodeHealth::kLifetimeUs + 1), "stalled");
  cluster.work(1).is_stopping = true;
  EXPECT_EQ(cluster.NotReady(), "stopping");
}

TEST(MemberReportTest, SkipsLaterFieldsAndRefusesShortReports) {
  const MemberReport report{{1, 2, 3, true, true}, 400, 500, 600, 700};
  const std::string bytes = EncodeReport(report);
  EXPECT_EQ(DecodeReport(bytes), report);
  EXPECT_EQ(DecodeReport(bytes + "more"), report);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(DecodeReport(bytes.substr(0, size))) << size;
}

TEST(MemberReportTest, CarriesASummaryAfterTheOtherFields) {
  MemberReport report;
  report.wants_summary = true;
  report.summary = {"{}", "[]", "null"};
  const std::string bytes = EncodeReport(report);
  EXPECT_EQ(DecodeReport(bytes + "more"), report);
  EXPECT_FALSE(DecodeReport(bytes.substr(0, bytes.size() - 1)));
}

TEST(MemberReportTest, EarlierReleaseReportsNoLimitOfItsDisk) {
  MemberReport report{.work = {}, .settings = SettingValues(), .disk_room = 5};
  const std::string bytes = EncodeReport(report);
  EXPECT_EQ(DecodeReport(bytes + "more"), report);
  report.disk_room = UINT64_MAX;
  EXPECT_EQ(DecodeReport(bytes.substr(0, bytes.size() - 1)), report);
}

TEST(MemberReportTest, MeasuresRoundTripAndClockOffset) {
  // Each way takes 100, the peer answers after 5000, and its clock is 70000 behind.
  const MemberReport report{{}, 42, 935'100, 1000, 5000};
  const LinkTiming timing = TimingOf(report, 6200, 1'005'200).value_or(LinkTiming{});
  EXPECT_EQ(timing.round_trip_us, 200U);
  EXPECT_EQ(timing.clock_offset_us, -70'000);
  EXPECT_FALSE(TimingOf(report, 999, 0));
  EXPECT_FALSE(TimingOf(report, 5999, 0));
  EXPECT_FALSE(TimingOf({}, 6200, 0));
}

}  // namespace
}  // namespace orrery::server
