#pragma once

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "orrery/base/marks.h"
#include "orrery/base/slot.h"
#include "server/session/key_slots.h"

namespace orrery::server {

/// Keeps one client's order within each slot, and no other (`ordered-pipelines none`). It knows which slots
/// the client has used since it last had no pending reply. A command that finds its slot taken waits for that
/// to happen again, which is rare unless the slot is busy.
class SlotOrder {
 public:
  /// Commands and batches each keep their order among themselves, but not with other kinds.
  enum class Kind : uint8_t {
    kCommand,  ///< goes straight to its slots
    kBatch,    ///< goes through the BatchPipeline
    kRounds,   ///< a command that may take several rounds; it shares its slots with nothing
  };
  struct Use {
    Kind kind = Kind::kCommand;
    std::optional<SlotList> slots = SlotList();  ///< nullopt: any
  };

  /// It admits nothing before the first Clear, because it does not know what is pending.
  SlotOrder() {
    commands_.Add(std::nullopt);
    batches_.Add(std::nullopt);
  }

  /// The client has no pending reply.
  void Clear() {
    commands_.Clear();
    batches_.Clear();
    with_rounds_ = 0;
  }
  bool Admits(const Use& use) const {
    if (use.kind == Kind::kRounds && with_rounds_ == kWithRoundsMax) return false;
    if (ORRERY_MUTATION("unordered-pipelines-overtake-in-a-slot")) return true;
    return (use.kind == Kind::kCommand || !commands_.HasAny(use.slots)) &&
           (use.kind == Kind::kBatch || !batches_.HasAny(use.slots));
  }
  /// The use of the next command, which may still have to wait for something else.
  void Plan(Use use) { planned_ = std::move(use); }
  /// That command runs.
  void AddPlanned() {
    if (planned_.kind != Kind::kBatch) commands_.Add(planned_.slots);
    if (planned_.kind != Kind::kCommand) batches_.Add(planned_.slots);
    if (planned_.kind == Kind::kRounds) ++with_rounds_;
  }
  /// If so, later commands need not wait for the latest one, although it takes rounds.
  bool latest_has_own_slots() const { return planned_.kind == Kind::kRounds; }

 private:
  /// Each of them may hold large keys in memory.
  static constexpr size_t kWithRoundsMax = 64;

  class Taken {
   public:
    void Clear() {
      if (!is_empty_) *this = {};
    }
    void Add(const std::optional<SlotList>& slots) {
      is_empty_ = false;
      is_full_ = is_full_ || !slots;
      if (is_full_) return;
      for (const SlotId slot : *slots) slots_.set(slot);
    }
    bool HasAny(const std::optional<SlotList>& slots) const {
      if (is_full_ || !slots) return !is_empty_;
      return std::ranges::any_of(*slots, [this](SlotId slot) { return slots_[slot]; });
    }

   private:
    bool is_empty_ = true;  ///< false even after a command without keys, such as PUBLISH
    bool is_full_ = false;
    std::bitset<kSlotCount> slots_;
  };

  Taken commands_;
  Taken batches_;
  size_t with_rounds_ = 0;
  Use planned_;
};

}  // namespace orrery::server
