#pragma once

#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kSum, kEach or kAllOk command across slots. Sends one request per slot in parallel
/// and combines the replies.
class SplitOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start(const CommandSpec& spec, Args args, std::vector<SlotPart> parts);

 private:
  void OnReply(size_t part, std::string reply);
  /// Combines the replies once all have arrived.
  std::string Join() const;
  std::string JoinSum() const;
  std::string JoinElements() const;

  RoutingPolicy routing_ = RoutingPolicy::kSum;
  bool writes_ = false;
  std::vector<SlotPart> parts_;
  std::vector<std::string> replies_;  ///< by part
  size_t key_count_ = 0;
  size_t missing_ = 0;
};

/// MSETNX across slots: checks that none of the keys exists, then writes them. Not atomic.
class SetIfNoneExistsOperation final : public Operation {
 public:
  using Operation::Operation;

  void Start(const KeyRange& range, Args args, const std::vector<SlotPart>& parts);

 private:
  void OnExists(size_t part, const std::string& reply);
  void OnAllAnswered();
  void Write();
  void OnWritten(size_t part, std::string reply);

  std::vector<replication::Request> writes_;  ///< by part; held until the check passes
  std::vector<std::string> replies_;          ///< by part, for the current round
  int64_t existing_ = 0;
  size_t missing_ = 0;
};

/// The integer of a ":n" reply; nullopt for anything else.
std::optional<int64_t> IntegerOfReply(std::string_view reply);

}  // namespace orrery::commands
