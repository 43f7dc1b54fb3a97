#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/part_window.h"
#include "commands/across_slots/parts_operation.h"
#include "commands/across_slots/reply_joiner.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kSum, kEach or kAllOk command across slots. Sends one request per slot and combines
/// the replies. It joins many values a few at a time.
///
/// The parts of an MGET have shares of the reply (PartWindow), unless it is in a pipeline. Such a read may
/// also have to give way to others (Gathering).
class SplitOperation final : public PartsOperation {
 public:
  using PartsOperation::PartsOperation;

  /// Whether such a call, as part of a transaction, submits all its requests before Start returns.
  static bool IsOneRoundInTransaction(const CommandSpec& spec, Args args);

 private:
  void BeginParts() override;
  bool NeedsArgumentsLater() const override { return window_.has_unsent() || window_.has_shares(); }
  bool writes() const { return (call().spec->flags & kWrite) != 0; }
  /// Whether its parts may leave in rounds because of their replies alone.
  bool guesses_values() { return window_.has_shares() && !environment().is_in_transaction; }
  void NoteValueBytes(size_t mean);
  void SubmitParts(bool all);
  void OnReply(PartWindow::Part part, std::string&& reply);
  void GiveWay();
  bool FindElements(size_t part);
  /// Combines the replies once all have arrived.
  void Join();
  std::string JoinSum() const;
  void JoinElements();
  void End(std::string reply);

  PartWindow window_;
  bool has_held_parts_back_ = false;
  std::vector<std::string> replies_;        ///< by part
  std::vector<std::string_view> elements_;  ///< by key, for kEach; they point into the replies
  std::optional<ReplyJoiner> joiner_;
  Gathering gathering_{&environment().gathered_replies};
};

/// The error of the part with the earliest key, or nullptr.
const std::string* FirstError(const std::vector<std::string>& replies);

/// The integer of a ":n" reply; nullopt for anything else.
std::optional<int64_t> IntegerOfReply(std::string_view reply);

}  // namespace orrery::commands
