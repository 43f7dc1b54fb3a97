#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <unordered_map>

#include "orrery/base/slot.h"

namespace orrery::server {

/// The turns of a LoopWindow for commands of about one size. Clients wait in one line for each slot, and the
/// lines alternate. No slot gets more than half of the turns, because a long script may hold it. Pure.
class TurnLines {
 public:
  /// The periods whose commands count. The current one has the age 0.
  static constexpr size_t kPeriods = 2;
  static constexpr size_t kWeightMax = size_t{2} << 20;

  void OnStart(size_t age, SlotId slot, size_t weight);
  void OnEnd(size_t age, SlotId slot, size_t weight);
  void BeginPeriod();

  /// Whether a command may run without waiting.
  bool IsTurnFree(SlotId slot) const { return has_turns() && SlotHasTurns(slot) && !is_turn_due(); }
  void Join(SlotId slot, uint64_t client_id);
  bool empty() const { return rota_.empty(); }
  bool is_turn_due() const { return FirstDue() != rota_.end(); }
  /// Takes the client whose turn has come out of its line.
  std::optional<uint64_t> NextTurn();

 private:
  /// The weight of the commands that began in one period, and have not ended.
  struct Period {
    size_t total = 0;
    std::unordered_map<SlotId, size_t> by_slot = {};
  };

  bool has_turns() const { return periods_[0].total + periods_[1].total < kWeightMax; }
  bool SlotHasTurns(SlotId slot) const;
  std::list<SlotId>::const_iterator FirstDue() const;

  std::array<Period, kPeriods> periods_;
  std::unordered_map<SlotId, std::deque<uint64_t>> lines_;  ///< of clients; none is empty
  std::list<SlotId> rota_;                                  ///< of the lines
};

}  // namespace orrery::server
