// Measures load efficiency and movement in clusters of 3 to 1000 nodes. Prints them as a table and checks
// them against the limits in docs/internals/cluster.md. For comparison: Figure 8 of the Dynamo paper (30
// nodes, N = 3) shows an efficiency of 0.9 to 1.0 for strategy 3, which Orrery follows.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "orrery/ring/ring.h"
#include "ring/members.h"
#include "ring/ring_diff.h"
#include "ring/token_seed_chooser.h"

namespace orrery::ring {
namespace {

constexpr int kHomes = 3;
constexpr uint64_t kSeed = 20071014;

struct Efficiency {
  double homes = 1;
  double coordinated = 1;
};

/// Load efficiency: the mean load divided by the maximum load.
Efficiency Measure(const Ring& ring) {
  std::vector<uint32_t> homes(ring.members().size());
  std::vector<uint32_t> coordinated(ring.members().size());
  const auto index = [&](NodeId id) {
    return std::lower_bound(ring.members().begin(), ring.members().end(), id,
                            [](const RingMember& member, NodeId wanted) { return member.id < wanted; }) -
           ring.members().begin();
  };
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    for (NodeId home : ring.Homes(static_cast<SlotId>(slot))) ++homes[index(home)];
    ++coordinated[index(ring.Coordinator(static_cast<SlotId>(slot)))];
  }
  const auto mean_over_max = [&](const std::vector<uint32_t>& loads, int per_slot) {
    return static_cast<double>(kSlotCount) * per_slot / static_cast<double>(loads.size()) /
           *std::max_element(loads.begin(), loads.end());
  };
  return {mean_over_max(homes, ring.homes_per_slot()), mean_over_max(coordinated, 1)};
}

/// Sums over several joins or leaves.
struct Movement {
  double moved = 0;
  double least = 0;
  double coordinators = 0;
  double coordinators_least = 0;

  double ratio() const { return least == 0 ? 1 : moved / least; }
  double coordinator_ratio() const { return coordinators / coordinators_least; }
};

struct Row {
  Efficiency efficiency;  // the worst seen
  Movement join;
  Movement leave;
  size_t ranges = 0;
};

void Worsen(const Ring& ring, Efficiency* worst) {
  const Efficiency now = Measure(ring);
  worst->homes = std::min(worst->homes, now.homes);
  worst->coordinated = std::min(worst->coordinated, now.coordinated);
}

/// A cluster that grows in small batches. The nodes of a batch choose their tokens without
/// knowing each other.
class Cluster {
 public:
  explicit Cluster(bool chosen) : maker_(kSeed), chosen_(chosen) {}

  void GrowTo(size_t count) {
    while (members_.size() < count) {
      const size_t batch = std::min(count - members_.size(), members_.size() / 64 + 1);
      const std::vector<RingMember> newcomers = Newcomers(batch);
      members_.append_range(newcomers);
    }
  }

  std::vector<RingMember> Newcomers(size_t count) {
    std::vector<RingMember> newcomers = maker_.Many(count);
    if (!chosen_ || members_.size() < kHomes) return newcomers;
    const TokenSeedChooser chooser(members_, newcomers.front(), kHomes);
    for (RingMember& newcomer : newcomers) newcomer.token_seed = chooser.Choose(newcomer.id);
    return newcomers;
  }

  Row Measure(size_t trials) {
    const Ring ring = Ring::Build(members_, kHomes);
    Row row;
    row.ranges = ring.CoordinatedRanges().size();
    Worsen(ring, &row.efficiency);
    for (const RingMember& newcomer : Newcomers(trials)) {
      std::vector<RingMember> joined = members_;
      joined.push_back(newcomer);
      const Ring after = Ring::Build(joined, kHomes);
      Worsen(after, &row.efficiency);
      Add(ring, after, kSlotCount * kHomes, joined.size(), &row.join);
    }
    for (size_t i = 0; i < trials && members_.size() > kHomes; ++i) {
      std::vector<RingMember> left = members_;
      const size_t leaver = (2 * i + 1) * left.size() / (2 * trials);
      const NodeId id = left[leaver].id;
      left.erase(left.begin() + static_cast<ptrdiff_t>(leaver));
      const Ring after = Ring::Build(left, kHomes);
      Worsen(after, &row.efficiency);
      Add(ring, after, ring.HomeCount(id), 1, &row.leave);
    }
    return row;
  }

 private:
  static void Add(const Ring& before, const Ring& after, double homes, size_t among, Movement* movement) {
    const RingDiff diff = RingDiff::Between(before, after);
    movement->moved += static_cast<double>(diff.homes.size());
    movement->least += homes / static_cast<double>(among);
    movement->coordinators += static_cast<double>(diff.coordinators.size());
    movement->coordinators_least +=
        kSlotCount / static_cast<double>(std::max(before.members().size(), after.members().size()));
  }

