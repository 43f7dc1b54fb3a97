#pragma once

#include <string>
#include <vector>

#include "commands/across_slots/fan_share.h"
#include "commands/across_slots/internal_requests.h"
#include "commands/across_slots/operation.h"

namespace orrery::commands {

/// RANDOMKEY: probes random positions in random slots until it finds a key. Each round probes more slots. If
/// the first few are empty, a survey narrows the search to slots that may have keys. Keys in sparse slots are
/// somewhat more likely to be picked.
class RandomKeyOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start();

 private:
  /// The first lap scans from a random position to the end of the slot; the second starts at the beginning.
  enum class Lap : uint8_t { kFirst, kSecond };

  /// The number of slots to try before a survey.
  static constexpr size_t kTriedFirst = 20;

  void NextRound();
  void Survey();
  void Ask(SlotId slot, uint64_t order, Lap lap);
  void OnPage(SlotId slot, Lap lap, const std::string& reply);

  FanShare share_{&environment()};
  std::vector<SlotId> candidates_;  ///< not asked yet
  size_t round_size_ = 1;
  size_t missing_ = 0;
  size_t tried_ = 0;
  bool surveyed_ = false;
  std::string error_;
};

}  // namespace orrery::commands
