#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace orrery::server {

/// Finds the keys with the greatest total weight, in bounded memory. This is Space-Saving (Metwally et al.,
/// 2005), but it drops half of its keys at once. It keeps every key that has more than 1 / kKeysKept of all
/// weight. Not thread-safe.
class TopKeys {
 public:
  using Weights = std::unordered_map<std::string, uint64_t>;
  static constexpr size_t kKeysKept = 512;

  void Add(const std::string& key, uint64_t weight);
  /// Adds what each key has had since it was last dropped. So no key gets more than its true weight.
  void AddTo(Weights* sum) const;

 private:
  struct Entry {
    uint64_t counted = 0;
    uint64_t missed_max = 0;  ///< what the key may have had before
    uint64_t bound() const { return counted + missed_max; }
  };

  void DropLighterHalf();

  std::unordered_map<std::string, Entry> entries_;
  uint64_t dropped_max_ = 0;
};

}  // namespace orrery::server