  MemberMaker maker_;
  const bool chosen_;
  std::vector<RingMember> members_;
};

void PrintHeader(const char* title) {
  std::printf("\n%s (seed %llu, N = %d)\n", title, static_cast<unsigned long long>(kSeed), kHomes);
  std::printf("%6s %10s %12s %8s %8s %14s %8s\n", "nodes", "homes", "coordinated", "join", "leave",
              "coord. moves", "ranges");
}

void Print(size_t nodes, const Row& row) {
  std::printf("%6zu %10.3f %12.3f %8.3f %8.3f %7.2f %6.2f %8zu\n", nodes, row.efficiency.homes,
              row.efficiency.coordinated, row.join.ratio(), row.leave.ratio(), row.join.coordinator_ratio(),
              row.leave.coordinators_least == 0 ? 1 : row.leave.coordinator_ratio(), row.ranges);
}

constexpr double kEfficiencyLeast = 0.95;
constexpr double kMovementMost = 1.15;

TEST(BalanceTest, ChosenTokensStayEvenAndMoveLittleUpToAThousandNodes) {
  PrintHeader("Token seeds chosen at each join");
  Cluster cluster(true);
  for (size_t nodes : {3, 5, 10, 30, 100, 300, 1000}) {
    cluster.GrowTo(nodes);
    const Row row = cluster.Measure(nodes == 1000 ? 16 : 8);
    Print(nodes, row);
    EXPECT_GE(row.efficiency.homes, kEfficiencyLeast) << nodes;
    EXPECT_GE(row.efficiency.coordinated, kEfficiencyLeast) << nodes;
    EXPECT_LE(row.join.ratio(), kMovementMost) << nodes;
    EXPECT_LE(row.leave.ratio(), kMovementMost) << nodes;
  }
}

TEST(BalanceTest, TokensFromIdsAloneStayEvenAndMoveLittleUpToTwoHundredNodes) {
  PrintHeader("Token seeds all zero");
  Cluster cluster(false);
  for (size_t nodes : {3, 5, 10, 30, 100, 200, 300, 1000}) {
    cluster.GrowTo(nodes);
    const Row row = cluster.Measure(8);
    Print(nodes, row);
    EXPECT_GE(row.efficiency.homes, kEfficiencyLeast) << nodes;
    EXPECT_GE(row.efficiency.coordinated, kEfficiencyLeast) << nodes;
    if (nodes > 200) continue;
    EXPECT_LE(row.join.ratio(), kMovementMost) << nodes;
    EXPECT_LE(row.leave.ratio(), kMovementMost) << nodes;
  }
}

using MakeMember = RingMember (*)(MemberMaker*, size_t);

/// The number of homes that moved, divided by the minimum: the homes of the node that joined or left. Returns
/// the ratio for joins, then the one for leaves.
std::pair<double, double> MovementRatios(MakeMember make, size_t nodes) {
  constexpr size_t kTrials = 8;
  MemberMaker maker(kSeed);
  std::vector<RingMember> members;
  for (size_t i = 0; i < nodes; ++i) members.push_back(make(&maker, i));
  const Ring ring = Ring::Build(members, kHomes);
  double joined = 0, joined_least = 0, left = 0, left_least = 0;
  for (size_t i = 0; i < kTrials; ++i) {
    std::vector<RingMember> more = members;
    more.push_back(make(&maker, nodes + i));
    const Ring after_join = Ring::Build(more, kHomes);
    joined += static_cast<double>(RingDiff::Between(ring, after_join).homes.size());
    joined_least += after_join.HomeCount(more.back().id);

    std::vector<RingMember> fewer = members;
    const auto leaver = fewer.begin() + static_cast<ptrdiff_t>((2 * i + 1) * nodes / (2 * kTrials));
    left_least += ring.HomeCount(leaver->id);
    fewer.erase(leaver);
    left += static_cast<double>(RingDiff::Between(ring, Ring::Build(fewer, kHomes)).homes.size());
  }
  return {joined / joined_least, left / left_least};
}

TEST(BalanceTest, ZonesAndWeightsMoveLittleMore) {
  const std::pair<const char*, MakeMember> kinds[] = {
      {"two zones", [](MemberMaker* maker, size_t i) { return maker->One(1, std::to_string(i % 2)); }},
      {"three zones", [](MemberMaker* maker, size_t i) { return maker->One(1, std::to_string(i % 3)); }},
      {"seven zones", [](MemberMaker* maker, size_t i) { return maker->One(1, std::to_string(i % 7)); }},
      {"weights 1 to 4",
       [](MemberMaker* maker, size_t i) { return maker->One(static_cast<uint32_t>(1 + i % 4)); }},
  };
  std::printf("\n%16s %6s %8s %8s\n", "members", "nodes", "join", "leave");
  for (const auto& [name, make] : kinds) {
    for (size_t nodes : {12, 30, 99}) {
      const auto [join, leave] = MovementRatios(make, nodes);
      std::printf("%16s %6zu %8.3f %8.3f\n", name, nodes, join, leave);
      EXPECT_LE(join, kMovementMost) << name << ", " << nodes << " nodes";
      EXPECT_LE(leave, kMovementMost) << name << ", " << nodes << " nodes";
    }
  }
}

}  // namespace
}  // namespace orrery::ring
