#pragma once

#include <memory>
#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/pop_call.h"
#include "orrery/commands/blocked_call.h"

namespace orrery::commands {

/// Pops from the first key that is not empty, across slots: ZMPOP, and BLPOP until it waits. Only one pop is
/// under way at a time. The client gets the first reply that is not null, which may be an error. Not atomic
/// by itself: an earlier key may gain elements before a later one is popped.
class FirstOfOperation final : public Operation {
 public:
  using Operation::Operation;

  /// A client that may block has a place in the queue. Nothing is taken for it after it has disconnected.
  void Start(std::shared_ptr<const PopCall> call, std::string place = {},
             std::shared_ptr<const BlockedCall> blocked = nullptr);

 private:
  /// Adjacent keys of one slot. They share a request.
  struct Run {
    enum class State : uint8_t { kUnknown, kProbing, kEmpty, kWorthATry };

    SlotId slot = 0;
    Args keys = {};
    State state = State::kUnknown;
  };

  void Continue();
  void Pop();
  /// How many of the next runs are worth probing together. May be 0.
  size_t RunsToProbe();
  void Probe(size_t runs);

  std::shared_ptr<const PopCall> call_;
  std::string place_;
  std::shared_ptr<const BlockedCall> blocked_;
  std::vector<Run> runs_;
  size_t next_ = 0;
  size_t unanswered_probes_ = 0;
  bool is_popping_ = false;
  std::string null_reply_;
};

}  // namespace orrery::commands
