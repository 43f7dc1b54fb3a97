#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/part_window.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kSum, kEach or kAllOk command across slots. Sends one request per slot in parallel
/// and combines the replies. A command with many keys groups them, sends them and joins their values a few at
/// a time, so that other clients get their turns.
///
/// The parts of an MGET have shares of the reply (PartWindow), unless it is in a pipeline. Such a read may
/// also have to give way to others (Gathering).
class SplitOperation final : public Operation {
 public:
  using Operation::Operation;

  /// Whether a call with these arguments may send some requests later. In a transaction, only MGET does.
  static bool MayTakeRounds(Args args) { return args.size() > kKeysAtOnce; }

  void Start(const CommandCall& call);

 private:
  static constexpr size_t kKeysAtOnce = 1024;

  bool SendsAllAtOnce();
  void KeepArguments();
  void Split(KeyWalk walk);
  void BeginParts();
  void SubmitParts(bool all);
  void OnReply(PartWindow::Part part, std::string reply);
  void GiveWay();
  bool FindElements(size_t part);
  /// Combines the replies once all have arrived.
  void Join();
  std::string JoinSum() const;
  void JoinElements(size_t first);
  void End(std::string reply);

  CommandCall call_;
  replication::Arguments kept_args_;  ///< only if they are needed after Start
  std::optional<ViewsOfArguments> kept_views_;
  std::optional<SlotSplitter> splitter_;
  bool writes_ = false;
  std::vector<SlotPart> parts_;
  PartWindow window_;
  std::vector<std::string> replies_;        ///< by part
  std::vector<std::string_view> elements_;  ///< by key, for kEach; they point into the replies
  std::string joined_;
  size_t keys_in_flight_ = 0;
  Gathering gathering_{&environment().gathered_replies};
};

/// The error of the part with the earliest key, or nullptr.
const std::string* FirstError(const std::vector<std::string>& replies);

/// The integer of a ":n" reply; nullopt for anything else.
std::optional<int64_t> IntegerOfReply(std::string_view reply);

}  // namespace orrery::commands
