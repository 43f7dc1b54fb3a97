#include "commands/across_slots/source_plan.h"

#include <algorithm>
#include <numeric>

namespace orrery::commands {
namespace {

// Lookups take another round trip, in which this many elements could travel.
constexpr uint64_t kElementsPerRound = 64;
constexpr uint64_t kElementsPerLookup = 3;
// The entry node lists the members of the base in one step.
constexpr uint64_t kBaseElementsMax = 100'000;

}  // namespace

SourcePlan PlanSources(Combination combination, std::span<const CountedKey> sources,
                       std::optional<SlotId> destination, bool is_held) {
  const auto base = combination == Combination::kDifference
                        ? sources.begin()
                        : std::ranges::min_element(sources, {}, &CountedKey::elements);
  std::vector<size_t> by_size(sources.size());
  std::iota(by_size.begin(), by_size.end(), 0);
  std::ranges::stable_sort(by_size, {}, [&](size_t i) { return sources[i].elements; });
  const SlotId home = destination.value_or(sources[by_size.back()].slot);
  SourcePlan plan{home, static_cast<size_t>(base - sources.begin()), {}};
  // The command reads a base in its own slot again, and must not find members that were not looked up.
  if (base->elements > kBaseElementsMax || (base->slot == home && !is_held)) return plan;
  uint64_t rows = base->elements;  // the command must see more of the next source that is looked up
  for (const size_t i : by_size) {
    const bool is_much_larger = sources[i].elements > kElementsPerLookup * base->elements + kElementsPerRound;
    if (is_much_larger && sources[i].slot != home) {
      plan.lookups.push_back({i, combination == Combination::kDifference ? 1 : ++rows});
    } else if (combination == Combination::kScoredIntersection) {
      rows = sources[i].elements;
    }
  }
  return plan;
}

std::optional<SourcePlan> PlanSample(std::vector<CountedKey> sources, uint64_t members) {
  constexpr uint64_t kElementsPerSampled = 8;
  CountedKey& base = *std::ranges::min_element(sources, {}, &CountedKey::elements);
  if (members > std::min(base.elements / kElementsPerSampled, kBaseElementsMax)) return std::nullopt;
  base.elements = members;
  // A part of the result is enough, so the base may have members that are not looked up.
  SourcePlan plan = PlanSources(Combination::kIntersection, sources, std::nullopt, /*is_held=*/true);
  for (SourcePlan::Lookup& lookup : plan.lookups) lookup.rows_min = 1;
  plan.sample = members;
  return plan;
}

}  // namespace orrery::commands
