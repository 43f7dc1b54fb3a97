#pragma once

#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// MSETNX and MSETEX across slots: checks the condition in every slot, then writes without it. Atomic only as
/// part of a transaction.
class SetAllOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start(const CommandSpec& spec, Args args, const std::vector<SlotPart>& parts);

 private:
  using Requests = std::vector<replication::Request>;

  /// These add the requests for one slot. pairs: its keys and values.
  void PlanMSetNx(SlotId slot, Args pairs);
  void PlanMSetEx(SlotId slot, Args pairs, Args options);
  void PlanCheck(SlotId slot, Args pairs, Args options);
  replication::Request ClientCommand(SlotId slot, Args args) const;
  bool HasOutdatedNodes();

  /// Collects the replies in replies_, and then calls `next`.
  void RunRound(Requests requests, void (SetAllOperation::*next)());
  void OnChecked();
  void OnWritten();

  Requests checks_;
  Requests writes_;
  std::string_view passed_ = ":1\r\n";  ///< the reply to a check that allows the writes
  std::vector<std::string> replies_;
  size_t missing_ = 0;
};

}  // namespace orrery::commands
