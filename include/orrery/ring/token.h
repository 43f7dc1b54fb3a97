#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "orrery/base/node_id.h"
#include "orrery/base/slot.h"

namespace orrery::ring {

/// A pseudorandom permutation of the numbers below 2^bits, chosen by a key. Fast in both directions. A value
/// type, usable on any thread.
class Permutation {
 public:
  Permutation(uint64_t key, int bits);

  uint32_t Forward(uint32_t x) const {
    for (const Round& round : rounds_) {
      x = (x * round.multiplier + round.summand) & mask_;
      x ^= x >> shift_;
    }
    return x;
  }
  uint32_t Inverse(uint32_t y) const {
    for (size_t i = kRounds; i-- > 0;) {
      y ^= y >> shift_;  // its own inverse, because 2 * shift_ >= bits
      y = ((y - rounds_[i].summand) * rounds_[i].inverse) & mask_;
    }
    return y;
  }

 private:
  struct Round {
    uint32_t multiplier;  // odd
    uint32_t inverse;     // of the multiplier, modulo a power of two
    uint32_t summand;
  };
  static constexpr size_t kRounds = 4;
  std::array<Round, kRounds> rounds_;
  uint32_t mask_;
  int shift_;
};

/// The tokens of one node: one in every slot. A token's position says how strong the node's claim to the slot
/// is; 0 is the strongest. The nodes with the strongest tokens are the slot's homes. A node that joins or
/// leaves does not change the order of the other nodes.
///
/// Positions are not drawn independently. Instead, each node deals itself a shuffled deck: each of the
/// kFineTokens strongest positions goes to exactly one slot, and each weaker position to a block of adjacent
/// slots. A deck makes loads more even than independent draws, and the blocks keep adjacent slots together in
/// small clusters (docs/internals/cluster.md).
///
/// A pure function of the node's id and token seed. A value type, usable on any thread.
class TokenSet {
 public:
  static constexpr uint32_t kFineTokens = 1638;  ///< a tenth of the slots
  static constexpr uint32_t kBlockSlots = 16;
  static constexpr uint32_t kBlockCount = kSlotCount / kBlockSlots;
  static constexpr uint32_t kPositionCount = kFineTokens + kBlockCount;

  TokenSet(NodeId id, uint32_t token_seed);

  /// The position of the node's token in the slot, below kPositionCount.
  uint32_t Position(SlotId slot) const {
    const uint32_t fine = fine_.Forward(slot);
    return fine < kFineTokens ? fine : kFineTokens + block_.Forward(slot / kBlockSlots);
  }
  /// The slot whose token has this position. REQUIRES: position < kFineTokens.
  SlotId SlotAt(uint32_t position) const { return static_cast<SlotId>(fine_.Inverse(position)); }

  static constexpr uint32_t kRegionSlots = 128;
  static constexpr uint32_t kRegionCount = kSlotCount / kRegionSlots;
  /// How much the node prefers to coordinate the slots of this slot's region (kRegionSlots adjacent slots).
  /// Below kRegionCount; 0 is the strongest preference.
  uint32_t RegionPosition(SlotId slot) const { return region_.Forward(slot / kRegionSlots); }

  /// The probability that a random slot's position is stronger than this one, counting half of the slots at
  /// this position. Greater than 0 and less than 1.
  static double Chance(uint32_t position);

 private:
  Permutation fine_;
  Permutation block_;
  Permutation region_;
};

}  // namespace orrery::ring
