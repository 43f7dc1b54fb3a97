#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "orrery/types/collection_key.h"

namespace orrery::commands {

/// The keys that SDIFF or ZDIFF takes away from its first one. Looking for each member in each of them would
/// cost the product of both numbers, so it reads the small ones once.
class Subtrahends {
 public:
  Subtrahends(const storage::Transaction& transaction, const types::CollectionKey& first)
      : transaction_(transaction), first_(first) {}
  ~Subtrahends() {
    for (; !of_small_.empty(); transaction_.MayTakeBreak()) of_small_.erase(of_small_.begin());
  }
  Subtrahends(const Subtrahends&) = delete;
  Subtrahends& operator=(const Subtrahends&) = delete;

  /// The key must outlive this object.
  void Add(const types::CollectionKey& key) {
    constexpr uint64_t kSmallerBy = 4;
    transaction_.MayTakeBreak();
    if (key.Count() > first_.Count() / kSmallerBy) return large_.push_back(&key);
    key.VisitShown({}, [this](std::string_view member, const auto&) {
      if (first_.Contains(member)) of_small_.emplace(member);
      return true;
    });
  }
  bool Contains(std::string_view member) const {
    return of_small_.contains(member) ||
           std::ranges::any_of(large_, [member](const auto* key) { return key->Contains(member); });
  }

 private:
  const storage::Transaction& transaction_;
  const types::CollectionKey& first_;
  std::vector<const types::CollectionKey*> large_;
  std::set<std::string, std::less<>> of_small_;  ///< only members of the first key
};

}  // namespace orrery::commands
