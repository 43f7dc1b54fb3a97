#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "commands/across_slots/parts_operation.h"

namespace orrery::commands {

/// MSETNX and MSETEX across slots: checks the condition in every slot, then writes without it. Atomic only as
/// part of a transaction.
class SetAllOperation final : public PartsOperation {
 public:
  using PartsOperation::PartsOperation;

 private:
  enum class Phase : uint8_t { kCheck, kWrite };

  void BeginParts() override;
  bool NeedsArgumentsLater() const override { return true; }
  /// Sends a request for each part, and collects the replies in replies_.
  void BeginPhase(Phase phase);
  void SubmitParts(bool all);
  void OnChecked();
  void OnWritten();

  bool is_msetnx() const { return call().spec->key_count_arg == 0; }
  /// Older nodes lack orrery.mayset. EXISTS works too, but counts and reports its misses.
  bool checks_by_exists() const { return is_msetnx() && has_outdated_nodes_; }
  Args Options() const;
  /// The index of the key among the arguments.
  size_t PositionOf(size_t key) const { return static_cast<size_t>(range_.first) + 2 * key; }
  replication::Request CheckOf(const SlotPart& part) const;
  replication::Request WriteOf(const SlotPart& part) const;
  replication::Request ClientCommand(SlotId slot, Args args, const SharedStringsPtr& shared = nullptr) const;

  KeyRange range_;
  bool has_outdated_nodes_ = false;
  Phase phase_ = Phase::kCheck;
  std::vector<std::string> replies_;  ///< by part
  size_t sent_ = 0;
  size_t answered_ = 0;
};

}  // namespace orrery::commands
