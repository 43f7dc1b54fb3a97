#include "server/metrics/top_keys.h"

#include <algorithm>
#include <vector>

namespace orrery::server {

void TopKeys::Add(const std::string& key, uint64_t weight) {
  entries_.try_emplace(key, Entry{0, dropped_max_}).first->second.counted += weight;
  if (entries_.size() == 2 * kKeysKept) DropLighterHalf();
}

void TopKeys::DropLighterHalf() {
  std::vector<uint64_t> bounds;
  for (const auto& [key, entry] : entries_) bounds.push_back(entry.bound());
  std::ranges::nth_element(bounds, bounds.begin() + kKeysKept);
  dropped_max_ = bounds[kKeysKept];
  std::erase_if(entries_, [this](const auto& each) { return each.second.bound() <= dropped_max_; });
}

void TopKeys::AddTo(Weights* sum) const {
  for (const auto& [key, entry] : entries_) (*sum)[key] += entry.counted;
}

}  // namespace orrery::server
