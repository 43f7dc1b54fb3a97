#pragma once

#include <optional>
#include <string>
#include <vector>

#include "commands/across_slots/operation.h"
#include "commands/across_slots/slot_split.h"

namespace orrery::commands {

/// Runs a RoutingPolicy::kSum, kEach or kAllOk command across slots. Sends one request per slot in parallel
/// and combines the replies. A command with many keys groups them, sends them and joins their values a few at
/// a time, so that other clients get their turns.
///
/// If the session has a reply_share, each part may reply with at least that much. A part then starts only if
/// the limit for replies has room for its share, or if no other part is in flight. Such a read may also have
/// to give way to others (Gathering).
class SplitOperation final : public Operation {
 public:
  using Operation::Operation;

  /// Whether a call with these arguments may send some requests later. In a transaction, only MGET does.
  static bool MayTakeRounds(Args args) { return args.size() > kKeysAtOnce; }

  /// The reply_share with which a read starts. It lets as many parts run at once as without a share.
  static uint32_t FirstShare(size_t reply_bytes_max);
  /// If the reply says that a part has exceeded its share: the larger one for the next try.
  static std::optional<uint32_t> NextShare(std::string_view reply, size_t reply_bytes_max);

  void Start(const CommandCall& call);

 private:
  static constexpr size_t kKeysAtOnce = 1024;

  bool SendsAllAtOnce();
  void KeepArguments();
  void Split(KeyWalk walk);
  bool HasRoomForPart();
  void SubmitParts(bool all);
  void OnReply(size_t part, std::string reply);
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
  size_t next_part_ = 0;                    ///< the first that is not sent
  std::vector<std::string> replies_;        ///< by part
  std::vector<std::string_view> elements_;  ///< by key, for kEach; they point into the replies
  std::string joined_;
  size_t keys_in_flight_ = 0;
  size_t parts_in_flight_ = 0;
  uint32_t share_ = 0;  ///< of each part
  Gathering gathering_{&environment().gathered_replies};
};

/// The error of the part with the earliest key, or nullptr.
const std::string* FirstError(const std::vector<std::string>& replies);

/// The integer of a ":n" reply; nullopt for anything else.
std::optional<int64_t> IntegerOfReply(std::string_view reply);

}  // namespace orrery::commands
