#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "orrery/base/slot.h"
#include "server/clients/flow_control.h"
#include "server/clients/turn_lines.h"

namespace orrery::server {

/// Limits the work that all clients of one loop have in flight. More would not make the cluster faster. It
/// would only fill the queues between the nodes, in which every client's next command has to wait. Pure.
///
/// * While the loop is *crowded*, pipelines get shorter.
/// * *Large* commands wait for a *turn*, but only behind those of about their size. Transactions have turns
///   of their own, because they often just wait for each other.
/// * A command that takes much longer than usual stops counting. It probably waits for a slot or a node that
///   the others do not need.
class LoopWindow {
 public:
  /// What a command adds.
  struct Load {
    size_t weight = 0;
    uint32_t turn_weight = 0;
    SlotId slot = 0;  ///< of its first key, if it needs a turn
    bool is_transaction = false;

    bool needs_turn() const { return turn_weight > 0; }
    /// own_weight: of the client's commands in flight. One turn serves them all.
    static Load Of(RequestSize request, size_t reply_bytes, size_t own_weight, bool is_transaction = false) {
      const size_t bytes = request.bytes + reply_bytes;
      const size_t weight = bytes + request.words * kBytesPerWord;
      const size_t size = is_transaction ? bytes : weight;  // LoadControl limits those with many keys
      const bool needs_turn = size >= kLargeWeight && own_weight < kLargeWeight;
      return {weight, static_cast<uint32_t>(needs_turn ? std::min(size, kTurnWeightMax) : 0), 0,
              is_transaction};
    }
  };

  static constexpr size_t kLargeWeight = size_t{32} << 10;

  /// Whether a client with this weight in flight may send more.
  bool HasRoom(size_t own_weight) const { return own_weight < kOwnWeight || weight() < kWeightMax; }
  bool IsHalfFree(size_t own_weight) const {
    return own_weight <= kOwnWeight / 2 || weight() <= kWeightMax / 2;
  }

  void OnStart(Load load, uint64_t started_us);
  void OnEnd(Load load, uint64_t started_us, uint64_t now_us);
  /// Stops counting old commands. OnStart does that, too.
  void Age(uint64_t now_us);

  /// REQUIRES: load.needs_turn().
  TurnLines& LinesFor(Load load);
  bool has_lines() const { return !std::ranges::all_of(lines_, &TurnLines::empty); }
  /// Takes the client whose turn has come out of its line.
  std::optional<uint64_t> NextTurn();

 private:
  /// Each word makes about as much work as this many bytes of a value.
  static constexpr size_t kBytesPerWord = 128;
  static constexpr size_t kWeightMax = size_t{2} << 20;
  /// What each client may always have in flight: about sixteen small writes.
  static constexpr size_t kOwnWeight = size_t{8} << 10;
  static constexpr size_t kTurnWeightMax = TurnLines::kWeightMax / 4;
  static constexpr size_t kSizes = 3;
  /// A command counts until the end of the period after its own. A period is twice the usual duration.
  static constexpr uint64_t kPeriodUsMin = 250'000, kPeriodUsMax = 4'000'000;

  struct Period {
    uint64_t begun_us = 0;
    size_t weight = 0;  ///< of the commands that began in it, and have not ended
  };

  size_t weight() const { return periods_[0].weight + periods_[1].weight; }
  std::optional<size_t> AgeOf(uint64_t started_us) const;

  std::array<Period, TurnLines::kPeriods> periods_;  ///< by age
  uint64_t period_us_ = kPeriodUsMin;
  // Of the commands that have ended in this period.
  uint64_t ended_weight_ = 0;
  uint64_t weighted_us_ = 0;
  std::array<TurnLines, 2 * kSizes> lines_;
};

}  // namespace orrery::server
